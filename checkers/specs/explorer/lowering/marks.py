"""Marks: words through which `expand` reports on each transition, and is told to skip it.

A transition is an action with values for its keys. Other parameters count as choices.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from itertools import accumulate
from math import prod

from quorate.language.ir.nodes import Action, SpecIR
from quorate.language.ir.types import NodeType, RecordType, Type, cardinality

from ..states.layout import enumerable
from .access import LlvmValue, MemoryLocation, part_named
from .llvm_builder import LlvmFunction, Pointer, Word
from .order import ordinal, same_words

MOST = 2048
"""Transitions of one action, at most."""

ENABLED, MOVES, SKIP = range(3)
WORDS = 3
"""The words of a transition. `expand` sets the first for a step, and the second if that leads to
another state. It leaves out such a step if the third is 1.
"""


@dataclass(frozen=True)
class ActionParameterKey:
    """A parameter, or one of its fields."""

    parameter: str
    field: str
    type: Type


def keys_of(action: Action) -> list[ActionParameterKey]:
    """The keys that tell an action's transitions apart: nodes first, then as many as fit."""
    candidates = []
    for one in action.parameters:
        fields = one.type.fields if isinstance(one.type, RecordType) else (("", one.type),)
        candidates += [ActionParameterKey(one.name, name, kind) for name, kind in fields]
    keys = []
    count = 1
    for key in sorted(candidates, key=lambda key: not isinstance(key.type, NodeType)):
        if count * cardinality(key.type) <= MOST and enumerable(key.type):
            keys.append(key)
            count *= cardinality(key.type)
    return keys


def starts(spec: SpecIR) -> list[int]:
    """The number of each action's first transition, then the number of all."""
    counts = (prod(cardinality(key.type) for key in keys_of(one)) for one in spec.actions)
    return [0, *accumulate(counts)]


def mark_of(
    fn: LlvmFunction,
    first: Pointer,
    action: Action,
    arguments: Mapping[str, LlvmValue | MemoryLocation],
) -> Pointer:
    """The mark for some arguments of an action, whose marks begin at `first`."""
    number: Word = 0
    for key in keys_of(action):
        value = arguments[key.parameter]
        assert isinstance(value, LlvmValue)
        digit = ordinal(fn, part_named(fn, value, key.field) if key.field else value)
        number = fn.add(fn.mul(number, cardinality(key.type)), digit)
    return fn.offset(first, fn.mul(number, WORDS))


def note_step(fn: LlvmFunction, mark: Pointer, before: Pointer, after: Pointer, words: int) -> Word:
    """Record a step in its mark. Gives 1 if it is to be left out."""
    fn.store(fn.offset(mark, ENABLED), 1)
    moves = fn.negated(same_words(fn, before, after, words))
    fn.when(moves, lambda: fn.store(fn.offset(mark, MOVES), 1))
    return fn.masked(fn.word(moves), fn.load(fn.offset(mark, SKIP)))
