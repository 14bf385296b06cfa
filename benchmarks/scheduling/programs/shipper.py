"""Metrics sent in the background. The racy shipper clears its event after sending and loses a wake-up."""

import threading


class Shipper:
    def __init__(self, send):
        self.send = send
        self.pending = []
        self.lock = threading.Lock()
        self.wake = threading.Event()
        self.closed = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def record(self, metric):
        with self.lock:
            self.pending.append(metric)
        self.wake.set()

    def ship(self):
        with self.lock:
            batch, self.pending = self.pending, []
        for metric in batch:
            self.send(metric)

    def on_wake(self):
        self.ship()
        self.wake.clear()

    def run(self):
        while not self.closed:
            if self.wake.wait(timeout=60):
                self.on_wake()

    def close(self):
        self.closed = True
        self.wake.set()
        self.thread.join()


class RepairedShipper(Shipper):
    def on_wake(self):
        self.wake.clear()
        self.ship()


def check(kind):
    arrived = threading.Semaphore(0)
    shipper = kind(lambda metric: arrived.release())
    try:
        shipper.record("requests")
        shipper.record("errors")
        for _ in range(2):
            assert arrived.acquire(timeout=2), f"never sent: {shipper.pending}"
    finally:
        shipper.close()


def racy():
    check(Shipper)


def repaired():
    check(RepairedShipper)
