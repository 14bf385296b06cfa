"""A handler for each form of syntax. Importing the package fills the tables."""

from .. import primitives
from . import (
    asserts,
    attributes,
    calls,
    comparisons,
    displays,
    expressions,
    loops,
    matching,
    operators,
    statements,
    subscripts,
    truth_values,
)

__all__ = [
    "primitives",
    "asserts",
    "attributes",
    "calls",
    "comparisons",
    "displays",
    "expressions",
    "loops",
    "matching",
    "operators",
    "statements",
    "subscripts",
    "truth_values",
]
