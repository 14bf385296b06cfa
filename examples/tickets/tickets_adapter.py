"""Each step calls one method of the box office, on a real PostgreSQL."""

from collections import Counter

import psycopg
from box_office import HOLD, BoxOffice

from quorate.harness import postgres_url
from quorate.harness.system import System, host

URL = postgres_url(schema="schema.sql")


class Adapter(System):
    concurrent = True
    threaded = True
    plays = ("expire",)  # Time passes by itself.

    def setup(self):
        self.db = psycopg.connect(URL, autocommit=True)
        self.db.execute("INSERT INTO shows VALUES ('Hamlet', %s)", [self.parameters["seats"]])

    @host
    def office(self):
        return BoxOffice(URL, "Hamlet")

    def reserve(self, buyer):
        return self.office.reserve(buyer)

    def pay(self, buyer):
        return self.office.pay(buyer)

    async def expire(self):
        await self.advance(HOLD.total_seconds())

    def release(self):
        self.office.release()

    def project(self):
        (free,) = self.db.execute("SELECT free FROM shows").fetchone()
        rows = self.db.execute("SELECT buyer, paid, held_until > now() FROM tickets").fetchall()
        held = Counter(buyer for buyer, paid, in_time in rows if in_time and not paid)
        sold = sum(paid for _, paid, _ in rows)
        return {
            "free": free,
            "held": {buyer: held[buyer] for buyer in self.parameters["buyers"]},
            "lapsed": len(rows) - held.total() - sold,
            "sold": sold,
        }

    def teardown(self):
        self.db.close()
