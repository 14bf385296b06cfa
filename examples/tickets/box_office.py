"""Sells the seats of a show. A seat is held for its buyer for ten minutes."""

from datetime import timedelta
from uuid import uuid4

import psycopg

HOLD = timedelta(minutes=10)


class BoxOffice:
    def __init__(self, url, show):
        self.url = url
        self.show = show

    def reserve(self, buyer):
        """Hold one more seat. False if the show is sold out."""
        ticket = uuid4()
        try:
            return self._reserve(ticket, buyer)
        except psycopg.OperationalError:
            return self._reserve(ticket, buyer)

    def _reserve(self, ticket, buyer):
        show = self.show
        with psycopg.connect(self.url) as db:
            rows = db.execute("SELECT free FROM shows WHERE name = %s FOR UPDATE", [show])
            (free,) = rows.fetchone()
            if db.execute("SELECT 1 FROM tickets WHERE id = %s", [ticket]).fetchone():
                return True
            if free == 0:
                return False
            db.execute("UPDATE shows SET free = %s WHERE name = %s", [free - 1, show])
            db.execute(
                "INSERT INTO tickets VALUES (%s, %s, %s, false, now() + %s)",
                [ticket, show, buyer, HOLD],
            )
        return True

    def pay(self, buyer):
        """Sell the seats that are still held for a buyer, and return their number."""
        with psycopg.connect(self.url) as db:
            return db.execute(
                "UPDATE tickets SET paid = true"
                " WHERE show = %s AND buyer = %s AND NOT paid AND held_until > now()",
                [self.show, buyer],
            ).rowcount

    def release(self):
        """Put the seats whose hold has run out back on sale."""
        show = self.show
        with psycopg.connect(self.url) as db:
            lapsed = db.execute(
                "DELETE FROM tickets WHERE show = %s AND NOT paid AND held_until <= now()", [show]
            ).rowcount
            db.execute("UPDATE shows SET free = free + %s WHERE name = %s", [lapsed, show])
