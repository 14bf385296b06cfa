from quorate.harness import Control
from quorate.language import Spec, invariant, parameter, request, within


class Shelf(Spec):
    max_items: int = parameter(1)
    max_clears: int = parameter(1)
    items: int = 0
    clears: int = 0

    @request
    def add(self) -> None:
        within(self.items < self.max_items, "more items")
        self.items += 1

    @request
    def clear(self) -> None:
        within(self.clears < self.max_clears, "more clears")
        self.clears += 1
        self.items = 0

    @invariant
    def sane(self) -> bool:
        return self.items >= 0


class Session:
    items = 0

    def apply(self, label, before, after):
        self.items = self.items + 1 if label.action == "add" else -1  # clear is wrong

    def project(self):
        return {"items": self.items}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
