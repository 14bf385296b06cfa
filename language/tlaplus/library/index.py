"""Finds the modules of the library, and describes their primitives.

A module declares a primitive as a `CONSTANT`. The evaluator has those that are not `REFUSED`.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from pathlib import Path

PARAMETER_ARITIES: Mapping[str, tuple[int, ...]] = {
    "SelectSeq": (0, 1),
    "FoldLeft": (2, 0, 0),
    "DotDiGraph": (0, 1, 1),
    "CausalOrder": (0, 1, 1, 1),
}
"""The primitives that take operators, which the declaration of a constant cannot say."""

VARIABLE = "IOEnv[_]"
HAS_VARIABLE = r"_ \in DOMAIN IOEnv"
FILE_READERS = frozenset({"JsonDeserialize", "ndJsonDeserialize", "CSVRead", "CSVRecords"})
READERS = FILE_READERS | {"IOEnv", VARIABLE, HAS_VARIABLE}
"""The primitives that read a file or the environment."""

ALL_REGISTERS = "all"
ALL_NAMED_REGISTERS = "all:named"
NAMED_REGISTER = "s:"
"""The start of a string that `TLCGet` and `TLCSet` take for the name of a register."""

RANDOM = frozenset({"RandomElement", "RandomSubset", "RandomSetOfSubsets", "RandomSubsetSet"})
"""The primitives that draw at random. The reader gives each use a further argument, its salt."""
FRESH = "fresh salt"
"""The primitive that makes another salt of its argument at each use within a step."""

OF_STRINGS = "Len", "Tail", r"\o", "SubSeq"
"""The primitives for sequences that also take strings."""
_SYMMETRIC = r"""
    /\ \/ ~ => <=> = # ' UNCHANGED ENABLED []_ <<>>_ \cdot + - * ^ % \div -. < <= > >= ..
    BOOLEAN STRING Nat Int set \in \notin \subseteq \cup \cap \ SUBSET UNION -> \X Seq
    Cardinality IsFiniteSet Permutations SetToSeq tuple apply DOMAIN :> @@
    Len Head Tail Append \o SubSeq SelectSeq FoldLeft Assert Print PrintT
"""
SYMMETRIC = frozenset(_SYMMETRIC.split())
"""The primitives that treat all model values and strings alike, apart from order and letters."""

PROJECTED = "value with only some parts"
UNORDERED = "set whose order cannot tell some values apart"
NOT_A_STRING = "value that is no string"
"""The primitives that a reduction adds. The last two give their last argument, or fail."""

_NAMES_BY_REASON = {
    "it runs another program": "IOExec IOEnvExec IOExecTemplate IOEnvExecTemplate",
    "only files of JSON, NDJSON and CSV are read": "IODeserialize Deserialize",
    "it writes a file": (
        "IOSerialize Serialize JsonSerialize ndJsonSerialize CSVWrite CSVWriteRecord SVGSerialize"
    ),
    "it reads the clock": "JavaTime",
    "it asks the user": "PickSuccessor",
    "it keeps values outside the state": "TLCDefer",
    "it depends on the path that a search took": (
        "Trace CounterExample ToTrace _TETrace _TEPosition"
    ),
    "it needs real numbers": "Real Infinity / RTBound RTnow ChiSquare",
    "only Apalache gives it a value": "Gen",
    "only TLC's Java code gives it a value": (
        "Any AssertError TLCModelValue TLCFP TLCEvalDefinition ToJson ToJsonArray ToJsonObject "
        "DotDiGraph SVGElemToString NodeOfRingNetwork NodesOfDirectedMultiGraph CausalOrder "
        "TestRandomSetOfSubsets"
    ),
}

REFUSED: Mapping[str, str] = {
    name: reason for reason, names in _NAMES_BY_REASON.items() for name in names.split()
}
"""The primitives that cannot be evaluated, each with the reason."""

PRINTS = frozenset({"Print", "PrintT"})
EFFECTS = frozenset({"Assert", "TLCSet", *PRINTS, *REFUSED})
"""The primitives that do more than give a value, so that no shortcut may skip them."""


@cache
def module_paths() -> Mapping[str, Path]:
    """The file of each module, by its name."""
    return {path.stem: path for path in sorted(Path(__file__).parent.glob("*.tla"))}
