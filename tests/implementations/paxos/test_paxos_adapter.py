"""The Paxos adapter's own check of learners, which the spec may omit."""

from __future__ import annotations

import pytest

from quorate.api.catalog.built_in import CORPUS
from quorate.api.running.replay import load
from quorate.harness.replay import follow
from quorate.implementations.paxos.adapters.system import adapter
from quorate.traces.trace import Outcome


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flaws", "outcome"),
    [(("learner_crosses_ballots",), Outcome.REPRODUCED), ((), Outcome.NOT_REPRODUCED)],
)
def test_learners_that_nobody_tells_learn_from_the_votes(
    flaws: tuple[str, ...], outcome: Outcome
) -> None:
    kept = load(CORPUS / "paxos-system" / "P13-learners-disagree.itf.json")
    assert follow(kept.trace, adapter, ir=kept.instance.ir, flaws=flaws).outcome is outcome
