"""Writes a shape as the set of its values, in TLA+ that TLC can enumerate."""

from __future__ import annotations

import itertools
import re
from collections.abc import Container, Iterable, Iterator, Mapping

from quorate.language.values.tla import FIELD_NAME

from ...core.printing import shown
from ...core.specification import ConfiguredModule
from ...core.values import ModelValue, Value
from ...syntax.tokens import NAME, scanned
from .shapes import (
    Atoms,
    Booleans,
    Integers,
    Mixed,
    Nodes,
    Partials,
    Records,
    Sequences,
    Sets,
    Shape,
    Tables,
    count,
    variants_of,
)

_MOST_LISTED = 50_000
_EXAMPLES = {"FiniteSets": "Cardinality({})", "TLC": "ToString(0)", "TLCExt": 'TLCModelValue("a")'}


class Vocabulary:
    """The words of a text for a reader, who knows all model values and standard modules.

    `sets` are those that it calls by a name or a text. None of them is empty.
    """

    def __init__(self, module: ConfiguredModule, sets: Mapping[str, frozenset[Value]]) -> None:
        self.module = module
        self.sets = dict(sets)

    def sorted(self, values: Iterable[Value]) -> tuple[Value, ...]:
        """Some values in the order of TLC."""
        return tuple(self.module.order.sorted(values))

    def text_of(self, value: Value) -> str | None:
        """An expression for a value that has no parts, if there is one."""
        return shown(value, self.module.order)

    def knows(self, text: str) -> bool:
        """True if the outer operator of an expression is one of a standard module in scope."""
        return True

    def interval(self, low: int, high: int) -> str:
        """An expression for some consecutive numbers."""
        if high - low > 1 and self.knows("0..1"):
            return f"{self.text_of(low)}..{self.text_of(high)}"
        return "{" + ", ".join(str(self.text_of(n)) for n in range(low, high + 1)) + "}"

    def is_declared(self, name: str) -> bool:
        """True for a name that no formula can bind."""
        module = self.module
        is_variable = any(variable.name == name for variable in module.variables)
        return is_variable or name in module.definitions or name in module.constants

    def bound_names(self, stems: Iterable[str], taken: Container[str] = ()) -> Iterator[str]:
        """The stems that a formula can bind, and then numbered forms of the last."""
        stems = list(stems)
        numbered = (f"{stems[-1]}_{number}" for number in itertools.count(1))
        names = itertools.chain(stems, numbered)
        return (name for name in names if not self.is_declared(name) and name not in taken)

    def new_name(self, stem: str) -> str:
        """A name for a further definition."""
        return next(self.bound_names([stem]))


