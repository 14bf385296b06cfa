"""Attaches the outboxes."""

import relays

from quorate.harness import Control


class Session:
    def __init__(self, code):
        self.code = code()

    def begin(self, initial):
        self.variables = list(initial)

    def apply(self, label, before, after):
        getattr(self.code, label.action)()

    def project(self):
        return {name: getattr(self.code, name) for name in self.variables}

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED

    def __init__(self, name, automatic):
        self.code = getattr(relays, name)
        self.threaded = name == "Threaded"
        if automatic is not None:
            self.automatic = automatic

    def start(self, parameters, flaws):
        return Session(self.code)
