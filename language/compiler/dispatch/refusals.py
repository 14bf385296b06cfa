"""Reasons and replacements for Python that has no meaning in a spec."""

from __future__ import annotations

import ast
from typing import Any, NoReturn

from ...base.diagnostics import Code
from ...syntax.facts import SyntaxFact
from ..core import symbols
from ..core.builder import Builder
from . import hooks

_CHANCE = "a check tries every outcome, and leaves none to chance"
_CLOCK = (
    "a step must not depend on the real time",
    ("declare `now: int = 0`, read `self.now`, and advance it in an action: `self.now += 1`"),
)
_OUTSIDE = (
    "a step reads and changes only the spec's variables",
    ("model an input as `choose([...])`, and an output as a variable"),
)
_THREADS = "a step is atomic, and the check interleaves the steps", "write an @action for each part"
_MODULES = {
    **dict.fromkeys(("time", "datetime"), _CLOCK),
    **dict.fromkeys(("io", "os", "posix", "pathlib", "socket", "subprocess", "sys"), _OUTSIDE),
    **dict.fromkeys(("threading", "thread", "asyncio", "multiprocessing"), _THREADS),
    "logging": (
        "a step can only write to a logger of its module or class",
        "write `log.info(...)` as a statement, with `log = logging.getLogger()` at the top",
    ),
    "uuid": (_CHANCE, "count instead: declare `next_id: int = 0`, then `self.next_id += 1`"),
    "hashlib": ("a digest only stands for its input", "store and compare the value itself"),
}
_FLOATS = "floats round, and a spec computes exactly"

OBJECTION = SyntaxFact[str]()
"""The reason why the managers of a `with` could not be written out."""


def refuse_call(body: Builder, function: Any, node: ast.Call) -> None:
    """Refuse a call whose result is an accident of the run. Returns for any other function."""
    owner = getattr(function, "__self__", None)
    module = getattr(function, "__module__", None) or getattr(owner, "__module__", None)
    module = (module or type(owner).__module__).partition(".")[0].lstrip("_")
    if module not in (*_MODULES, "random", "secrets", "builtins", "math", "heapq", "statistics"):
        return
    node = _as_written(body, node)
    _try_infinity(body, node)
    found = _MODULES.get(module) or _replacement(module, getattr(function, "__name__", ""), node)
    if found is not None:
        message = f"{ast.unparse(node.func)}() is outside the language: {found[0]}"
        body.fail(Code.SUBSET, message, node, found[1])


def _try_infinity(body: Builder, node: ast.expr) -> None:
    if body.in_function and symbols.infinity_sign(body, node):
        hooks.revise_infinity(body, node)


def _as_written(body: Builder, node: ast.Call) -> ast.Call:
    """A call as it was before its operands were moved into locals."""
    calls = (one for one in ast.walk(body.node) if isinstance(one, ast.Call))
    return next((one for one in calls if body.span(one) == body.span(node)), node)


def _replacement(module: str, name: str, node: ast.Call) -> tuple[str, str] | None:
    match module, name:
        case (("random" | "secrets"), _):
            return _CHANCE, _choice(name, [ast.unparse(one) for one in node.args])
        case "builtins", "getattr" | "setattr" if node.args[1:] and not isinstance(
            node.args[1], ast.Constant
        ):
            entry = f"self.values[{ast.unparse(node.args[1])}]"
            return "it needs a literal name", f"keep these variables in one dict: `{entry}`"
        case "heapq", _:
            reason = (
                "it has heappush, heappop, heapify, merge, nsmallest and nlargest, by these names"
            )
            return reason, "write `heappush(heap, x)` and `heappop(heap)`"
        case "builtins", ("id" | "hash"):
            value = ast.unparse(node.args[0]) if node.args else "x"
            return "its result differs from run to run", f"use the value itself: `{value}`"
        case "builtins", ("input" | "eval" | "exec" | "globals" | "breakpoint"):
            return _OUTSIDE
        case "statistics", ("mean" | "fmean" | "median"):
            return "it may be a float", f"write `int({ast.unparse(node)})`, or compare it"
        case ("builtins", "float") | ("math", "sqrt" | "log" | "log2" | "exp"):
            return _FLOATS, "use ints in a smaller unit; for infinity, `None` or a large int"
    return None


