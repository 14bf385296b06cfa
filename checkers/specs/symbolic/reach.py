"""Tells early that a proof is beyond a solver, and says why and what to use instead.

Formulas spell out every bit of a state, and every place in a collection. Nothing bounds those in
the states that a proof ranges over, whereas a search only meets the few that are reachable.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from quorate.language.instance import Instance
from quorate.language.ir import types
from quorate.language.ir.types import Type, cardinality
from quorate.language.ir.walk import inner_types
from quorate.language.translated import TranslatedInstance
from quorate.support.system import peak_memory

from ...result import CheckResult
from .shapes import is_dense

PATIENCE = 10.0
"""Processor seconds for a proof that `is_hard`, if no time limit is given."""
INSTEAD = (
    "--engine explore on a small instance, --engine swarm on a large one, or --engine bmc",
    "a proof of a more abstract spec, with small ranges and with sets in place of sequences",
)

_MOST_BITS = 1500  # of the collections of guessed size in a state
_WIDE = 1 << 31  # values of an int
_HARD = 1 << 16  # values of an int in a translation
_MOST_NAMED = 4


def out_of_reach(instance: Instance) -> str:
    """The reason not to begin a proof, or nothing. A class is always tried."""
    if not isinstance(instance, TranslatedInstance):
        return ""
    guessed = guessed_collections(instance)
    size = sum(_bits(it.type) for it in instance.ir.variables if it.name in guessed)
    return f"{obstacle(instance)}, which take {size:,} bits" if size > _MOST_BITS else ""


def guessed_collections(instance: TranslatedInstance) -> list[str]:
    """The variables with collections whose sizes are guesses."""
    open_ends = instance.proof_terms().open_ends()
    return [name for name, kinds in open_ends.items() if kinds != {"numbers"}]


def is_hard(instance: TranslatedInstance) -> bool:
    """True if a state has collections of guessed size, or wide numbers."""
    return bool(guessed_collections(instance) or _with_wide_numbers(instance))


def _with_wide_numbers(instance: Instance) -> list[str]:
    return [
        variable.name
        for variable in instance.ir.variables
        if any(_is_wide(part, _HARD) for part in _within(variable.type))
    ]


def obstacle(instance: Instance) -> str:
    """The variables that make a proof hard, in words, or nothing."""
    if isinstance(instance, TranslatedInstance):
        open_ends = instance.proof_terms().open_ends()
        names = guessed_collections(instance) or list(open_ends)
        *others, last = sorted({kind for name in names for kind in open_ends[name]}) or [""]
        what = f"{', '.join(others)}{' and ' if others else ''}{last} of guessed size"
        if not names:
            names = _with_wide_numbers(instance)
            what = "wide numbers"
    else:
        names = [it.name for it in instance.ir.variables if _is_open(it.type, instance.provisional)]
        what = "ints or collections without declared bounds"
    if not names:
        return ""
    listed = ", ".join(names[:_MOST_NAMED]) + (", ..." if names[_MOST_NAMED:] else "")
    return f"{listed} {'have' if names[1:] else 'has'} {what}"


def refusal(engine: str, names: Iterable[str], reason: str) -> CheckResult:
    """The result of a proof that is out of reach."""
    return replace(
        CheckResult.unanswered(engine, f"a proof is out of reach: {reason}", names),
        peak_memory_bytes=peak_memory(),
        would_help=INSTEAD,
    )


def warning(instance: Instance) -> str:
    """The note before a proof about a class with wide ints in lists of guessed length, if it is."""
    lists = (kind for it in instance.ir.variables for kind in _within(it.type) if _is_list(kind))
    is_hard = instance.provisional and any(any(map(_is_wide, _within(kind))) for kind in lists)
    if instance.is_translation or not is_hard:
        return ""
    return f"note: a proof may be out of reach: {obstacle(instance)}; try {INSTEAD[0]}"


def after_time_limit(instance: Instance) -> tuple[str, ...]:
    """The advice for a proof that has run out of time."""
    reason = obstacle(instance)
    return (f"bounds, since {reason}", *INSTEAD) if reason else ()


def _within(kind: Type) -> Iterator[Type]:
    """A type and all its parts, except for the keys of maps."""
    yield kind
    for part in (kind.value,) if isinstance(kind, types.MapType) else inner_types(kind):
        yield from _within(part)


def _is_wide(kind: Type, most: int = _WIDE) -> bool:
    return isinstance(kind, types.IntType) and cardinality(kind) > most


def _is_list(kind: Type) -> bool:
    return isinstance(kind, types.SeqType)


def _is_open(kind: Type, has_guesses: bool) -> bool:
    return any(_is_wide(part) or (has_guesses and _is_list(part)) for part in _within(kind))


def _bits(kind: Type) -> int:
    """The unknown bits of a value in a formula."""
    match kind:
        case types.SetType(element) | types.BagType(element) if is_dense(kind):
            return cardinality(element)
        case types.SetType() | types.BagType() | types.SeqType():
            return (kind.capacity or cardinality(kind.element)) * (1 + _bits(kind.element))
        case types.MapType(key, value):
            return cardinality(key) * _bits(value)
        case types.OptionType() | types.RecordType() | types.UnionType():
            return sum(map(_bits, inner_types(kind)))
    return (cardinality(kind) - 1).bit_length()
