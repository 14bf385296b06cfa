"""A guard is no bound just because it reads a counter that has one."""

from types import SimpleNamespace

import pytest

from quorate.checkers.code.conformance import conform
from quorate.harness import Control
from quorate.language import Spec, invariant, request, require, within
from quorate.language.cpython_fallback import under_cpython


class Unbounded(Spec):
    epoch: int = 0
    known: int = 0

    @request
    def elect(self) -> None:
        self.epoch = 1

    @request
    def learn(self) -> None:
        require(self.known < self.epoch)
        self.known += 1

    @invariant
    def natural(self) -> bool:
        return self.known >= 0


class Bounded(Unbounded):
    @request
    def elect(self) -> None:
        within(self.epoch < 1)
        self.epoch = 1


class Session:
    epoch = 0
    known = 0

    def apply(self, label, before, after):
        if label.action == "elect":
            self.epoch = 1
        else:
            self.known += 1

    def project(self):
        return {"epoch": self.epoch, "known": self.known}

    def close(self): ...


@pytest.mark.parametrize("spec", [Unbounded, Bounded])
def test_it_is_undecided_with_or_without_the_bound(monkeypatch, spec):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=100")
    adapter = SimpleNamespace(control=Control.IN_PROCESS, start=lambda *_: Session())
    result = conform(under_cpython(spec, {}, (), None), adapter, stages=["guards"])
    assert [guard.verdict.value for guard in result.guards] == ["undecided"]


class WithTill(Bounded):
    """Without its guard, `pay` has no end."""

    paid: int = 0

    @request
    def pay(self) -> None:
        require(not self.paid)
        self.paid += 1


class Paying(Session):
    paid = 0

    def __init__(self, most):
        self.most = most

    def apply(self, label, before, after):
        if label.action == "pay":
            self.paid = min(self.paid + 1, self.most)
        else:
            super().apply(label, before, after)

    def project(self):
        return {**super().project(), "paid": self.paid}


@pytest.mark.slow
@pytest.mark.parametrize("most", [1000, 2])
def test_another_guard_that_the_code_lacks_is_undecided_too(monkeypatch, most):
    monkeypatch.setenv("QUORATE_COUNTS", "guard_steps=600")
    adapter = SimpleNamespace(control=Control.IN_PROCESS, start=lambda *_: Paying(most))
    result = conform(under_cpython(WithTill, {}, (), None), adapter, stages=["guards"])
    found = {guard.action: guard.verdict.value for guard in result.guards}
    assert found == {"learn": "undecided", "pay": "undecided"}
