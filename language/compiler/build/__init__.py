"""A handler for each form of syntax. Importing the package fills the tables."""

from .. import primitives
from . import (
    attributes,
    calls,
    claims,
    comparisons,
    displays,
    expressions,
    loops,
    matching,
    operators,
    statements,
    subscripts,
    truths,
)

__all__ = [
    "primitives",
    "attributes",
    "calls",
    "claims",
    "comparisons",
    "displays",
    "expressions",
    "loops",
    "matching",
    "operators",
    "statements",
    "subscripts",
    "truths",
]