def _choice(name: str, args: list[str]) -> str:
    match name, args:
        case "choice", [options]:
            return f"write `choose({options})`"
        case "randint", [first, last]:
            return f"write `choose(range({first}, {last} + 1))`"
        case (("randrange" | "randbelow"), _):
            return f"write `choose(range({', '.join(args)}))`"
        case (("shuffle" | "sample" | "choices"), [options, *_]):
            return f"take one element at a time: `choose({options})`"
    return "write the whole test as `choose([False, True])`"


def refuse_global(body: Builder, node: ast.expr) -> NoReturn:
    """Refuse a change of something that belongs to a module or a class."""
    name = ast.unparse(node).rpartition(".")[2]
    advice = f"declare `{name}: ... = ...` in the class, and write `self.{name}`"
    message = f"{ast.unparse(node)} is global, and not part of the state"
    body.fail(Code.EFFECT, message, node, advice)


def refuse_float(body: Builder, node: ast.expr) -> NoReturn:
    """Refuse a float."""
    _try_infinity(body, node)
    advice = "use ints in a smaller unit: `2 * x > n` for `x > 0.5 * n`"
    if not body.in_function:
        advice = "use ints in a smaller unit; a `float` variable holds ints and `math.inf`"
        body.fail(Code.DECLARATION, f"a fraction is outside the language: {_FLOATS}", node, advice)
    body.fail(Code.SUBSET, f"a float is outside the language: {_FLOATS}", node, advice)


def refuse_division(body: Builder, node: ast.expr) -> NoReturn:
    """Refuse `/`. For `/=`, the node is the divisor."""
    text = f"//= {ast.unparse(node)}"
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Div):
        text = ast.unparse(ast.BinOp(node.left, ast.FloorDiv(), node.right))
    advice = f"write `{text}` to round down, or multiply the other side of a comparison"
    body.fail(Code.SUBSET, f"`/` gives a float: {_FLOATS}", node, advice)


def refuse_statement(body: Builder, node: ast.stmt) -> NoReturn:
    """Refuse a statement that has no translation."""
    if isinstance(node, ast.Global | ast.Nonlocal):
        body.failed.update(node.names)
    what = type(node).__name__.lower()
    reason = ""
    advice = ""
    match node:
        case ast.TryStar():
            what = "`except*`"
            advice = "write `except`"
        case ast.Global(names=[name, *_]):
            reason = "a global is not part of the state"
            advice = f"declare `{name}: ... = ...` in the class, and write `self.{name}`"
        case ast.Nonlocal(names=[name, *_]):
            what = "this nonlocal"
            reason = f"{name!r} must be bound by assignments alone, and a first None needs a type"
            advice = f"begin the outer function with `{name}: ... = ...`, and rename its other uses"
        case ast.With([ast.withitem(ast.Call(ast.Attribute(ast.Name("self")))), *_]):
            what = "this `with`"
            usual = "it belongs directly in a method of the spec, and in one loop only once"
            reason = OBJECTION.get(node) or usual
            advice = "call one helper before the block, and one after it"
        case ast.With():
            reason = "a step is atomic, and opens nothing"
            advice = "model a lock as a variable: `require(self.holder is None)`"
        case ast.Import() | ast.ImportFrom() | ast.ClassDef():
            what = "this definition in a function"
            advice = "move it to the top of the module"
        case ast.Expr(value=value):
            what = "an expression without effect"
            text = ast.unparse(value)
            advice = f"write `require({text})`, `assert {text}` or `return {text}`"
    message = f"{what} is outside the language" + (f": {reason}" if reason else "")
    body.fail(Code.SUBSET, message, node, advice)
