import secrets

import pytest


@pytest.fixture(scope="session")
def modest(postgres):
    """The URL of a role that may only create databases. Its password needs quoting."""
    psycopg = pytest.importorskip("psycopg")
    role = f"modest_{secrets.token_hex(4)}"
    word = secrets.token_hex(8)
    with psycopg.connect(postgres) as link:
        link.execute(f"CREATE ROLE {role} LOGIN CREATEDB PASSWORD '{word}/@'")
    return f"postgresql://{role}:{word}%2F%40@localhost:{postgres.rpartition(':')[2]}"
