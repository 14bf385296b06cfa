"""Writes the syntax of TLA+ as text.

Each part is a box of lines, which is only ever moved as a whole. So the bullets of a list stay
aligned, whatever was put in the place of a name before it.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...values.tla import ESCAPES, FIELD_NAME
from ..core.terms import Binder
from ..syntax import tree
from ..syntax.operators import BULLETS, INFIX, OPERATORS, POSTFIX, PREFIX, Precedence
from ..syntax.tokens import NAME, tokenize
from ..syntax.tree import Construct, Expression, Use

Box = list[str]

_MARGIN = 20  # columns that are assumed to be left of a box
_BRACKETS = {"set": ("{", "}"), "tuple": ("<<", ">>")}
_ENCLOSING = (Binder.FUNCTION, Binder.FILTER, Binder.IMAGE)
_AROUND_BOUNDS = {Binder.FUNCTION: ("[", " |->", "]"), Binder.FILTER: ("{", " :", "}")}
_RELATION = INFIX["="]


def _beside(*parts: Box | str) -> Box:
    """Boxes of which each begins where the last line of the one before ends."""
    lines = [""]
    for part in parts:
        first, *others = [part] if isinstance(part, str) else part
        margin = " " * len(lines[-1])
        lines[-1] += first
        lines += [margin + line for line in others]
    return lines


def _stacked(boxes: Sequence[Box]) -> Box:
    return [line for box in boxes for line in box]


def _is_field(key: Expression) -> bool:
    """True for a string that may follow a dot, unless the author has put it in quotes."""
    if not (isinstance(key, tree.Atom) and isinstance(key.value, str)):
        return False
    is_quoted = key.span.end_column - key.span.column == len(key.value) + 2
    if is_quoted or not FIELD_NAME.fullmatch(key.value):
        return False
    return [token.kind for token in tokenize(key.value, "")[:-1]] == [NAME]


def _operator_of(node: Expression) -> Precedence | None:
    """The outermost prefix or infix operator of an expression."""
    if isinstance(node, Use) and node.arguments:
        return (PREFIX if len(node.arguments) == 1 else INFIX).get(node.name)
    if isinstance(node, Construct) and (node.is_chain or node.name == r"\X"):
        return INFIX[node.name]
    return None


def _is_open(node: Expression) -> bool:
    """True if an expression would take in an operator that follows it."""
    if isinstance(node, tree.Binding):
        return node.binder not in _ENCLOSING
    if isinstance(node, Construct):
        return node.name in BULLETS and not node.is_chain
    return isinstance(node, tree.Case | tree.Let | tree.Lambda | tree.Label)


class Printer:
    """Writes units and expressions, and breaks what is likely to be wider than `width`."""

    def __init__(self, width: int) -> None:
        self._width = width - _MARGIN

    def unit(self, unit: tree.Unit) -> Box:
        """A declaration, or what `LET` may contain."""
        match unit:
            case tree.Declaration(names, is_variable):
                keyword = ("VARIABLE" if is_variable else "CONSTANT") + "S" * (len(names) > 1)
                return _beside(f"{keyword} ", self._listed([[head.name] for head in names]))
            case tree.Recursive(names):
                return ["RECURSIVE " + ", ".join(map(_signature, names))]
            case tree.Definition(head, _, tree.Binding(_, bounds, body), _, True):
                return _beside(f"{head.name}[", self._bounds(bounds), "] == ", self.box(body))
            case tree.Definition(head, parameters, body):
                heading = f"{_heading(head, parameters)} =="
                box = self.box(body)
                if len(box) == 1 or head.name == "vars":  # Scripts look for `vars == <<`.
                    return _beside(f"{heading} ", box)
                return [heading, *_beside("    ", box)]
            case tree.Instance(head, parameters, module, substitutions):
                assert head is not None
                start = f"{_heading(head, parameters)} == INSTANCE {module.name}"
                items = [_beside(f"{old.name} <- ", self.box(new)) for old, new in substitutions]
                return _beside(f"{start} WITH ", self._listed(items)) if items else [start]
        raise AssertionError(unit)

    def box(self, node: Expression) -> Box:
        """An expression."""
        match node:
            case tree.Atom(value):
                return [f'"{value.translate(ESCAPES)}"' if isinstance(value, str) else str(value)]
            case Use():
                return self._use(node)
            case Construct():
                return self._construct(node)
            case tree.Selection((first, *others)):
                selectors = (_beside("!", self._called(part)) for part in others)
                return _beside(self._called(first), *selectors)
            case tree.Label(head, body):
                return _beside(self._called(head), ":: ", self.box(body))
            case tree.Lambda(parameters, body):
                names = ", ".join(parameter.name for parameter in parameters)
                return _beside(f"LAMBDA {names} : ", self.box(body))
            case tree.Let(units, body):
                definitions = _stacked([self.unit(unit) for unit in units])
                return _beside("LET ", definitions) + _beside("IN  ", self.box(body))
            case tree.Binding():
                return self._binding(node)
            case tree.Record(fields, is_set):
                sign = ":" if is_set else "|->"
                items = [_beside(f"{name} {sign} ", self.box(value)) for name, value in fields]
                return _beside("[", self._listed(items), "]")
            case tree.Except():
                return self._except(node)
            case tree.Case():
                return self._case(node)
        raise AssertionError(node)

    def _listed(self, items: Sequence[Box], separator: str = ",") -> Box:
        """Items in as few lines as they fit in. One of several lines shares none."""
        lines: Box = []
        is_joinable = False
        for index, item in enumerate(items):
            box = item if index + 1 == len(items) else _beside(item, separator)
            if is_joinable and len(box) == 1 and len(lines[-1]) + len(box[0]) < self._width:
                lines[-1] += f" {box[0]}"
            else:
                lines += box
            is_joinable = len(box) == 1
        return lines or [""]

    def _all(self, nodes: Sequence[Expression]) -> Box:
        return self._listed([self.box(node) for node in nodes])

    def _enclosed(self, node: Expression, needs_parentheses: bool) -> Box:
        return _beside("(", self.box(node), ")") if needs_parentheses else self.box(node)

    def _closed(self, node: Expression) -> Box:
        return self._enclosed(node, _is_open(node))

    def _primary(self, node: Expression) -> Box:
        return self._enclosed(node, _is_open(node) or _operator_of(node) is not None)

    def _operand(self, node: Expression, outer: Precedence, is_left: bool = False) -> Box:
        inner = _operator_of(node)
        if inner is None:
            return self._closed(node)
        if inner is outer and is_left and inner.is_associative and isinstance(node, Use):
            return self.box(node)
        # Parsers of TLA+ disagree on how tightly some prefix operators bind.
        is_unsure = inner.symbol in PREFIX and outer.high > _RELATION.high
        return self._enclosed(node, is_unsure or inner.low <= outer.high)

    def _called(self, node: Use) -> Box:
        if not node.arguments:
            return [node.name]
        # An operator between parentheses may be another one, or a comment.
        gap = " " * any(
            isinstance(a, Use) and not a.arguments and a.name in OPERATORS for a in node.arguments
        )
        return _beside(f"{node.name}({gap}", self._all(node.arguments), f"{gap})")

    def _use(self, node: Use) -> Box:
        name = node.name
        if len(node.arguments) == 1 and name in POSTFIX:
            return _beside(self._primary(node.arguments[0]), name)
        operator = _operator_of(node)
        if operator is None or len(node.arguments) > 2:
            return self._called(node)
        if len(node.arguments) == 1:
            sign = f"{name} " if name.isalpha() else name.removesuffix(".")
            return _beside(sign, self._primary(node.arguments[0]))
        left, right = node.arguments
        sign = name if name == ".." else f" {name} "
        return _beside(self._operand(left, operator, True), sign, self._operand(right, operator))

    def _index(self, key: Expression) -> Box:
        if isinstance(key, tree.Atom) and _is_field(key):
            return [f".{key.value}"]
        if isinstance(key, Construct) and key.name == "tuple" and len(key.arguments) > 1:
            return _beside("[", self._all(key.arguments), "]")
        return _beside("[", self.box(key), "]")

    def _construct(self, node: Construct) -> Box:
        name = node.name
        parts = node.arguments
        if operator := _operator_of(node):
            return self._listed([self._operand(part, operator) for part in parts], f" {name}")
        if name in BULLETS:
            return _stacked([_beside(f"{name} ", self.box(part)) for part in parts])
        if name in _BRACKETS:
            return _beside(_BRACKETS[name][0], self._all(parts), _BRACKETS[name][1])
        first, second = parts
        match name:
            case "apply":
                is_number = isinstance(first, tree.Atom)
                function = self._enclosed(first, True) if is_number else self._primary(first)
                return _beside(function, self._index(second))
            case "->":
                return _beside("[", self._primary(first), " -> ", self._closed(second), "]")
            case "[]_":
                return _beside("[", self._primary(first), "]_", self._subscript(second))
            case "<<>>_":
                return _beside("<<", self.box(first), ">>_", self._subscript(second))
        return _beside(name, self._subscript(second), "(", self.box(first), ")")

    def _subscript(self, node: Expression) -> Box:
        return self._enclosed(node, not isinstance(node, Use) or bool(node.arguments))

    def _bounds(self, bounds: Sequence[tree.Bound]) -> Box:
        items = []
        for heads, domain, is_tuple in bounds:
            names = ", ".join(head.name for head in heads)
            names = f"<<{names}>>" if is_tuple else names
            if domain is None:
                items.append([names])
            else:
                items.append(_beside(rf"{names} \in ", self._operand(domain, _RELATION)))
        return self._listed(items)

    def _binding(self, node: tree.Binding) -> Box:
        bounds = self._bounds(node.bounds)
        if node.binder is Binder.IMAGE:
            return _beside("{", self._operand(node.body, _RELATION), " : ", bounds, "}")
        start, sign, end = _AROUND_BOUNDS.get(node.binder, (f"{node.binder.value} ", " :", ""))
        heading = _beside(start, bounds, sign)
        body = _beside(self.box(node.body), end)
        if len(body) == 1 and len(heading[-1]) + len(body[0]) < self._width:
            return _beside(heading, " ", body)
        return heading + _beside("    ", body)

    def _except(self, node: tree.Except) -> Box:
        clauses = []
        function: Expression = node
        while isinstance(function, tree.Except):
            path = map(self._index, function.path)
            clauses.append(_beside("!", *path, " = ", self._operand(function.value, _RELATION)))
            function = function.function
        return _beside("[", self._primary(function), " EXCEPT ", self._listed(clauses[::-1]), "]")

    def _case(self, node: tree.Case) -> Box:
        if node.is_if:
            assert node.other is not None
            ((test, result),) = node.arms
            parts = [
                _beside("IF ", self.box(test)),
                _beside("THEN ", self.box(result)),
                _beside("ELSE ", self.box(node.other)),
            ]
            lines = _stacked(parts)
            is_short = len(lines) == len(parts) and sum(map(len, lines)) < self._width
            return [" ".join(lines)] if is_short else lines
        arms = [_beside(self._closed(test), " -> ", self._closed(it)) for test, it in node.arms]
        if node.other is not None:
            arms.append(_beside("OTHER -> ", self._closed(node.other)))
        return _stacked([_beside("  [] " if n else "CASE ", arm) for n, arm in enumerate(arms)])


def _written(name: str, operands: Sequence[str]) -> str:
    """An operator with the names of its operands, as a definition has it."""
    if not operands:
        return name
    if name in POSTFIX:
        return f"{operands[0]} {name}"
    if name in PREFIX:
        return f"{name} {operands[0]}"
    return f" {name} ".join(operands) if name in INFIX else f"{name}({', '.join(operands)})"


def _signature(head: tree.Declared) -> str:
    return _written(head.name, ["_"] * head.arity)


def _heading(head: tree.Declared, parameters: Sequence[tree.Declared]) -> str:
    return _written(head.name, [_signature(parameter) for parameter in parameters])
