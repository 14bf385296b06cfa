"""Code may refuse a message by discarding it, in any shape of network."""

import pytest

from quorate.harness.lockstep.torn_steps import only_discards
from quorate.language.base.kinds import Kind
from quorate.language.roles.table import SpecRoles
from quorate.language.values.core import FrozenBag, FrozenMap
from quorate.language.values.labels import Label
from quorate.language.values.tla import TlaFunction, TlaSequence

VOTE = "vote", 1
OTHER = "vote", 2


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (frozenset([VOTE, OTHER]), frozenset([OTHER])),
        (FrozenBag({VOTE: 2}), FrozenBag({VOTE: 1})),
        (TlaFunction({VOTE: 2}), {VOTE: 1}),
        (TlaFunction({VOTE: 1, OTHER: 1}), {OTHER: 1}),
        (TlaSequence([TlaSequence([VOTE]), TlaSequence([OTHER])]), [[], [OTHER]]),
        (FrozenMap({1: (VOTE,), 2: (VOTE,)}), {1: (), 2: (VOTE,)}),
    ],
)
def test_one_copy_of_the_message_is_discarded(before, after):
    def discards(message):
        label = Label(action="take", parameters=(("message", message),), kind=Kind.DELIVER)
        return only_discards(label, {"bus": before}, {"bus": after}, (), SpecRoles())

    assert discards(VOTE)
    assert not discards(OTHER)