class ShapeNotation:
    """Gives expressions for shapes. `needed` has the standard modules that the module lacks."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._vocabulary = vocabulary
        self.needed: dict[str, str] = {}

    def condition(self, value: str, shape: Shape, depth: int = 0) -> str:
        """The formula that a value has a shape. Where it can, it names the whole set."""
        if not _is_listed_for_tests(shape):
            return rf"{value} \in {self.set_of(shape, depth)}"
        bound = self._bound(depth)
        match shape:
            case Sets(element, size):
                each = self.condition(bound, element, depth + 1)
                return rf"{self._at_most(value, size.high)} /\ (\A {bound} \in {value} : {each})"
            case Records(keys, parts):
                texts = [str(self._vocabulary.text_of(key)) for key in keys]
                pairs = zip(texts, parts, strict=True)
                tests = (self.condition(f"{value}[{key}]", part, depth) for key, part in pairs)
                return r" /\ ".join([f"DOMAIN {value} = {{{', '.join(texts)}}}", *tests])
            case Tables() | Sequences() | Partials():
                each = self.condition(f"{value}[{bound}]", shape.value, depth + 1)
                domain = f"DOMAIN {value}"
                return (
                    rf"{self._domain(domain, shape, depth)} /\ (\A {bound} \in {domain} : {each})"
                )
        # Only a function has a domain, and the variants of other kinds come first.
        tests = (f"({self.condition(value, variant, depth)})" for variant in variants_of(shape))
        return "(" + r" \/ ".join(tests) + ")"

    def _domain(self, domain: str, shape: Tables | Sequences | Partials, depth: int) -> str:
        if isinstance(shape, Sequences):
            domains = (self._vocabulary.interval(1, n) for n in range(shape.size.high + 1))
            return rf"{domain} \in {{{', '.join(domains)}}}"
        keys = operand(self.set_of(shape.key, depth))
        if isinstance(shape, Tables):
            return f"{domain} = {keys}"
        return rf"{domain} \subseteq {keys} /\ {self._at_most(domain, shape.size.high)}"

    def _at_most(self, members: str, most: int) -> str:
        size = f"{self._operator('FiniteSets', 'Cardinality')}({members})"
        if self._vocabulary.knows("0 <= 1"):
            return f"{size} <= {most}"
        return rf"{size} \in {self._vocabulary.interval(0, most)}"

    def set_of(self, shape: Shape, depth: int = 0) -> str:
        """An expression for exactly the values of a shape. `depth` counts the bound names."""

        def inner(part: Shape) -> str:
            return self.set_of(part, depth + 1)

        vocabulary = self._vocabulary
        bound = self._bound(depth)
        match shape:
            case Booleans():
                return "BOOLEAN"
            case Integers(extent):
                return self._numbers(extent.low, extent.high)
            case Atoms(members) | Nodes(members):
                return self._listed(frozenset(members), bound)
            case Sets(element, size):
                return self._subsets(element, size.high, depth)
            case Records():
                return self._records(shape, depth)
            case Tables(key, value):
                return f"[{inner(key)} -> {inner(value)}]"
            case Sequences(value, size) if vocabulary.knows("0..1"):
                return rf"UNION {{[1..{bound} -> {inner(value)}] : {bound} \in 0..{size.high}}}"
            case Sequences(value, size):
                domains = (vocabulary.interval(1, length) for length in range(size.high + 1))
                return r" \cup ".join(f"[{domain} -> {inner(value)}]" for domain in domains)
            case Partials(key, value, size):
                domains_text = self._subsets(key, size.high, depth + 1)
                return rf"UNION {{[{bound} -> {inner(value)}] : {bound} \in {domains_text}}}"
        variants = (self.set_of(variant, depth) for variant in variants_of(shape))
        return r" \cup ".join(map(operand, variants)) or "{}"

    def _bound(self, depth: int) -> str:
        return next(itertools.islice(self._vocabulary.bound_names("stu"), depth, None))

    def _numbers(self, low: int, high: int) -> str:
        """An interval, by the name of a constant set if it is one."""
        for text, members in self._vocabulary.sets.items():
            if len(members) == high - low + 1 > 2 and members == frozenset(range(low, high + 1)):
                return bare(text)
        return self._vocabulary.interval(low, high)

    def _listed(self, members: frozenset[Value], bound: str) -> str:
        vocabulary = self._vocabulary
        sets = {text: them for text, them in vocabulary.sets.items() if text.isidentifier()}
        parts = []
        for name in sorted(sets, key=lambda name: -len(sets[name])):
            if sets[name] <= members:
                parts.append(name)
                members -= sets[name]
        if members:
            texts = (
                vocabulary.text_of(it) or self._unnamed(it, bound)
                for it in vocabulary.sorted(members)
            )
            parts.append("{" + ", ".join(texts) + "}")
        return r" \cup ".join(parts)

    def _unnamed(self, value: ModelValue, bound: str) -> str:
        """A model value that only the configuration names."""
        for text, members in self._vocabulary.sets.items():
            if value in members:
                to_string = self._operator("TLC", "ToString")
                return rf'CHOOSE {bound} \in {text} : {to_string}({bound}) = "{value.name}"'
        return f'{self._operator("TLCExt", "TLCModelValue")}("{value.name}")'

    def _operator(self, module: str, name: str) -> str:
        """An operator of a standard module, through an instance if the module lacks it."""
        if self._vocabulary.knows(_EXAMPLES[module]):
            return name
        if module not in self.needed:
            self.needed[module] = self._vocabulary.new_name(f"Std{module}")
        return f"{self.needed[module]}!{name}"

    def _subsets(self, element: Shape, most: int, depth: int) -> str:
        subsets = f"SUBSET {operand(self.set_of(element, depth + 1))}"
        if most >= count(element):
            return subsets
        bound = self._bound(depth)
        return rf"{{{bound} \in {subsets} : {self._at_most(bound, most)}}}"

    def _records(self, shape: Records, depth: int) -> str:
        values = [self.set_of(value, depth) for value in shape.values]
        if not values:
            return "{<<>>}"
        if shape.keys[0] == 1 and len(values) == 1:
            return f"[{{1}} -> {values[0]}]"
        if shape.keys[0] == 1:
            if len(set(values)) == 1 and len(values) > 2:
                return f"[{self._numbers(1, len(values))} -> {values[0]}]"
            return r" \X ".join(map(operand, values))
        if len(set(values)) == 1 and frozenset(shape.keys) in self._vocabulary.sets.values():
            return f"[{self._listed(frozenset(shape.keys), '')} -> {values[0]}]"
        if not _are_odd(shape.keys):
            return f"[{', '.join(f'{k} : {v}' for k, v in zip(shape.keys, values, strict=True))}]"
        return self._odd_records(shape, depth)

    def _odd_records(self, shape: Records, depth: int) -> str:
        """Functions of strings that are no names of fields. Their results may be incomparable."""
        argument, *results = (self._bound(depth + n) for n in range(len(shape.keys) + 1))
        keys = [str(self._vocabulary.text_of(key)) for key in shape.keys]
        values = [self.set_of(value, depth + len(keys) + 1) for value in shape.values]
        cases = (f"{argument} = {key} -> {it}" for key, it in zip(keys, results, strict=True))
        bounds = (rf"{it} \in {value}" for it, value in zip(results, values, strict=True))
        function = rf"[{argument} \in {{{', '.join(keys)}}} |-> CASE {' [] '.join(cases)}]"
        return f"{{{function} : {', '.join(bounds)}}}"


def _is_listed_for_tests(shape: Shape) -> bool:
    """True for a shape with a large set that is built even to test one value."""
    match shape:
        case Sequences() | Partials():
            return count(shape) > _MOST_LISTED
        case Records(keys) if _are_odd(keys) and count(shape) > _MOST_LISTED:
            return True
        case Sets(inner) | Tables(_, inner):
            return _is_listed_for_tests(inner)
        case Records(_, parts) | Mixed(parts):
            return any(map(_is_listed_for_tests, parts))
    return False


def _are_odd(keys: Iterable[Value]) -> bool:
    return any(type(key) is str and not is_field(key) for key in keys)


def is_field(key: Value) -> bool:
    """True for a key that can follow a dot, unlike a keyword."""
    if type(key) is not str or not FIELD_NAME.fullmatch(key):
        return False
    return [token.kind for token in scanned(key, "", 0)] == [NAME]


def operand(text: str) -> str:
    """A text in parentheses, unless it is one name, call, set or function."""
    depth = 0
    for character in re.sub(r'"(?:[^"\\]|\\.)*"', "", text):
        depth += (character in "([{") - (character in ")]}")
        if not depth and not (character.isalnum() or character in "_!)]}"):
            return f"({text})"
    return text


def bare(text: str) -> str:
    """An `operand` without its parentheses, for a place that needs none."""
    inner = text[1:-1]
    is_wrapped = text.startswith("(") and operand(inner) == text and ":" not in inner
    return inner if is_wrapped and operand(text) == text else text
