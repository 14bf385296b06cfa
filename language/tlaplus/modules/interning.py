"""The order in which TLC first meets names, which is its order of strings and model values.

TLC reads the configuration, then the identifiers of all modules from the root down, and last
their strings, from the extended modules up. So `"b" < "a"` in a module that has a variable `b`.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from ..syntax.configuration import Assignment
from ..syntax.cursor import unquoted
from ..syntax.tokens import STRING
from .finding import ModuleFinder, definitions_of


class _Vocabulary(NamedTuple):
    extended: Sequence[str] = ()
    instantiated: Sequence[str] = ()
    words: Sequence[str] = ()
    strings: Sequence[str] = ()


def _measured(extended: str, instantiated: str, words: str) -> _Vocabulary:
    return _Vocabulary(extended.split(), instantiated.split(), words.split())


_BUILT_IN = "STRING FALSE TRUE BOOLEAN SUBSET UNION DOMAIN ENABLED UNCHANGED = [ / * - + < > .. # @"
# The names that TLC's own standard modules add to its table, as far as a string is likely to be
# one of them. Our modules name their parameters otherwise.
_STANDARD = {
    "Naturals": _measured("", "", "Nat a b n"),
    "Integers": _measured("Naturals", "", "Int a 0"),
    "Sequences": _measured(
        "", "Naturals", "Seq S 1 n Nat Len s t i Append e Head Tail m Test F 0 IN"
    ),
    "FiniteSets": _measured("", "Naturals Sequences", "S seq Seq s n 1 Len CS T 0 x IN"),
    "TLC": _measured(
        "",
        "Naturals Sequences FiniteSets",
        "Print out val Assert v n Nat i d e x f g S w s Op Perm p 1 Len j IN Any a b",
    ),
    "Bags": _measured(
        "TLC", "Naturals", "B n Nat 0 S e 1 B1 B2 d IN Sum f elt x y Combine i Range r s BB F"
    ),
}


def interned_names(finder: ModuleFinder, assignments: Iterable[Assignment]) -> Iterator[str]:
    """The names in TLC's order, with repetitions."""
    for assignment in assignments:
        yield from assignment.words
    yield from _BUILT_IN.split()
    root = finder.top.name
    yield root
    parsed: dict[str, _Vocabulary] = {}
    pending = [root]
    while pending:
        parsed[pending[0]] = vocabulary = _vocabulary(finder, pending[0])
        yield from vocabulary.words
        modules = [module for module, is_left in _visits(parsed, root, set()) if not is_left]
        pending = _wanted(modules, parsed)
    for module, is_left in _visits(parsed, root, set()):
        if is_left:
            yield from module.strings


def _wanted(modules: Sequence[_Vocabulary], parsed: Container[str]) -> list[str]:
    """The modules that are yet to be parsed. Any extended one comes before the instantiated."""
    names = [name for module in modules for name in module.extended]
    names += [name for module in modules for name in module.instantiated]
    return [name for name in names if name not in parsed]


def _visits(
    parsed: Mapping[str, _Vocabulary], name: str, seen: set[str]
) -> Iterator[tuple[_Vocabulary, bool]]:
    """The modules, depth first: each as it is entered, and with True as it is left."""
    if name in seen or name not in parsed:
        return
    seen.add(name)
    module = parsed[name]
    yield module, False
    for used in (*module.extended, *module.instantiated):
        yield from _visits(parsed, used, seen)
    yield module, True


def _vocabulary(finder: ModuleFinder, name: str) -> _Vocabulary:
    source = finder.sources.get(name)
    if name in _STANDARD and (source is None or source.is_library):
        return _STANDARD[name]
    if source is None:
        return _Vocabulary()
    tokens = source.tokens
    words = definitions_of(source.module) if source.is_library else [token.text for token in tokens]
    return _Vocabulary(
        extended=[head.name for head in source.module.extends],
        instantiated=[after.text for token, after in pairwise(tokens) if token.kind == "INSTANCE"],
        words=[word for word in words if word not in ("", "MODULE")],
        strings=[unquoted(token.text) for token in tokens if token.kind == STRING],
    )
