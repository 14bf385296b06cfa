"""A pool of connections. The racy one waits under `if`, so another borrower can take what woke it."""

import threading
from contextlib import contextmanager


class Pool:
    def __init__(self, size):
        self.idle = [f"connection-{n}" for n in range(size)]
        self.returned = threading.Condition()

    def wait_for_idle(self):
        if not self.idle:
            self.returned.wait()

    @contextmanager
    def connection(self):
        with self.returned:
            self.wait_for_idle()
            connection = self.idle.pop()
        try:
            yield connection
        finally:
            with self.returned:
                self.idle.append(connection)
                self.returned.notify()


class RepairedPool(Pool):
    def wait_for_idle(self):
        while not self.idle:
            self.returned.wait()


def check(pool):
    served = []

    def request(number):
        with pool.connection() as connection:
            served.append((number, connection))

    threads = [threading.Thread(target=request, args=(n,)) for n in range(3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(served) == 3, served


def racy():
    check(Pool(1))


def repaired():
    check(RepairedPool(1))
