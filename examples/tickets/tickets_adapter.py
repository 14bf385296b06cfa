"""Each step calls one method of the box office, on a real PostgreSQL."""

import time
from collections import Counter

import psycopg
from box_office import HOLD, BoxOffice

from quorate.harness import Control, Host, postgres_url

URL = postgres_url(schema="schema.sql")


class Session:
    def __init__(self):
        self.db = psycopg.connect(URL, autocommit=True)
        self.office = BoxOffice(URL, "Hamlet")

    def begin(self, initial):
        self.buyers = list(initial["held"])
        self.db.execute("INSERT INTO shows VALUES ('Hamlet', %s)", [initial["free"]])

    def apply(self, label, before, after):
        buyer = dict(label.parameters).get("buyer")
        with Host("office") as host:
            match label.action:
                case "reserve":
                    return self.office.reserve(buyer.name)
                case "pay":
                    return self.office.pay(buyer.name)
                case "expire":
                    time.sleep(HOLD.total_seconds())
                case "release":
                    self.office.release()
                case "reboot":
                    host.crash()

    def project(self):
        (free,) = self.db.execute("SELECT free FROM shows").fetchone()
        rows = self.db.execute("SELECT buyer, paid, held_until > now() FROM tickets").fetchall()
        held = Counter(buyer for buyer, paid, in_time in rows if in_time and not paid)
        sold = sum(paid for _, paid, _ in rows)
        return {
            "free": free,
            "held": {buyer: held[buyer.name] for buyer in self.buyers},
            "lapsed": len(rows) - held.total() - sold,
            "sold": sold,
        }

    def close(self):
        self.db.close()


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    threaded = True
    plays = ("expire", "reboot")  # Time passes by itself, and the office has no memory.

    def start(self, parameters, flaws):
        return Session()
