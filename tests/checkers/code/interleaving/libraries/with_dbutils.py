import time
import types

from dbutils.pooled_db import PooledDB

from .workload import in_threads


class Connection:
    def close(self): ...

    def commit(self): ...

    def rollback(self): ...


def pool_of_one(**options):
    database = types.SimpleNamespace(connect=Connection, threadsafety=2)
    return PooledDB(database, maxconnections=1, blocking=True, failures=OSError, **options)


def all_served():
    pool = pool_of_one()

    def client():
        with pool.connection() as connection:
            connection.begin()
            connection.commit()

    in_threads(client, client, client)


def served_after_a_commit():
    pool = pool_of_one(maxshared=1)
    with pool.connection() as connection:

        def transact():
            connection.begin()
            time.sleep(0.01)
            connection.commit()

        in_threads(lambda: pool.connection().close(), transact)
