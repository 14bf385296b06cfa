import sqlalchemy
from sqlalchemy.pool import NullPool

from .workload import in_threads


def initialized_first():
    engine = sqlalchemy.create_engine("sqlite://", poolclass=NullPool)

    def client():
        with engine.connect() as connection:
            assert connection.default_isolation_level == "SERIALIZABLE"

    in_threads(client, client)
