import psycopg


def book(url, excuse):
    try:
        with psycopg.connect(url) as connection:
            connection.execute("SELECT FROM seats FOR UPDATE NOWAIT")
            taken = connection.execute("UPDATE seats SET free = free - 1 WHERE free > 0").rowcount
    except psycopg.OperationalError:
        return excuse
    return "booked" if taken else "sold out"
