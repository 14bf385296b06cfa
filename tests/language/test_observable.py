"""The roles of variables: read from the Python source, beside those that the IR shows."""

import pytest

from quorate.api.catalog import registry
from quorate.language import Spec, deliver, flaw, invariant, request, require
from quorate.language.cpython_fallback import under_cpython
from quorate.language.instance import Instance, instantiate
from quorate.language.observable import observable
from quorate.tests.depth import by_depth

MODELS = "raft-election", "gossip-counter", "lock-service"
MORE = "raft", "zab", "gfs", "paxos-system", "two-phase-commit-system", "sharded-store", "bully"


@pytest.mark.parametrize("name", by_depth(MODELS, (*MODELS, *MORE)))
def test_source_and_ir_show_the_same_history_variables(name):
    model = registry.find(name)
    instance = instantiate(model.spec, model.instances[0].parameters, (), model.outside)
    history = observable(instance).roles.history
    assert history == observable(Instance.from_ir(instance.ir)).roles.history != set()


def peek(spec):
    return spec.passed


class Reads(Spec):
    peeks: bool = flaw("a step reads the record")
    extended: list[int] = []  # noqa: RUF012 - the initial value of a variable is copied
    counted: int = 0
    in_helper: int = 0
    passed: int = 0
    of_flaw: int = 0
    network: set[int] = set()  # noqa: RUF012

    def helper(self):
        return self.in_helper

    @request
    def work(self) -> None:
        self.extended.append(len(self.extended))
        self.counted = self.counted + self.helper() + peek(self)
        if self.peeks and self.of_flaw:
            self.counted += 1

    @deliver
    def take(self, number: bool) -> None:
        require(number in self.network)

    @invariant
    def all_are_read(self) -> bool:
        return bool([self.extended, self.counted, self.in_helper, self.passed, self.of_flaw])


class ReadsByName(Reads):
    @request
    def look(self) -> None:
        require(vars(self))


@pytest.mark.parametrize(
    ("spec", "flaws", "history"),
    [
        (Reads, (), {"extended", "counted", "of_flaw"}),
        (Reads, ("peeks",), {"extended", "counted"}),
        (ReadsByName, (), set()),
    ],
)
def test_a_step_that_only_extends_a_variable_does_not_read_it(spec, flaws, history):
    roles = observable(under_cpython(spec, {}, flaws)).roles
    assert (roles.history, roles.network) == (history, {"network"})
