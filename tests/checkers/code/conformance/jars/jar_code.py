"""Ways to move a coin, as plain functions and as methods, with and without `await`."""

import psycopg

READ = "SELECT coins FROM jars WHERE side = 'left'"
TAKE = "UPDATE jars SET coins = {} WHERE side = 'left'"
PUT = "UPDATE jars SET coins = coins + 1 WHERE side = 'right'"
PUT_BACK = "UPDATE jars SET coins = coins + 1 WHERE side = 'left'"
TAKE_BACK = "UPDATE jars SET coins = coins - 1 WHERE side = 'right' AND coins > 0"
AT_ONCE = (
    "UPDATE jars SET coins = CASE side WHEN 'left' THEN had - 1 ELSE 3 - had END "
    f"FROM ({READ} {{}}) AS seen (had) WHERE had > 0"
)


def move(url, lock="FOR UPDATE", if_skipped=False, is_split=False, if_stale=None):
    with psycopg.connect(url) as connection:
        row = connection.execute(f"{READ} {lock}").fetchone()
        if row is None:
            return if_skipped
        if not row[0]:
            return False
        condition = "" if if_stale is None else f" AND coins = {row[0]}"
        if not connection.execute(TAKE.format(row[0] - 1) + condition).rowcount:
            return if_stale
        try:
            if is_split:
                connection.commit()
        finally:
            connection.execute(PUT)
            connection.commit()
        return True


def move_back(url, locks_first):
    with psycopg.connect(url) as connection:
        if locks_first:
            connection.execute(f"{READ} FOR UPDATE")
        if connection.execute(TAKE_BACK).rowcount:
            connection.execute(PUT_BACK)


class Mover:
    def __init__(self, url):
        self.url = url

    async def move(self, lock="FOR UPDATE", is_split=False, at_once=False):
        async with await psycopg.AsyncConnection.connect(self.url) as connection:
            if at_once:
                await connection.set_autocommit(True)
                return bool((await connection.execute(AT_ONCE.format(lock))).rowcount)
            (coins,) = await (await connection.execute(f"{READ} {lock}")).fetchone()
            if not coins:
                return False
            await connection.execute(TAKE.format(coins - 1))
            try:
                if is_split:
                    await connection.commit()
            finally:
                await connection.execute(PUT)
                await connection.commit()
            return True


def lead(url, number):
    """Return an idle connection that holds a lock, once that is free."""
    connection = psycopg.connect(url, autocommit=True)
    connection.execute("SELECT pg_advisory_lock(%s)", (number,))
    return connection
