"""Generated arithmetic: the text for TLA+, read as SANY reads it, has the value that engines find.

The parser here is a dumb one with the precedence of SANY, the parser of TLC: operators bind in
ranges, and two whose ranges meet need brackets. With `QUORATE_TLC=tla2tools.jar` TLC computes such
expressions, too.
"""

from __future__ import annotations

import random
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from quorate.benchmarks import tlc
from quorate.checkers.result import Verdict
from quorate.checkers.specs.explorer import explore
from quorate.language.evaluation.expressions import EvaluationFrame, ExpressionEvaluator
from quorate.language.instance import Instance
from quorate.language.ir.nodes import (
    Action,
    Apply,
    Const,
    Expr,
    Kind,
    Op,
    Property,
    PropertyKind,
    SpecIR,
    Var,
    Variable,
)
from quorate.language.ir.signatures import IllTypedError
from quorate.language.ir.types import BOOL, IntType, SetType
from quorate.language.tla_export.module import TlcChecks, write_module
from quorate.language.values.labels import Trapped
from quorate.language.values.universe import Universe
from quorate.tests.generated.ir.expressions import natural

pytestmark = pytest.mark.slow

# -- expressions ----------------------------------------------------------------------------------

SMALL = IntType(-9, 9)
WHOLE = SetType(IntType(-(10**18), 10**18))
NAMES = ("a", "b", "c")
BINARY = (Op.ADD, Op.SUB, Op.MUL, Op.FLOORDIV, Op.MOD, Op.FLOORDIV, Op.MOD)
SETS = (Op.UNION, Op.INTERSECTION, Op.DIFFERENCE)


def number(draw: random.Random, depth: int) -> Expr:
    """An integer expression of at most so many operators in a row."""
    if depth == 0 or draw.random() < 0.1:
        if draw.random() < 0.4:
            value = draw.choice((-3, -2, -1, 1, 2, 3, 7))
            return Const(IntType(value, value), value)
        return Var(SMALL, draw.choice(NAMES))
    match draw.randrange(12):
        case 0:
            return natural(Op.NEG, number(draw, depth - 1))
        case 1:
            then = number(draw, depth - 1)
            orelse = number(draw, depth - 1)
            return natural(Op.IF, truth(draw, depth - 1), then, orelse)
        case 2:
            return natural(Op.SIZE, numbers(draw, depth - 1))
    left = number(draw, depth - 1)
    right = number(draw, depth - 1)
    try:
        return natural(draw.choice(BINARY), left, right)
    except IllTypedError:  # it may become too large for any engine
        return left


def numbers(draw: random.Random, depth: int) -> Expr:
    """A set of integers."""
    if depth <= 0 or draw.random() < 0.3:
        items = tuple(number(draw, max(depth - 1, 0)) for _ in range(2))
        return Apply(WHOLE, Op.SET, items)
    first = numbers(draw, depth - 1)
    second = numbers(draw, depth - 1)
    return Apply(WHOLE, draw.choice(SETS), (first, second))


def truth(draw: random.Random, depth: int) -> Expr:
    """A comparison."""
    if draw.random() < 0.3:
        return Apply(BOOL, Op.CONTAINS, (numbers(draw, depth), number(draw, depth)))
    left = number(draw, depth)
    right = number(draw, depth)
    made = natural(draw.choice((Op.LT, Op.LE, Op.EQ)), left, right)
    return natural(Op.NOT, made) if draw.random() < 0.3 else made


def drawn(seed: int) -> tuple[Expr, dict[str, int]]:
    """An expression, and values for what it reads."""
    draw = random.Random(seed)
    return number(draw, 4), {name: draw.randrange(-9, 10) for name in NAMES}


def meant(expr: Expr, values: Mapping[str, int]) -> int | None:
    """The value that the spec gives it; None where there is none, as for a division by zero."""
    try:
        value: int = ExpressionEvaluator(Universe({}, {}, {})).value(
            expr, EvaluationFrame(dict(values), None, {})
        )
    except Trapped:
        return None
    return value


def exported(expr: Expr) -> str:
    """The module with `P == expression = 0`."""
    zero = Const(IntType(0, 0), 0)
    claim = Property("P", PropertyKind.ALWAYS, natural(Op.EQ, expr, zero))
    variables = tuple(Variable(name, SMALL, zero) for name in NAMES)
    return write_module(SpecIR("Sums", (), variables, (), properties=(claim,)), TlcChecks(())).text


