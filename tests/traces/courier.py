"""A sender that repeats a message over a lossy link: the spec, its lassos, and code for it."""

from __future__ import annotations

from copy import copy
from dataclasses import dataclass, replace

from quorate.harness.adapter import Control, RunningTimer, StepRefused
from quorate.language import (
    Spec,
    always_eventually,
    deliver,
    drop,
    eventually,
    eventually_always,
    flaw,
    leads_to,
    parameter,
    request,
    require,
    strong_fairness,
    timeout,
    weak_fairness,
    within,
)
from quorate.traces.trace import Trace, TraceMeta


class Courier(Spec):
    bounded: bool = parameter(False)
    recalls: bool = parameter(False)
    gives_up: bool = flaw("a message is sent once")
    sent: bool = False
    flying: bool = False
    got: bool = False

    @timeout
    def send(self) -> None:
        require(not self.flying and not self.got)
        require(not (self.gives_up and self.sent))
        within(not (self.bounded and self.sent), "a second try")
        self.sent = True
        self.flying = True

    @drop
    def lose(self) -> None:
        require(self.flying)
        self.flying = False

    @request
    def recall(self) -> None:
        require(self.recalls and self.flying)
        self.flying = False

    @deliver
    def receive(self) -> None:
        require(self.flying or self.got)
        self.flying = False
        self.got = True

    sends = weak_fairness(timeout)
    weakly = weak_fairness(deliver)
    strongly = strong_fairness("receive")

    @eventually(assuming=("sends", "weakly"))
    def arrives(self) -> bool:
        return self.got

    @eventually
    def surely(self) -> bool:
        return self.got

    @eventually(assuming=("sends", "weakly"), faults_stop=True)
    def calmly(self) -> bool:
        return self.got

    @eventually(assuming=(), once="busy")
    def when_busy(self) -> bool:
        return self.got

    @eventually(assuming=())
    def leaves(self) -> bool:
        return self.flying

    @always_eventually(assuming="weakly")
    def busy(self) -> bool:
        return self.flying

    @eventually_always(assuming=())
    def quiet(self) -> bool:
        return not self.flying

    @leads_to(when="busy", assuming=())
    def answered(self, answer: bool) -> bool:
        return self.got == answer


def lasso(instance, claim: str, steps: str) -> Trace:
    """The run with these actions; `|` stands where the loop begins."""
    semantics = instance.evaluator()
    words = steps.split()
    states = [semantics.initial_states()[0]]
    labels = []
    for word in steps.replace("|", "").split():
        step = next(one for one in semantics.successors(states[-1]) if one.label.action == word)
        states.append(step.target)
        labels.append(step.label)
    kind = next(one.kind.value for one in instance.ir.properties if one.name == claim)
    meta = TraceMeta("courier", flaws=instance.flaws, property=claim, property_kind=kind)
    loop = words.index("|") if "|" in words else None
    return Trace(("sent", "flying", "got"), tuple(states), tuple(labels), meta, loop)


@dataclass
class Code:
    """Adapter and session in one. `polls`: it can fetch a lost message; `alarm`: by a timer."""

    tries: int = 100
    polls: bool = False
    alarm: bool = False
    shows: tuple[str, ...] = ("sent", "flying", "got")
    trusted: tuple[str, ...] = ()
    control: Control = Control.IN_PROCESS
    sent = flying = got = False

    def start(self, parameters, flaws):
        return replace(self, tries=1 if flaws else self.tries)

    def apply(self, label, before, after):
        match label.action:
            case "send" if self.tries and not (self.flying or self.got):
                self.sent = True
                self.flying = True
                self.tries = self.tries - 1
            case "lose":
                self.flying = False
            case "receive" if self.flying or self.got or self.polls:
                self.flying = False
                self.got = True
            case _:
                raise StepRefused("not now")

    def project(self):
        return {name: getattr(self, name) for name in self.shows}

    def running_timers(self):
        return [RunningTimer("sender", "alarm", {"got": self.alarm or self.got})]

    def fork(self):
        return copy(self)

    def close(self):
        pass


class Unforked(Code):
    fork = None


adapter = Code()
trusting = Code(trusted=("send",))
lazy = Code(tries=1)
