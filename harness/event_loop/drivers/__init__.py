"""The changes to database drivers and to the libraries on top of them, during an interception.

They do two things. A driver on libpq is led to the relay, and waits where the scheduler sees it.
And what outlives a run, such as a global pool, is new in each run, as it is in a new process.

These libraries are supported:

- psycopg 3.1 to 3.3, sync and async, with its pools, pipelines, `COPY`, notifications and
  cancellation;
- psycopg2, with its pools, async mode, `COPY`, cancellation, and `select` on a connection;
- asyncpg, and the sync and async clients of redis-py;
- SQLAlchemy 2 on these drivers, also under FastAPI's test clients;
- Django's ORM, its async methods and its test client.

The copy of an older connection may lack a custom setting such as `app.tenant`, unless the `options`
of the URL have it. Some older objects cannot be copied, and are named in a message or a doubt: a
connection with uncommitted changes, advisory locks or temporary tables, a pool or a connection of
asyncpg outside SQLAlchemy, and a cursor of psycopg2.
"""