# -- the parser -----------------------------------------------------------------------------------

LEFT = {"*", "-", "+", "\\cup", "\\cap"}  # associate to the left; the others do not
INFIX = {
    "+": (100, 100), "-": (110, 110), "%": (100, 110), "*": (130, 130), "\\div": (130, 130),
    "..": (90, 90), "\\cup": (80, 80), "\\cap": (80, 80), "\\": (80, 80),
    "=": (50, 50), "#": (50, 50), "<": (50, 50), ">": (50, 50), "<=": (50, 50), ">=": (50, 50),
    "\\in": (50, 50), "\\notin": (50, 50), "=>": (10, 10),
}  # fmt: skip
PREFIX = {"-": (120, 120), "~": (40, 40)}
TOKEN = re.compile(r"\s*(\\[a-z]+|\.\.|=>|<=|>=|[A-Za-z]\w*|\d+|\S)")


class Reader:
    """Reads a text into nested lists: an operator, and its operands."""

    def __init__(self, text: str) -> None:
        self.tokens: list[str] = [*TOKEN.findall(text), ""]

    def take(self, *allowed: str) -> str:
        token = self.tokens.pop(0)
        assert not allowed or token in allowed, (token, allowed, self.tokens)
        return token

    def listed(self, end: str) -> list[Any]:
        items = []
        while self.tokens[0] != end:
            items.append(self.expression())
            if self.tokens[0] != end:
                self.take(",")
        self.take(end)
        return items

    def atom(self) -> Any:
        match self.take():
            case "(":
                inner = self.expression()
                self.take(")")
                return inner
            case "{":
                return ["{", *self.listed("}")]
            case word if word.isdigit():
                return int(word)
            case word if word.isidentifier():
                if self.tokens[0] != "(":
                    return word
                self.take("(")
                return ["call", word, *self.listed(")")]
            case other:
                raise AssertionError(f"no operand: {other}")

    def expression(self) -> Any:
        if self.tokens[0] == "IF":
            self.take("IF")
            condition = self.expression()
            self.take("THEN")
            then = self.expression()
            self.take("ELSE")
            return ["IF", condition, then, self.expression()]
        operands: list[Any] = []
        waiting: list[tuple[str, tuple[int, int], int]] = []

        def reduce() -> None:
            operator, _, count = waiting.pop()
            arguments = operands[-count:]
            del operands[-count:]
            operands.append([operator, *arguments])

        while True:
            if self.tokens[0] in PREFIX:
                operator = self.take()
                low, high = PREFIX[operator]
                assert not waiting or waiting[-1][1][1] < low, f"{waiting[-1][0]}, {operator} meet"
                waiting.append((operator, (low, high), 1))
            operands.append(self.expression() if self.tokens[0] == "IF" else self.atom())
            if self.tokens[0] not in INFIX:
                break
            operator = self.take()
            low, high = INFIX[operator]
            while waiting and (
                waiting[-1][1][0] > high or (waiting[-1][0] == operator and operator in LEFT)
            ):
                reduce()
            assert not waiting or waiting[-1][1][1] < low, f"{waiting[-1][0]}, {operator} meet"
            waiting.append((operator, (low, high), 2))
        while waiting:
            reduce()
        return operands[0]


def modulo(left: int, right: int) -> int:
    assert right > 0, "TLC: the second argument of % should be a positive number"
    return left % right


MEANING: dict[str, Any] = {
    "+": lambda a, b: a + b, "-": lambda a, b=None: -a if b is None else a - b,
    "*": lambda a, b: a * b, "\\div": lambda a, b: a // b, "%": modulo,
    "~": lambda a: not a, "=": lambda a, b: a == b, "#": lambda a, b: a != b,
    "<": lambda a, b: a < b, ">": lambda a, b: a > b, "<=": lambda a, b: a <= b,
    ">=": lambda a, b: a >= b, "\\in": lambda a, b: a in b, "\\notin": lambda a, b: a not in b,
    "\\cup": lambda a, b: a | b, "\\cap": lambda a, b: a & b, "\\": lambda a, b: a - b,
    "..": lambda a, b: frozenset(range(a, b + 1)), "{": lambda *items: frozenset(items),
}  # fmt: skip


