"""Parses a `.cfg` file."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import NamedTuple

from quorate.support.suggestions import suggestion

from ...base.kinds import SourceSpan
from ..core.values import FALSE, TRUE, ModelValue, Value
from .cursor import TokenCursor
from .errors import deep_stack
from .operators import OPERATORS
from .tokens import END, NAME, NUMBER, STRING, tokenize
from .tree import Declared

_SECTION = re.compile(r"^----+ *CONFIG +\w+ *----+", re.MULTILINE)
_SINGLE = ("SPECIFICATION", "INIT", "NEXT", "SYMMETRY", "VIEW", "ALIAS", "_PERIODIC")
_PLURALS = {
    "CONSTANTS": "CONSTANT",
    "INVARIANTS": "INVARIANT",
    "PROPERTIES": "PROPERTY",
    "CONSTRAINTS": "CONSTRAINT",
    "ACTION_CONSTRAINTS": "ACTION_CONSTRAINT",
    "POSTCONDITIONS": "POSTCONDITION",
}
_EXPERIMENTAL = ("_RL_REWARD",)
KEYWORDS = (*_SINGLE, *_PLURALS, *_PLURALS.values(), "CHECK_DEADLOCK", "_POSSIBLE", *_EXPERIMENTAL)
_BOOLEANS = {"TRUE": TRUE, "FALSE": FALSE}
_VALUES = (
    "a value is a number, a string, TRUE, FALSE, a model value or a set of values; "
    "define anything else in the module, and write `Name <- Definition`"
)


class Assignment(NamedTuple):
    """`name(arguments) = [module] value`, or `name <- [module] replacement`.

    `words` are the strings and model values, in the order in which they are written.
    """

    name: str
    span: SourceSpan
    arguments: tuple[Value, ...]
    module: Declared | None
    value: Value = None
    words: tuple[str, ...] = ()
    replacement: Declared | None = None


@dataclass
class Configuration:
    """The statements of a file. `names` has those after each keyword, under its singular."""

    assignments: list[Assignment] = field(default_factory=list)
    names: dict[str, list[Declared]] = field(default_factory=dict)
    check_deadlock: bool | None = None


def parse_configuration(text: str, file: str) -> Configuration:
    """Parse the text of a `.cfg` file. Raises SpecErrors.

    The file of a module may have one after it, from `---- CONFIG Name ----` to `====`.
    """
    if section := _SECTION.search(text):
        lines_before = text.count("\n", 0, section.end())
        text = "\n" * lines_before + text[section.end() :].partition("\n====")[0]
    with deep_stack():
        return _ConfigurationParser(text, file).statements()


def parse_assignment(text: str, file: str) -> Assignment:
    """Parse one entry of `CONSTANTS`. Raises SpecErrors."""
    parser = _ConfigurationParser(text, file)
    with deep_stack():
        assignment = parser.assignment()
    if parser.token.kind != END:
        raise parser.unexpected("the end of the value", _VALUES)
    return assignment


class _ConfigurationParser(TokenCursor):
    def __init__(self, text: str, file: str) -> None:
        super().__init__(tokenize(text, file), file)
        self._words: list[str] = []

    def statements(self) -> Configuration:
        configuration = Configuration()
        while self.token.kind != END:
            self._statement(configuration)
        return configuration

    def _statement(self, configuration: Configuration) -> None:
        keyword = _PLURALS.get(self.token.text, self.token.text)
        if keyword not in KEYWORDS:
            advice = suggestion(keyword.upper(), KEYWORDS)
            raise self.unexpected("a keyword, such as CONSTANT or INVARIANT", advice)
        if keyword in _EXPERIMENTAL:
            raise self.mistake(f"TLC's experimental {keyword} is not supported", "remove it")
        if keyword in _SINGLE and keyword in configuration.names:
            raise self.mistake(f"{keyword} is given twice")
        if keyword == "CHECK_DEADLOCK" and configuration.check_deadlock is not None:
            raise self.mistake(f"{keyword} is given twice")
        self.take()
        if keyword == "CHECK_DEADLOCK":
            if self.token.text not in _BOOLEANS:
                raise self.unexpected("TRUE or FALSE")
            configuration.check_deadlock = self.take().text == "TRUE"
        elif keyword in _SINGLE:
            configuration.names[keyword] = [self._name()]
        else:
            while self.token.kind != END and self.token.text not in KEYWORDS:
                if keyword == "CONSTANT":
                    configuration.assignments.append(self.assignment())
                else:
                    configuration.names.setdefault(keyword, []).append(self._name())
                self.accept(",")

    def _name(self) -> Declared:
        first = self.token
        is_assigned = first.text.isalpha() and self.peek().kind == "="  # It may be a word of TLA+.
        if not (first.kind == NAME or is_assigned) or first.text in KEYWORDS:
            advice = "a configuration has no expressions: define it in the module, and name it here"
            raise self.unexpected("the name of a definition", advice)
        parts = [self.take().text]
        while self.accept("!"):
            parts.append(self.expect(NAME).text)
        return Declared("!".join(parts), self.span_from(first))

    def _operator(self) -> Declared:
        token = self.take()
        return Declared(token.kind, self.span_of(token))

    def assignment(self) -> Assignment:
        first = self.token
        self._words = []
        is_symbol = first.kind in OPERATORS and self.peek().kind == "<-"
        name = self.take().kind if is_symbol else self._name().name
        if self.accept("<-"):
            module = self._module()
            replacement = self._operator() if self.token.kind in OPERATORS else self._name()
            return Assignment(name, self.span_from(first), (), module, replacement=replacement)
        arguments: tuple[Value, ...] = ()
        if self.accept("("):
            arguments = self.listed(self._value)
            self.expect(")")
        if not self.accept("="):
            raise self.unexpected(f"`=` or `<-` after `{name}`", suggestion(name, KEYWORDS))
        module = self._module()
        value = self._value()
        return Assignment(name, self.span_from(first), arguments, module, value, tuple(self._words))

    def _module(self) -> Declared | None:
        if self.peek(2).kind != "]" or not self.accept("["):
            return None
        module = self._name()
        self.take()
        return module

    def _value(self) -> Value:
        token = self.token
        if self.peek().kind == NUMBER and self.accept("-"):
            return -self.number()
        if token.kind == NUMBER:
            return self.number()
        if token.text in _BOOLEANS:
            return _BOOLEANS[self.take().text]
        if token.kind == STRING:
            text = self.take().text[1:-1]  # TLC reads no escapes here.
            self._words.append(text)
            return text
        if token.kind == NAME or token.text.isalpha():
            self._words.append(self.take().text)
            return ModelValue(token.text)
        if not self.accept("{"):
            raise self.unexpected("a value", _VALUES)
        self.descend()
        elements = () if self.token.kind == "}" else self.listed(self._value)
        self.depth -= 1
        if len({it.type_letter for it in elements if type(it) is ModelValue} - {""}) > 1:
            advice = "a letter and `_` give a model value its type; rename them"
            raise self.mistake("this set has model values of different types", advice)
        self.expect("}", token)
        return frozenset(elements)
