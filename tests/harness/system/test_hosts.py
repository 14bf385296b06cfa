"""A crash and a restart need no code in the adapter."""

from dataclasses import dataclass

import pytest

from quorate.harness.system import System, host
from quorate.language import Node, Nodes, Spec, crash, each, request, require, restart
from quorate.models.environment import CrashRestart
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.system import services
from quorate.tests.harness.system.outcomes import reason, varied
from quorate.tests.harness.system.services import (
    Counter,
    ForgetfulCounter,
    FullError,
    UnsyncedCounter,
)
from quorate.traces.trace import Outcome


class Counts(CrashRestart):
    tills: Nodes
    count: dict[Node, int] = each(0)

    @request
    def add(self, till: Node) -> int:
        require(self.up[till])
        require(self.count[till] < 2)
        self.count[till] += 1
        return self.count[till]


class Tills(System):
    code = Counter
    refusals = (FullError,)

    @host(each="tills")
    def tills(self, folder):
        return self.code(folder)

    def add(self, till):
        return self.tills[till].add()

    def project(self):
        return {"count": self.tills.each(lambda till: till.count)}


@pytest.mark.slow
def test_right_code_conforms_and_the_variables_of_the_library_are_shown(tested):
    result = tested(Counts, Tills, tills=2, stages=["transitions", "crashes"])
    assert reason(result) == ""
    assert OmissionKind.HIDDEN_STATE not in [
        omission.kind for omission in result.omissions(beyond=False)
    ]


@pytest.mark.slow
def test_a_restart_keeps_only_the_folder(tested):
    assert "count[till1]" in reason(tested(Counts, varied(Tills, code=ForgetfulCounter), tills=1))


@pytest.mark.slow
def test_a_crash_loses_what_was_not_synced_in_the_folder(tested):
    adapter = varied(Tills, code=UnsyncedCounter)
    assert reason(tested(Counts, adapter, tills=1)) == ""
    assert "is lost" in reason(tested(Counts, adapter, tills=1, stages=["crashes"]))


def test_a_restart_that_raises_a_listed_exception_has_failed(tested):
    adapter = varied(Tills, code=services.CounterThatCannotRecover)
    (first, *_) = tested(Counts, adapter, tills=1).divergences
    assert (first.label.action, first.outcome) == ("restart_node", Outcome.RAISED)


@pytest.mark.slow
def test_only_the_listed_exceptions_refuse_a_step(tested):
    beyond = {"beyond": True}
    assert reason(tested(Counts, Tills, tills=1, options=beyond)) == ""
    assert "FullError" in reason(
        tested(Counts, varied(Tills, refusals=()), tills=1, options=beyond)
    )


@dataclass
class Configured(Tills):
    code: type

    def setup(self):
        self.parameters["tills"].pop()


@pytest.mark.slow
def test_each_run_gets_the_adapters_settings_and_parameters_of_its_own(tested):
    assert reason(tested(Counts, lambda: Configured(Counter), tills=1)) == ""
    assert "count" in reason(tested(Counts, lambda: Configured(ForgetfulCounter), tills=1))


class Rebooting(Spec):
    count: int = 0

    @request
    def add(self) -> None:
        require(self.count < 2)
        self.count += 1

    @crash
    def reboot(self) -> None:
        pass


class KeepsMethod(System):
    code = Counter
    method = None

    @host
    def till(self, folder):
        return self.code(folder)

    def add(self):
        self.method = self.method or self.till.add
        self.method()

    def project(self):
        return {"count": self.till.count}


@pytest.mark.slow
def test_a_method_that_the_adapter_keeps_leads_to_the_new_life(tested):
    assert reason(tested(Rebooting, KeepsMethod)) == ""
    assert "count" in reason(tested(Rebooting, varied(KeepsMethod, code=ForgetfulCounter)))


class Stopping(Rebooting):
    up: bool = True

    @request
    def add(self) -> None:
        require(self.up)
        super().add()

    @crash
    def reboot(self) -> None:
        self.up = False

    @restart
    def start(self) -> None:
        require(not self.up)
        self.up = True


def test_reading_a_host_that_is_down_gets_advice(tested):
    assert "till is down, so `project` cannot read it" in reason(tested(Stopping, KeepsMethod))


def test_an_action_called_start_needs_another_name():
    with pytest.raises(Exception, match="`start_`"):
        varied(KeepsMethod, start=lambda self: None)
