"""Reads IR text in the form of `language/ir/text/printer.py`: `parse_ir(print_ir(spec)) == spec`.

Types that the text leaves out are the natural ones. What is read is well-formed text, not yet a
well-formed spec: run `verify` on it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from enum import Enum
from functools import partial
from typing import Any, TypeVar
from urllib.parse import unquote

from quorate.language.ir import types
from quorate.language.ir.dicts import dict_of
from quorate.language.ir.nodes import (
    Action,
    ActionSteps,
    Apply,
    Assign,
    Atom,
    AtomCase,
    Bind,
    Binder,
    Change,
    Choose,
    Comprehension,
    Const,
    Do,
    Durability,
    Expr,
    Fairness,
    Fold,
    For,
    If,
    Index,
    Key,
    Kind,
    Local,
    Mutate,
    Op,
    Parameter,
    Path,
    Property,
    PropertyKind,
    Refinement,
    Require,
    SpecIR,
    Stmt,
    Var,
    Variable,
)
from quorate.language.ir.sexpr import Node, SexprAtom, SexprList
from quorate.language.ir.signatures import (
    IllTypedError,
    element_type,
    natural_fold_type,
    natural_type,
)
from quorate.language.ir.type_text import default_text
from quorate.language.ltl.formulas import Formula, Operator
from quorate.tests.language.ir.sexpr_reader import IRSyntaxError, error, read, unquoted

__all__ = ["IRSyntaxError", "parse_ir"]

_E = TypeVar("_E", bound=Enum)

Scope = dict[str, types.Type]

DIGITS = 4000
"""Digits of a number, at most: Python reads no more than 4,300."""
_DECLARATIONS = (
    "sort, enum, record, variable, start, action, constraint, property, assumed, refinement, "
    "weak_fairness, strong_fairness, hidden, trusts_symmetry"
)


class ParsedDictDefault:
    """The default of a dict that was parsed from text. It equals the value that was printed."""

    def __init__(self, text: str) -> None:
        self.text = text

    def __repr__(self) -> str:
        return self.text

    def __eq__(self, other: object) -> bool:
        return self.text == default_text(other)

    def __hash__(self) -> int:
        return hash(self.text)


def parse_ir(text: str) -> SpecIR:
    """The spec in a text; raises IRSyntaxError with the line and column of what is wrong."""
    return _SpecParser().read(read(text))


# --- Reading forms -------------------------------------------------------------------------------


def _items(node: Node, what: str) -> tuple[Node, ...]:
    if isinstance(node, SexprAtom):
        raise error(f"{what} is needed here, in parentheses, not {node.text!r}", node)
    return node.items


def _word(node: Node, what: str) -> str:
    if isinstance(node, SexprList):
        raise error(f"{what} is needed here, not a list", node)
    return node.text


def _name(node: Node) -> str:
    return unquoted(_word(node, "a name"))


def _is_number(word: str) -> bool:
    return len(word) <= DIGITS and word.removeprefix("-").isdecimal()


def _number(node: Node) -> int:
    word = _word(node, "a number")
    if not _is_number(word):
        raise error(f"a number is needed here, not {word!r}", node)
    return int(word)


def _member(family: type[_E], node: Node, suffix: str = "") -> _E:
    word = _word(node, "a word").removesuffix(suffix)
    for member in family:
        if member.value == word:
            return member
    allowed = ", ".join(f"{member.value}{suffix}" for member in family)
    raise error(f"{word!r} is not one of {allowed}", node)


def _head(node: Node, what: str) -> tuple[str, Sequence[Node]]:
    items = _items(node, what)
    if not items:
        raise error(f"{what} is needed here, not ()", node)
    return _word(items[0], "a word"), items[1:]


def _exactly(node: Node, items: Sequence[Node], least: int, most: int | None = None) -> None:
    most = least if most is None else most
    if not least <= len(items) <= most:
        wanted = str(least) if least == most else f"{least} to {most}"
        raise error(f"{wanted} parts are needed after the first word, not {len(items)}", node)


def _formula(node: Node) -> Formula:
    match _head(node, "a formula"):
        case "is" | "not" as sign, [kind, number, case]:
            atom = AtomCase(_number(number), _number(case))
            return Formula(_member(Operator, kind), atom=atom, is_negated=sign == "not")
        case "and" | "or" as word, parts:
            return Formula(Operator[word.upper()], tuple(map(_formula, parts)))
        case "always" | "eventually" as word, [inner]:
            return Formula(Operator[word.upper()], (_formula(inner),))
    raise error("a formula is needed here", node)


# --- Declarations --------------------------------------------------------------------------------


class _SpecParser:
    """Reads one spec: its declarations in order, so a name is declared before it is used."""

    def __init__(self) -> None:
        self.sorts: dict[str, types.NodeSort] = {}
        self.types: dict[str, types.EnumType | types.RecordType] = {}
        self.variables: dict[str, Variable] = {}

    def read(self, node: Node) -> SpecIR:
        """The spec in a `(spec ...)` form."""
        word, items = _head(node, "(spec NAME ...)")
        if word != "spec" or not items:
            raise error("(spec NAME ...) is needed here", node)
        spec = SpecIR(_name(items[0]), (), (), ())
        for item in items[1:]:
            spec = self._declared(spec, item)
        sorts = tuple(self.sorts.values())
        return replace(spec, sorts=sorts, variables=tuple(self.variables.values()))

    def _declared(self, spec: SpecIR, node: Node) -> SpecIR:
        """A spec with one more declaration. Sorts, types and variables are only noted."""
        word, parts = _head(node, "a declaration")
        match word:
            case "sort":
                self._sort(node, parts)
            case "enum":
                self._enum(node, parts)
            case "record":
                self._record(node, parts)
            case "variable":
                self._variable(node, parts)
            case "start":
                return replace(spec, start=_BodyParser(self).statements(parts, {}))
            case "action":
                return replace(spec, actions=(*spec.actions, self._action(node, parts)))
            case "constraint":
                _exactly(node, parts, 1)
                return replace(spec, constraint=_BodyParser(self).expr(parts[0], {}))
            case "property":
                return replace(spec, properties=(*spec.properties, self._claim(node, parts)))
            case "assumed":
                return replace(spec, assumed=(*spec.assumed, self._claim(node, parts)))
            case "refinement":
                return replace(spec, refinements=(*spec.refinements, self._refinement(node, parts)))
            case "weak_fairness" | "strong_fairness":
                return replace(spec, fairness=(*spec.fairness, self._fairness(node, parts)))
            case "hidden":
                return replace(spec, hidden=tuple(map(_name, parts)))
            case "trusts_symmetry":
                _exactly(node, parts, 0)
                return replace(spec, trusts_symmetry=True)
            case _:
                raise error(f"{word!r} is not one of {_DECLARATIONS}", node)
        return spec

    def _sort(self, node: Node, parts: Sequence[Node]) -> None:
        _exactly(node, parts, 2, 3)
        name = _name(parts[0])
        ordered = len(parts) == 3
        if ordered and _name(parts[2]) != "ordered":
            raise error("only 'ordered' may follow the size", parts[2])
        _new(name, self.sorts, parts[0])
        self.sorts[name] = types.NodeSort(name, _number(parts[1]), ordered)

    def _enum(self, node: Node, parts: Sequence[Node]) -> None:
        _exactly(node, parts, 2, len(parts) + 2)
        name = _name(parts[0])
        _new(name, self.types, parts[0])
        self.types[name] = types.EnumType(name, tuple(_name(part) for part in parts[1:]))

    def _record(self, node: Node, parts: Sequence[Node]) -> None:
        _exactly(node, parts, 1, len(parts) + 1)
        name = _name(parts[0])
        _new(name, self.types, parts[0])
        fields = tuple(self._typed(part) for part in parts[1:])
        self.types[name] = types.RecordType(name, fields)

    def _typed(self, node: Node) -> tuple[str, types.Type]:
        items = _items(node, "(NAME TYPE)")
        if len(items) != 2:
            raise error("(NAME TYPE) is needed here", node)
        return _name(items[0]), self.type(items[1])

    def _variable(self, node: Node, parts: Sequence[Node]) -> None:
        _exactly(node, parts, 3, 4)
        name = _name(parts[0])
        _new(name, self.variables, parts[0])
        durability = _member(Durability, parts[2]) if len(parts) == 4 else Durability.PLAIN
        initial = _BodyParser(self).expr(parts[-1], {})
        self.variables[name] = Variable(name, self.type(parts[1]), initial, durability)

    def _action(self, node: Node, parts: Sequence[Node]) -> Action:
        _exactly(node, parts, 3, len(parts) + 3)
        kind = _member(Kind, parts[1])
        scope = dict(map(self._typed, _items(parts[2], "a list of parameters")))
        parameters = tuple(Parameter(name, kind) for name, kind in scope.items())
        body = _BodyParser(self).statements(parts[3:], scope)
        return Action(_name(parts[0]), kind, parameters, body)

    def _atom(self, kind: Node, typed: Node, predicate: Node, *ending: Node) -> Atom:
        steps = self._steps(*ending) if ending else None
        scope = dict(map(self._typed, _items(typed, "a list of parameters")))
        parameters = tuple(Parameter(*one) for one in scope.items())
        of_steps = _member(Operator, kind) is Operator.ACTION
        return Atom(_BodyParser(self).expr(predicate, scope), parameters, of_steps, steps=steps)

    def _steps(self, actions: Node, arguments: Node) -> ActionSteps:
        given = []
        for pair in _items(arguments, "a list of arguments"):
            parts = _items(pair, "a name and a constant")
            _exactly(pair, parts, 2)
            value = _BodyParser(self).expr(parts[1], {})
            if not isinstance(value, Const):
                raise error("expected a constant", parts[1])
            given.append((_name(parts[0]), value))
        return ActionSteps(tuple(map(_name, _items(actions, "a list of actions"))), tuple(given))

    def _claim(self, node: Node, parts: Sequence[Node]) -> Property:
        _exactly(node, parts, 3, len(parts) + 3)
        wanted = "(by ACTION ...) or (when CONDITION)"
        scope: Scope = {}
        options: dict[str, Any] = {}
        for part in parts[2:-1]:
            match _head(part, wanted):
                case "for", typed:
                    scope = dict(map(self._typed, typed))
                    options["parameters"] = tuple(Parameter(*one) for one in scope.items())
                case "by", names:
                    options["by"] = tuple(map(_name, names))
                case "when", [condition]:
                    options["when"] = _BodyParser(self).expr(condition, dict(scope))
                case "assuming", names:
                    options["fairness"] = tuple(map(_name, names))
                case "ranking", values:
                    ranks = (_BodyParser(self).expr(one, dict(scope)) for one in values)
                    options["ranking"] = tuple(ranks)
                case "atom", items if len(items) in (3, 5):
                    options["atoms"] = (*options.get("atoms", ()), self._atom(*items))
                case "formula", [formula]:
                    options["formulas"] = (*options.get("formulas", ()), _formula(formula))
                case "faults_stop", []:
                    options["faults_stop"] = True
                case "once", [name, condition]:
                    options["once_name"] = _name(name)
                    options["once"] = _BodyParser(self).expr(condition, {})
                case _:
                    raise error(f"an option such as {wanted} is needed here", part)
        predicate = _BodyParser(self).expr(parts[-1], scope)
        kind = _member(PropertyKind, parts[1])
        return Property(_name(parts[0]), kind, predicate, **options)

    def _fairness(self, node: Node, parts: Sequence[Node]) -> Fairness:
        _exactly(node, parts, 2, len(parts) + 2)
        strong = _head(node, "a declaration")[0] == "strong_fairness"
        each = isinstance(parts[1], SexprAtom) and parts[1].text == "each"
        per = None if each else tuple(map(_name, _items(parts[1], "a list of parameters")))
        name = _name(parts[0])
        if len(parts) == 3 and isinstance(parts[2], SexprList):
            word, rest = _head(parts[2], "(action ...)")
            if word != "action":
                raise error("(action ...) is needed here", parts[2])
            return Fairness(name, strong, (), per, step=self._action(parts[2], rest))
        return Fairness(name, strong, tuple(map(_name, parts[2:])), per)

    def _refinement(self, node: Node, parts: Sequence[Node]) -> Refinement:
        _exactly(node, parts, 2, len(parts) + 2)
        abstract = _SpecParser().read(parts[1])
        mapping = tuple(_BodyParser(self).expr(part, {}) for part in parts[2:])
        return Refinement(_name(parts[0]), abstract, mapping)

    # --- Types ---

    def type(self, node: Node) -> types.Type:
        """The type that a node stands for."""
        if isinstance(node, SexprAtom):
            return types.BOOL if node.text == "bool" else self._known(node, _name(node))
        word, parts = _head(node, "a type")
        match word, len(parts):
            case "int", 2:
                return types.IntType(_number(parts[0]), _number(parts[1]))
            case "variant", 1:
                return self._known(node, _name(parts[0]))
            case "node", 1:
                name = _name(parts[0])
                if name not in self.sorts:
                    raise error(f"no sort is called {name!r}", parts[0])
                return types.NodeType(self.sorts[name])
            case "option", 1:
                return types.OptionType(self.type(parts[0]))
            case "dict", 2 | 3:
                return dict_of(self.type(parts[0]), self.type(parts[1]), _capacity(parts[2:]))
            case "family", 3 if isinstance(plain := self.type(parts[2]), types.DictType):
                family, default = (unquote(_name(part)) for part in parts[:2])
                printed = ParsedDictDefault(default)
                return dict_of(plain.key, plain.value, plain.capacity, family, printed)
            case "tuple", _:
                return types.tuple_of(map(self.type, parts))
            case "str", _:
                return types.strings(unquote(_name(part)) for part in parts)
            case "union", _:
                return types.UnionType(tuple(self._variant(part) for part in parts))
            case "set", (1 | 2):
                return types.SetType(self.type(parts[0]), _capacity(parts[1:]))
            case "map", 2:
                return types.MapType(self.type(parts[0]), self.type(parts[1]))
            case "seq", 2:
                return types.SeqType(self.type(parts[0]), _number(parts[1]))
            case "bag", (2 | 3):
                return types.BagType(self.type(parts[0]), _number(parts[1]), _capacity(parts[2:]))
        raise error(f"not a type: {word!r} with {len(parts)} parts", node)

    def _known(self, node: Node, name: str) -> types.EnumType | types.RecordType:
        if name not in self.types:
            raise error(f"no type is called {name!r}", node)
        return self.types[name]

    def _variant(self, node: Node) -> types.RecordType:
        kind = self._known(node, _name(node))
        if isinstance(kind, types.EnumType):
            raise error(f"a variant is a record, and {kind.name!r} is not", node)
        return kind

    def constant(self, node: SexprAtom) -> Const:
        """`Vote::YES`."""
        name, _, member = node.text.partition("::")
        kind = self._known(node, name)
        if isinstance(kind, types.RecordType) or member not in kind.members:
            raise error(f"{name!r} has no member {member!r}", node)
        return Const(kind, member)


def _new(name: str, known: Iterable[str], node: Node) -> None:
    if name in known:
        raise error(f"{name!r} is declared already", node)


def _capacity(parts: Sequence[Node]) -> int | None:
    return _number(parts[0]) if parts else None


# --- Bodies --------------------------------------------------------------------------------------


class _BodyParser:
    """Reads expressions and statements. A scope maps the locals seen so far to their types."""

    def __init__(self, spec: _SpecParser) -> None:
        self.spec = spec

    def expr(self, node: Node, scope: Scope) -> Expr:
        """The expression that a node stands for."""
        if isinstance(node, SexprAtom):
            return self._atom(node, scope)
        word, parts = _head(node, "an expression")
        if word == "const":
            _exactly(node, parts, 2)
            of = self.spec.type(parts[1])
            return Const(of, unquote(_name(parts[0])) if types.is_string(of) else _number(parts[0]))
        if word == "none":
            _exactly(node, parts, 1)
            return Const(self.spec.type(parts[0]), None)
        if word == "do":
            return self._do(node, parts, scope)
        if word.startswith("fold."):
            return self._comprehension(node, parts, scope)
        return self._apply(node, parts, scope)

    def _atom(self, node: SexprAtom, scope: Scope) -> Expr:
        text = node.text
        if text in ("#true", "#false"):
            return Const(types.BOOL, text == "#true")
        if _is_number(text):
            return Const(types.IntType(int(text), int(text)), int(text))
        if "::" in text:
            return self.spec.constant(node)
        if text.startswith(("self.", "after.")):
            return Var(self._variable(node).type, text.partition(".")[2], text.startswith("after."))
        name = unquoted(text)
        if name not in scope:
            raise error(f"no local is called {name!r} here", node)
        return Local(scope[name], name)

    def _variable(self, node: Node) -> Variable:
        word = _word(node, "a variable")
        name = word.partition(".")[2]
        if name not in self.spec.variables:
            raise error(f"no variable is called {word!r}", node)
        return self.spec.variables[name]

    def _annotation(self, parts: Sequence[Node]) -> tuple[types.Type | None, Sequence[Node]]:
        """The type in front of the arguments, if there is one, and the rest."""
        match parts:
            case [SexprAtom(":"), kind, *rest]:
                return self.spec.type(kind), rest
            case [SexprAtom(text, line, column), *rest] if text.startswith(":"):
                return self.spec.type(SexprAtom(text[1:], line, column + 1)), rest
        return None, parts

    def _apply(self, node: SexprList, parts: Sequence[Node], scope: Scope) -> Apply:
        op = _member(Op, node.items[0])
        declared, parts = self._annotation(parts)
        label = name = ""
        match parts:
            case [SexprAtom(text), *rest] if text.startswith("@"):
                label = unquoted(text[1:])
                parts = rest
        if op in (Op.FIELD, Op.IS, Op.CHECK):
            if not parts:
                raise error("a name is needed after this word", node)
            name = _name(parts[0])
            parts = parts[1:]
        args = tuple(self.expr(part, scope) for part in parts)
        kinds = [arg.type for arg in args]
        kind = _known_type(node, declared, lambda: natural_type(op, kinds, name))
        return Apply(kind, op, args, name, label)

    def _comprehension(self, node: SexprList, parts: Sequence[Node], scope: Scope) -> Comprehension:
        word = node.items[0]
        assert isinstance(word, SexprAtom)
        fold = _member(Fold, SexprAtom(word.text.removeprefix("fold."), word.line, word.column))
        declared, parts = self._annotation(parts)
        _exactly(node, parts, 2, 3)
        inner = dict(scope)
        binders = tuple(self._binder(part, inner) for part in _items(parts[0], "binders"))
        body = self.expr(parts[1], inner)
        default = self.expr(parts[2], scope) if len(parts) == 3 else None
        sources = [binder.source.type for binder in binders]
        other = None if default is None else default.type
        natural = partial(natural_fold_type, fold, sources, body.type, other)
        return Comprehension(_known_type(node, declared, natural), fold, binders, body, default)

    def _binder(self, node: Node, scope: Scope) -> Binder:
        """A binder, which is added to the scope."""
        items = _items(node, "(NAME SOURCE)")
        if len(items) not in (2, 3):
            raise error("(NAME SOURCE) or (NAME SOURCE CONDITION) is needed here", node)
        source = self.expr(items[1], scope)
        kind = _known_type(items[1], None, lambda: element_type(source.type))
        scope[_name(items[0])] = kind
        condition = self.expr(items[2], scope) if len(items) == 3 else None
        return Binder(_name(items[0]), kind, source, condition)

    def _do(self, node: Node, parts: Sequence[Node], scope: Scope) -> Do:
        declared, parts = self._annotation(parts)
        _exactly(node, parts, 2)
        inner = dict(scope)
        body = self.statements(_items(parts[0], "statements"), inner)
        result = self.expr(parts[1], inner)
        return Do(declared or result.type, body, result)

    # --- Statements ---

    def statements(self, nodes: Iterable[Node], scope: Scope) -> tuple[Stmt, ...]:
        """Statements in order; what they bind is added to the scope."""
        return tuple(self._statement(node, scope) for node in nodes)

    def _statement(self, node: Node, scope: Scope) -> Stmt:
        word, parts = _head(node, "a statement")
        match word, len(parts):
            case "assign", 2:
                return Assign(self._place(parts[0], scope), self.expr(parts[1], scope))
            case "bind", (2 | 3 | 4):
                declared, rest = self._annotation(parts[1:])
                _exactly(node, rest, 1)
                value = self.expr(rest[0], scope)
                kind = declared or value.type
                scope[_name(parts[0])] = kind
                return Bind(_name(parts[0]), kind, value)
            case "require", (1 | 2):
                beyond = _name(parts[1]) if len(parts) == 2 else ""
                return Require(self.expr(parts[0], scope), beyond=beyond)
            case "if", (2 | 3):
                condition = self.expr(parts[0], scope)
                then = self._arm("then", parts[1], scope)
                orelse = self._arm("else", parts[2], scope) if len(parts) == 3 else ()
                return If(condition, then, orelse)
            case "for", count if count:
                inner = dict(scope)
                binder = self._binder(parts[0], inner)
                return For(binder, self.statements(parts[1:], inner))
            case "choose", 1:
                return Choose(self._binder(parts[0], scope))
            case _, count if count and word.endswith("!"):
                assert isinstance(node, SexprList)
                change = _member(Change, node.items[0], "!")
                place = self._place(parts[0], scope)
                return Mutate(change, place, tuple(self.expr(part, scope) for part in parts[1:]))
        raise error(f"not a statement: {word!r} with {len(parts)} parts", node)

    def _arm(self, word: str, node: Node, scope: Scope) -> tuple[Stmt, ...]:
        given, parts = _head(node, f"({word} ...)")
        if given != word:
            raise error(f"({word} ...) is needed here", node)
        return self.statements(parts, scope)

    def _place(self, node: Node, scope: Scope) -> Path:
        if isinstance(node, SexprAtom):
            variable = self._variable(node)
            return Path(variable.name, (), variable.type)
        word, parts = _head(node, "a place")
        if word != "place" or not parts:
            raise error("(place self.NAME STEP ...) is needed here", node)
        variable = self._variable(parts[0])
        kind = variable.type
        steps: list[Key | Index] = []
        for part in parts[1:]:
            step, args = _head(part, "(key EXPR) or (index EXPR)")
            _exactly(part, args, 1)
            where = self.expr(args[0], scope)
            match step, kind:
                case "key", types.MapType(_, value):
                    steps.append(Key(where))
                    kind = value
                case "index", types.SeqType(element):
                    steps.append(Index(where))
                    kind = element
                case _:
                    raise error(f"the place up to here has no step by {step!r}", part)
        return Path(variable.name, tuple(steps), kind)


def _known_type(
    node: Node, declared: types.Type | None, natural: Callable[[], types.Type | None]
) -> types.Type:
    """The declared type, or else the natural one."""
    try:
        kind = declared or natural()
    except IllTypedError as problem:
        raise error(str(problem), node) from None
    if kind is None:
        raise error("this needs its type, as :TYPE after the first word", node)
    return kind
