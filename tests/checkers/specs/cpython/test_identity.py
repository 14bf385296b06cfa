"""A verdict names each `is` that has compared equal immutable values."""

import pytest

from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.language import Nodes, Spec, action, invariant, point, process
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.specs.cpython.runs import CLASSES
from quorate.tests.checkers.specs.cpython.specs import checked, source, under_cpython, under_python

STEP = "n = 0\nstep go(): self.n = int(self.a is self.b)"


def doubts(body):
    """The lines of the source that the doubts name."""
    text = source(body, CLASSES)
    found = (one for one in checked(text).omissions if one.kind is OmissionKind.VALUE_IDENTITY)
    return [text.splitlines()[int(one.subject.rpartition(":")[2]) - 1] for one in found]


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        f"a, b = Vote(1), Vote(1)\n{STEP}",
        f"a, b = (1, []), (1, [])\n{STEP}",
        f"a, b = 1000, 1000\n{STEP}",
        "a, b = Vote(1), Vote(1)\nn = 0\nstep go(): require(self.a is not self.b); self.n = 1",
        "a, b = Vote(1), Vote(1)\nclaim: self.a is self.b",
    ],
)
def test_equal_values_are_a_doubt(body):
    (line,) = doubts(body)
    assert "self.a is " in line


@pytest.mark.slow
@pytest.mark.parametrize(
    "values", ["Vote(1), Vote(2)", "Vote(1), Ask(1)", "None, None", "1, 1", "[], []", "Vote, Vote"]
)
def test_an_answer_that_is_certain_is_no_doubt(values):
    assert not doubts(f"a, b = {values}\n{STEP}")


class Renewed(Spec):
    """The real coroutine sees another token after its point, though an equal one."""

    nodes: Nodes
    token: tuple[int, int] = (1, 1)
    has_changed: bool = False

    @action
    def renew(self) -> None:
        self.token = (self.token[0], 1)

    @process
    async def watch(self) -> None:
        old = self.token
        await point()
        self.has_changed = old is not self.token

    @invariant
    def unchanged(self) -> bool:
        return not self.has_changed


def test_nothing_holds_of_a_process_whose_is_meets_equal_values():
    result = under_python(under_cpython(Renewed, {"nodes": 1}))
    assert result.verdict is Verdict.INCONCLUSIVE
    assert result.properties == {"unchanged": PropertyVerdict.INCONCLUSIVE}
