"""Maps Python names to valid TLA+ identifiers, and makes unique bound names."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Collection, Iterable

from . import terms

_KEYWORDS = """
ACTION ASSUME ASSUMPTION AXIOM BY CASE CHOOSE CONSTANT CONSTANTS COROLLARY DEF DEFINE DEFS DOMAIN
ELSE ENABLED EXCEPT EXTENDS HAVE HIDE IF IN INSTANCE LAMBDA LEMMA LET LOCAL MODULE NEW OBVIOUS
OMITTED ONLY OTHER PICK PROOF PROPOSITION PROVE QED RECURSIVE SF_ STATE STRONG_FAIRNESS SUBSET
SUFFICES TAKE TEMPORAL THEN THEOREM UNCHANGED UNION USE VARIABLE VARIABLES WEAK_FAIRNESS WF_ WITH
WITNESS BOOLEAN FALSE STRING TRUE
"""
KEYWORDS = frozenset(_KEYWORDS.split())
"""Words of the language, which nothing may be called, nor a field of a record."""

_MODULES = """
Apalache Bags FiniteSets Integers Json Naturals Randomization RealTime Reals Sequences TLC TLCExt
Toolbox Variants
"""
MODULES = frozenset(_MODULES.split())
"""Modules that come with the tools, which read one of that name beside a spec instead."""

_DEFINED = """
Nat Int Seq Append Head Tail Len SubSeq SelectSeq Cardinality IsFiniteSet
IsABag BagToSet SetToBag BagIn EmptyBag CopiesIn BagCup BagUnion SqSubseteq SubBag BagOfAll
BagCardinality Sum Print PrintT Assert JavaTime TLCGet TLCSet Permutations SortSeq RandomElement Any
ToString TLCEval
"""  # by the modules that a spec extends

_CONFIGURATION = """
ACTION_CONSTRAINT ACTION_CONSTRAINTS ALIAS CHECK_DEADLOCK CONSTRAINT CONSTRAINTS INIT INVARIANT
INVARIANTS NEXT POSTCONDITION POSTCONDITIONS PROPERTIES PROPERTY SPECIFICATION SYMMETRY TYPE
TYPE_CONSTRAINT VIEW
"""  # each ends the list of names before it in a configuration of TLC

_MARK = "@"  # between the name that a variable should have and the number that makes it its own


class TlaIdentifiers:
    """The names that a module defines, and a supply of fresh bound variables."""

    def __init__(self) -> None:
        self.defined = {*KEYWORDS, *_DEFINED.split(), *_CONFIGURATION.split()}
        self.expected: set[str] = set()
        self._count = 0

    def expect(self, names: Iterable[str]) -> None:
        """Keep names from bound variables: definitions that are made later may have them."""
        for name in map(identifier, names):
            self.expected |= {name, free(name, self.defined)}

    def define(self, wanted: str) -> str:
        """A name for a definition of the module: the wanted one, if it is free."""
        name = free(identifier(wanted), self.defined)
        self.defined.add(name)
        return name

    def bound(self, wanted: str) -> str:
        """A name that no other variable has; `readable` makes it a nice one."""
        self._count += 1
        return f"{re.sub(r'_[0-9]+$', '', identifier(wanted))}{_MARK}{self._count}"


def identifier(name: str) -> str:
    """Spell a name with the characters that TLA+ allows."""
    plain = unicodedata.normalize("NFKD", name).encode("ascii", "ignore").decode()
    words = re.sub(r"\W+", "_", plain).strip("_")
    if not re.search("[A-Za-z]", words):
        return f"x{words}"
    return f"x_{words}" if words.startswith(("WF_", "SF_")) else words


def plain(name: str) -> str:
    """The preferred name of a bound variable."""
    return name.partition(_MARK)[0]


def free(name: str, taken: Collection[str]) -> str:
    """The name, numbered where it is taken."""
    number = 1
    found = name
    while found in taken:
        number += 1
        found = identifier(f"{name}_{number}")  # WF_2 would begin with a word of the language
    return found


def distinct(names: Iterable[str], taken: Collection[str] = ()) -> dict[str, str]:
    """Give each name a unique TLA+ identifier, unchanged if possible."""
    made = {name: identifier(name) for name in names}
    used = {name for name, found in made.items() if name == found} | set(taken)
    for name, found in made.items():
        if name != found or name in taken:
            made[name] = free(found, used)
            used.add(made[name])
    return made


def readable(term: terms.Term, defined: Iterable[str]) -> terms.Term:
    """A term whose bound variables are called as they should be, where nothing hides another."""
    return _readable(term, frozenset(defined), {})


def _readable(term: terms.Term, taken: frozenset[str], called: dict[str, str]) -> terms.Term:
    def below(part: terms.Term) -> terms.Term:
        return _readable(part, taken, called)

    def bind(name: str) -> tuple[str, frozenset[str], dict[str, str]]:
        found = free(plain(name), taken)
        return found, taken | {found}, {**called, name: found}

    match term:
        case terms.TlaName(word):
            return terms.TlaName(called.get(word, word))
        case terms.Quantifier() | terms.SetFilter() | terms.SetImage() | terms.TlaFunction():
            found, inside, names = bind(term.bound.name)
            bound = terms.BoundVariable(found, below(term.bound.source))
            if isinstance(term, terms.Quantifier):
                return terms.Quantifier(term.quantifier, bound, _readable(term.body, inside, names))
            if isinstance(term, terms.SetFilter):
                return terms.SetFilter(bound, _readable(term.condition, inside, names))
            return type(term)(bound=bound, body=_readable(term.body, inside, names))
        case terms.TlaLambda(parameters, body):
            made = []
            for name in parameters:
                found, taken, called = bind(name)
                made.append(found)
            return terms.TlaLambda(tuple(made), below(body))
        case terms.TlaLet(definitions, body):
            given = []
            for name, value in definitions:
                value = below(value)
                found, taken, called = bind(name)
                given.append((found, value))
            return terms.TlaLet(tuple(given), below(body))
    return terms.rebuilt(term, below)
