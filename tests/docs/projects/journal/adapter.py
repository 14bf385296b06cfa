from quorate.harness import Control


class Server:
    def __init__(self):
        self.written = set()
        self.local = set()
        self.shipped = set()

    def apply(self, label, before, after):
        segment = dict(label.parameters)["segment"]
        if label.action == "write" and segment not in self.written:
            self.written.add(segment)
            self.local.add(segment)
        elif label.action == "ship" and segment in self.local:
            self.shipped.add(segment)
        elif label.action == "trim":
            self.local.discard(segment)

    def project(self):
        return vars(self)

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Server()