def computed(tree: Any, values: Mapping[str, Any], module: str) -> Any:
    """The value of a tree; operators that the module defines are read there."""
    match tree:
        case int():
            return tree
        case str():
            return values[tree]
        case ["IF", condition, then, orelse]:
            chosen = then if computed(condition, values, module) else orelse
            return computed(chosen, values, module)
        case ["call", "Cardinality", inner]:
            return len(computed(inner, values, module))
        case ["call", name, *arguments]:
            (found,) = re.findall(rf"^{name}\((.*?)\) == (.*)$", module, re.MULTILINE)
            given = [computed(one, values, module) for one in arguments]
            named = dict(zip(found[0].split(", "), given, strict=True))
            return computed(Reader(found[1]).expression(), named, module)
        case [operator, *arguments]:
            return MEANING[operator](*(computed(one, values, module) for one in arguments))
    raise AssertionError(tree)


def claim(module: str) -> str:
    """The value of the property P."""
    (found,) = re.findall(r"^P ==(.*?)\n(?:\n|==)", module, re.MULTILINE | re.DOTALL)
    return str(found)


def test_generated_arithmetic_is_read_as_it_is_meant() -> None:
    compared = 0
    for seed in range(200):
        expr, values = drawn(seed)
        module = exported(expr)
        value = meant(expr, values)
        if value is None:
            continue
        tree = Reader(claim(module)).expression()
        assert computed(tree, values, module) == (value == 0), (seed, claim(module))
        if tree[0] in ("=", "#") and 0 in tree[1:]:
            other = tree[1] if tree[2] == 0 else tree[2]
            assert computed(other, values, module) == value, (seed, claim(module))
            compared += 1
    assert compared > 100


def test_the_explorer_computes_what_the_text_says() -> None:
    values = {"a": -7, "b": 5, "c": -2}
    claims = []
    for seed in range(80):
        expr, _ = drawn(seed)
        if meant(expr, values) is None:
            continue
        module = exported(expr)
        tree = Reader(claim(module)).expression()
        if tree[0] == "=" and tree[2] == 0:
            value = computed(tree[1], values, module)
            same = natural(Op.EQ, expr, Const(IntType(value, value), value))
            claims.append(Property(f"P{seed}", PropertyKind.ALWAYS, same))
    assert len(claims) > 30
    variables = tuple(
        Variable(name, SMALL, Const(IntType(value, value), value)) for name, value in values.items()
    )
    stay = Action("stay", Kind.INTERNAL, (), ())
    spec = SpecIR("Sums", (), variables, (stay,), properties=tuple(claims))
    found = explore(Instance.from_ir(spec))
    assert (found.verdict, found.violations) == (Verdict.HOLDS, ())
    assert len(found.properties) == len(claims)


def test_the_parser_reads_as_sany_does() -> None:
    def value(text: str) -> Any:
        return computed(Reader(text).expression(), {}, "")

    assert (value("5 + 1 \\div 2"), value("2 - 3 + 4"), value("-7 \\div 2")) == (5, 3, -3)
    assert (value("-7 % 3"), value("7 - 2 * 3")) == (2, 1)
    for text in ("2 * 3 \\div 2", "7 % 3 - 1", "7 % 3 % 2", "8 \\div 2 \\div 2", "1 = 1 = 1"):
        with pytest.raises(AssertionError, match="meet"):
            value(text)


@pytest.mark.skipif(tlc.tlc_command() is None, reason=tlc.HOW)
def test_tlc_computes_generated_arithmetic(tmp_path: Path) -> None:
    command = tlc.tlc_command()
    assert command is not None
    lines = []
    wanted = []
    helpers = set()
    for seed in range(400, 1000):
        expr, values = drawn(seed)
        value = meant(expr, values)
        if value is None or abs(value) > 10**6:
            continue
        module = exported(expr)
        helpers |= set(re.findall(r"^(?:Div|Mod)\(.*$", module, re.MULTILINE))
        text = claim(module)
        for name, one in values.items():
            text = re.sub(rf"\b{name}\b", f"({one})", text)
        lines.append(f"ASSUME PrintT(<<{seed}, {' '.join(text.split())}>>)")
        wanted.append(f"<<{seed}, {str(value == 0).upper()}>>")
    head = ["---- MODULE Sums ----", "EXTENDS Integers, FiniteSets, TLC", *sorted(helpers)]
    (tmp_path / "Sums.tla").write_text("\n".join([*head, *lines, "===="]), encoding="utf-8")
    (tmp_path / "Sums.cfg").write_text("", encoding="utf-8")
    ran = subprocess.run(
        [*command, "Sums.tla"], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert [line for line in ran.stdout.splitlines() if line.startswith("<<")] == wanted
