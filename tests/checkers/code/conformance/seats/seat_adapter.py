import os

import psycopg
import seat_code

from quorate.harness import Control


class Session:
    def apply(self, label, before, after):
        return seat_code.book(os.environ["SEATS_URL"], os.environ["SEATS_EXCUSE"])

    def project(self):
        with psycopg.connect(os.environ["SEATS_URL"]) as connection:
            return {"free": connection.execute("TABLE seats").fetchone()[0]}

    def close(self):
        pass


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    threaded = True

    def start(self, parameters, flaws):
        return Session()
