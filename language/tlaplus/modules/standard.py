"""The rules of TLC for the modules that it brings along.

`NUMBERS` always come from our library. In a user's copy of another standard module, our operators
replace those of the same name. In a copy of a community module, they replace only those that need
TLC's Java code, and a warning says so.
"""

from __future__ import annotations

NUMBERS = ("Naturals", "Integers", "Reals")
MODULES = (*NUMBERS, "Sequences", "FiniteSets", "TLC", "Bags", "Randomization", "TLCExt")

_ALL_IN_JAVA = (*MODULES, "CSV", "IOUtils", "Json")
# Operators whose definitions cannot be evaluated, or give another order than their Java does.
_SOME_IN_JAVA = {
    "BagsExt": "FoldBag",
    "Bitwise": "& | ^^ Not shiftR",
    "Combinatorics": "factorial choose",
    "FiniteSetsExt": "FoldSet kSubset",
    "Functions": "FoldFunction FoldFunctionOnSet",
    "Graphs": "SimplePath AreConnectedIn IsStronglyConnected",
    "GraphViz": "DotDiGraph",
    "SequencesExt": (
        "SetToSeq SetToSeqs FoldSeq FoldLeft FoldRight FoldLeftDomain FoldRightDomain IsPrefix "
        "LongestCommonPrefix ReplaceFirstSubSeq ReplaceAllSubSeqs"
    ),
    "Statistics": "ChiSquare",
    "SVG": "SVGElemToString NodeOfRingNetwork NodesOfDirectedMultiGraph",
    "UndirectedGraphs": "SimplePath AreConnectedIn ConnectedComponents",
    "VectorClocks": "CausalOrder",
}


def is_overridden(module: str, name: str) -> bool:
    """True if TLC runs Java for an operator, whatever the file of its module says."""
    return module in _ALL_IN_JAVA or name in _SOME_IN_JAVA.get(module, "").split()
