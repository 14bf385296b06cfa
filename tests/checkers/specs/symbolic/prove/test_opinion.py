"""Before something is called proved for any number, the explorer looks at other sizes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from quorate.checkers.errors import InternalDisagreement
from quorate.checkers.result import CheckResult, Verdict
from quorate.checkers.specs.symbolic.prove import crosscheck
from quorate.checkers.specs.symbolic.prove.engine import prove
from quorate.checkers.specs.symbolic.prove.queries import ProofQueryRunner
from quorate.checkers.specs.symbolic.queries import SolverAnswer
from quorate.language import (
    Instance,
    Node,
    Nodes,
    Set,
    Spec,
    action,
    empty,
    instantiate,
    invariant,
    parameter,
    require,
)


class Guests(Spec):
    """Guests sit down, in any order."""

    guests: Nodes = parameter(3, at_least=2, at_most=9)
    seated: Set[Node] = empty()

    @action
    def sit(self, guest: Node) -> None:
        """A guest sits down."""
        require(guest not in self.seated)
        self.seated.add(guest)

    @invariant
    def known(self) -> bool:
        """Whoever sits is a guest."""
        return all(guest in self.guests for guest in self.seated)

    @invariant
    def few(self) -> bool:
        """Of any four who sit, two are the same: not so with four guests."""
        return not any(
            a != b and a != c and a != d and b != c and b != d and c != d
            for a in self.seated
            for b in self.seated
            for c in self.seated
            for d in self.seated
        )


def proved(name: str, guests: int = 3) -> CheckResult:
    def resized(sizes: Mapping[str, Any]) -> Instance:
        return instantiate(Guests, {"guests": guests, **sizes})

    return prove(resized({}), resized, properties=[name])


@pytest.mark.slow
def test_a_proof_names_the_other_sizes_that_were_explored() -> None:
    result = proved("known")
    assert result.verdict is Verdict.HOLDS
    found = {one.parameters["guests"]: one.distinct_states for one in result.proof.other_sizes}
    assert found == {2: 4, 4: 16, 5: 32}
    (line,) = (line for line in result.assumptions if "other sizes" in line)
    assert line.endswith("guests=2; guests=4; guests=5")


def test_a_search_that_was_cut_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(crosscheck, "STATES", 10)
    result = proved("known")
    assert [bool(one.cut) for one in result.proof.other_sizes] == [False, True, True]
    assert any("guests=4, and there are more: the limit" in line for line in result.assumptions)


@pytest.mark.parametrize(("guests", "where"), [(3, "guests=4"), (4, "the instance at hand")])
def test_a_proof_that_the_explorer_breaks_is_an_internal_error(
    monkeypatch: pytest.MonkeyPatch, guests: int, where: str
) -> None:
    monkeypatch.setattr(ProofQueryRunner, "ask", lambda *_: SolverAnswer.UNSAT)
    with pytest.raises(InternalDisagreement, match=rf"few .* breaks it .* {where}"):
        proved("few", guests)
