"""What TLC does with the modules that it brings along."""

from __future__ import annotations

NUMBERS = ("Naturals", "Integers", "Reals")
MODULES = (*NUMBERS, "Sequences", "FiniteSets", "TLC", "Bags", "Randomization", "TLCExt")

HIGHER_ORDER = {"SelectSeq": (0, 1), "FoldLeft": (2, 0, 0)}
"""The arities of the parameters of primitives, where a `CONSTANT` cannot declare them."""

_OVERRIDDEN: dict[str, str] = {}


def is_overridden(module: str, name: str) -> bool:
    """True if TLC runs Java for an operator, whatever the file of its module says."""
    return module in MODULES or name in _OVERRIDDEN.get(module, "").split()
