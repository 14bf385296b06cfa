from quorate.harness import Control
from quorate.language import Spec, empty, invariant, parameter, request, within


class Model(Spec):
    max_records: int = parameter(1)
    log: list[int] = empty()

    @request
    def step(self) -> None:
        within(len(self.log) < self.max_records, "more")
        self.log.append(len(self.log))

    @invariant
    def bounded(self) -> bool:
        return len(self.log) <= self.max_records


class Session:
    log = ()

    def apply(self, label, before, after):
        self.log = (*self.log, len(self.log))[:1]  # the mistake: keeps one record

    def project(self):
        return {"log": list(self.log)}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
