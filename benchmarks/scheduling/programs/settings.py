"""Settings loaded on first use. The racy loader publishes its dictionary before it has filled it."""

import threading
from concurrent.futures import ThreadPoolExecutor

TEXT = "host=db.internal\nport=5432"


class Settings:
    def __init__(self):
        self.values = None
        self.lock = threading.Lock()

    def load(self):
        self.values = {}
        for line in TEXT.splitlines():
            name, value = line.split("=")
            self.values[name] = value

    def get(self, name, default=None):
        if self.values is None:
            with self.lock:
                if self.values is None:
                    self.load()
        return self.values.get(name, default)


class RepairedSettings(Settings):
    def load(self):
        values = {}
        for line in TEXT.splitlines():
            name, value = line.split("=")
            values[name] = value
        self.values = values


def check(settings):
    with ThreadPoolExecutor(max_workers=2) as executor:
        ports = list(executor.map(settings.get, ["port", "port"]))
    assert ports == ["5432", "5432"], ports


def racy():
    check(Settings())


def repaired():
    check(RepairedSettings())
