"""Finds the strings of a spec that edits text, in a short search under CPython.

It only saves translations: an engine that meets a further string still asks for it.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from itertools import permutations

from .base.attributes import assigned
from .declare.members import DeclarationError
from .ir.capacity import OutOfCapacity, surveyed
from .ir.nodes import PropertyKind, SpecIR
from .reference import ReferenceSemantics
from .values.labels import Trap, Trapped

MOST_STEPS = 2000
LONGEST = 32


def new_strings(reference: ReferenceSemantics, spec: SpecIR, most: int) -> tuple[set[str], bool]:
    """About `most` strings that `str` lacks, from the levels down to the first violation.

    Also whether the steps were used up.
    """
    found: set[str] = set()
    if (machine := reference.machine) is None:
        return found, False
    invariants = (one for one in spec.properties if one.kind is PropertyKind.ALWAYS)
    claims = [machine.rules.claims[one.name].function for one in invariants]
    steps = 0
    with (
        assigned(surveyed, found),
        contextlib.suppress(OutOfCapacity, Trapped, DeclarationError, TypeError),
        machine.entered(),
    ):
        level = [one for one in machine.initial_states() if not isinstance(one, Trap)]
        seen = set(level)
        for one in level:
            reference.checked(reference.values(one))
        while level and all(machine.is_true(claim, [one]) for one in level for claim in claims):
            expanded = filter(machine.allowed, level)
            level = []
            for end in (step.target for state in expanded for step in machine.steps(state)):
                steps += 1
                too_long = any(len(one) > LONGEST for one in found)
                if steps > MOST_STEPS or len(found) >= most or too_long:
                    return found, steps > MOST_STEPS
                if not isinstance(end, Trap) and end not in seen:
                    reference.checked(reference.values(end))  # adds its strings to `found`
                    seen.add(end)
                    level.append(end)
    return found, False


def rearranged(text: str, known: set[str]) -> set[str]:
    """A short string in every order, if most known ones have the characters of another.

    That is the mark of edited text, as opposed to labels.
    """
    alike = Counter("".join(sorted(one)) for one in known)
    if len(text) > 7 or 2 * sum(count for count in alike.values() if count > 1) <= len(known):
        return set()
    return set(map("".join, permutations(text)))
