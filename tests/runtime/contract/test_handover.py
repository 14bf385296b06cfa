"""A core that is asked for flaws becomes its flawed subclass."""

import copy
import pickle
from dataclasses import dataclass

import pytest

from quorate.implementations.two_phase_commit import TwoPhaseFlaw, TwoPhaseOptions
from quorate.runtime.contract import FlawedVariant, LocalError, switch_to_flawed


class Tally:
    def __init__(self, flaws=()):
        switch_to_flawed(self, flaws)
        self.needed = self.quorum()

    def quorum(self):
        return 3


class FlawedTally(Tally, FlawedVariant, of=Tally):
    def quorum(self):
        return 2 if self.has("half") else super().quorum()


class Weighted(Tally):
    __slots__ = ("weight",)

    def __init__(self, weight, *flaws):
        self.weight = weight
        super().__init__(flaws)

    def quorum(self):
        return self.weight * super().quorum()


class Layer(Weighted):
    pass


class FlawedLayer(Layer, FlawedVariant, of=Layer):
    def quorum(self):
        return super().quorum() - self.has("short")


def test_a_core_without_flaws_is_untouched():
    assert (type(Tally()), vars(Tally())) == (Tally, {"needed": 3})


@pytest.mark.parametrize(
    "clone", [copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))]
)
@pytest.mark.parametrize(
    ("kind", "arguments", "quorum"),
    [
        (Tally, [["half"]], 2),
        (Tally, [["other"]], 3),
        (FlawedTally, [["half"]], 2),
        (Weighted, [10], 30),
        (Weighted, [10, "half"], 20),
        (Layer, [10, "half", "short"], 19),
    ],
)
def test_flaws_apply_to_subclasses_and_survive_copying(kind, arguments, quorum, clone):
    core = kind(*arguments)
    copied = clone(core)
    assert isinstance(core, kind)
    assert type(copied) is type(core)
    assert core.quorum() == copied.quorum() == copied.needed == quorum


def test_flaws_are_never_ignored():
    with pytest.raises(LocalError, match="object has no flawed variant"):
        switch_to_flawed(object(), ["half"])


def test_flawed_options_consist_of_their_fields():
    @dataclass(frozen=True, slots=True)
    class Slotted(TwoPhaseOptions):
        pass

    flaw = next(iter(TwoPhaseFlaw))
    options = TwoPhaseOptions(flaws=frozenset({flaw}))
    assert FlawedVariant.has(copy.copy(Slotted(**vars(options))), flaw)
