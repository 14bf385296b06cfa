"""Runs `assert`, `raise`, `try`, `while`, recursion and `print` under the reference interpreter.

A function that has one of them gets its code compiled again, with calls into this module. That
keeps assertions under `python -O`, ends endless loops and silences `print`. Outside a check the
function behaves as it is written.
"""

from __future__ import annotations

import ast
import contextlib
import copy
import io
import sys
import traceback
import warnings
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import lru_cache
from types import CodeType
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from ..base.escaping import plain
from ..base.failures import Disabled, abridged
from ..base.loggers import LEVELS, Line, logs
from ..base.patches import HOOKS, patch_code
from ..declare.declarations import current_run
from ..evaluation.traps import CALLS, failed_check
from ..ir.nodes import TrapKind
from ..values.labels import Trapped
from .adapters import HEAP_FUNCTIONS, SET_FUNCTIONS, adapted
from .rereading import reread

printing: WeakSet[type] = WeakSet()
"""The specs in which the front end has met a `print`."""

rereads: WeakKeyDictionary[Any, set[tuple[int, int]]] = WeakKeyDictionary()
"""For each function, the lines and columns of the stores that `reread` applies to."""

_handlers: list[Any] = []  # the classes that the `try` statements under way catch
_listeners: list[io.StringIO] = []


def text_of(node: ast.Assert | ast.Raise) -> str:
    """The source of a claim on one line, as the IR labels it."""
    return vars(node).get("text") or " ".join(ast.unparse(node).replace('"', "'").split())


def appends_to_source(loop: ast.For) -> set[int]:
    """The lines in which a loop makes the local list longer that it runs over."""
    name = getattr(loop.iter, "id", None)
    methods = (one for one in (ast.walk(loop) if name else ()) if isinstance(one, ast.Attribute))
    growing = (one for one in methods if one.attr in ("append", "extend"))
    return {one.lineno for one in growing if getattr(one.value, "id", "") == name}


def parsed(source: str) -> ast.Module:
    """The syntax of a file, with `assert False` for `assert_never(x)` and `try` for `suppress`."""
    tree = ast.parse(source)
    imports = (
        one for one in tree.body if isinstance(one, ast.ImportFrom) and one.module == "typing"
    )
    if any(
        name.name == "assert_never" and not name.asname for one in imports for name in one.names
    ):
        _Never().visit(tree)
    if "suppress(" in source:
        ast.fix_missing_locations(_Suppress(tree).visit(tree))
    return tree


class Origins:
    """The imports and other bindings of each name in a file."""

    def __init__(self, tree: ast.Module) -> None:
        self.origins: dict[str, set[str]] = {}  # of each name, anywhere; "" unless imported
        for node in ast.walk(tree):
            match node:
                case ast.Import() | ast.ImportFrom():
                    module = f"{node.module}." if isinstance(node, ast.ImportFrom) else ""
                    for one in node.names:
                        known = self.origins.setdefault(one.asname or one.name, set())
                        known.add(module + one.name)
                case (
                    ast.Name(name, ast.Store())
                    | ast.arg(name)
                    | ast.FunctionDef(name)
                    | ast.ClassDef(name)
                ):
                    self.origins.setdefault(name, set()).add("")

    def means(self, node: ast.expr, full_name: str) -> bool:
        """True if a dotted name can only stand for this builtin or member of a module."""
        head, dot, rest = ast.unparse(node).partition(".")
        return {one + dot + rest for one in self.origins.get(head, [head])} == {full_name}


class _Suppress(ast.NodeTransformer):
    def __init__(self, tree: ast.Module) -> None:
        self.origins = Origins(tree)

    def visit_With(self, node: ast.With) -> ast.stmt:
        self.generic_visit(node)
        match node.items:
            case [ast.withitem(ast.Call(function, [_, *_] as classes, []) as call, None)]:
                if self.origins.means(function, "contextlib.suppress"):
                    caught = ast.copy_location(ast.Tuple(classes, ast.Load()), call)
                    handler = ast.ExceptHandler(caught, None, [ast.Pass()])
                    return ast.copy_location(ast.Try(node.body, [handler], [], []), node)
        return node


class _Never(ast.NodeTransformer):
    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        match node.value:
            case ast.Call(ast.Name("assert_never"), [value], []):
                never = ast.copy_location(ast.Constant(False), node)
                return ast.copy_location(ast.Assert(never, value), node)
        return node


def instrument(function: Any, source: str) -> None:
    """Replace the code of a function, given the text of its file."""
    old = function.__code__
    function.__globals__[HOOKS] = sys.modules[__name__]
    codes = _compiled(source, old.co_filename, frozenset(rereads.get(function, ())))
    patch_code(function, codes[old.co_firstlineno, old.co_name])


@lru_cache(maxsize=16)
def _compiled(
    source: str, path: str, stores: frozenset[tuple[int, int]]
) -> dict[tuple[int, str], CodeType]:
    with warnings.catch_warnings(action="ignore"):  # The import has shown them.
        tree = _Rereader(stores).visit(parsed(source)) if stores else parsed(source)
        tree = _Rewriter(path, endless="itertools" in source).visit(tree)
        if "heap" in source or "set." in source:
            _Adapter().visit(tree)
        ast.fix_missing_locations(tree)
        codes = [compile(tree, path, "exec", dont_inherit=True, optimize=0)]
    for code in codes:
        codes.extend(one for one in code.co_consts if isinstance(one, CodeType))
    return {(code.co_firstlineno, code.co_name): code for code in codes}


def _hook(function: Callable[..., Any], *args: ast.expr | str | int) -> ast.expr:
    called = ast.Attribute(ast.Name(HOOKS, ast.Load()), function.__name__, ast.Load())
    return ast.Call(called, [a if isinstance(a, ast.expr) else ast.Constant(a) for a in args], [])


def _deferred(value: ast.expr | None) -> ast.expr:
    # Other functions of the file are compiled too, and a lambda cannot await.
    if value is None or any(
        isinstance(n, ast.Await | ast.comprehension) and getattr(n, "is_async", 1)
        for n in ast.walk(value)
    ):
        value = ast.Constant(None)
    return ast.Lambda(ast.arguments([], [], None, [], [], None, []), value)


class _Rereader(ast.NodeTransformer):
    def __init__(self, stores: frozenset[tuple[int, int]]) -> None:
        self.stores = stores

    def visit(self, node: ast.AST) -> Any:
        if (again := reread(node)) and (again.lineno, again.col_offset) in self.stores:
            return [node, again]
        return self.generic_visit(node)


class _Adapter(ast.NodeTransformer):
    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.Name | ast.Attribute) and isinstance(node.ctx, ast.Load):
            names = tuple(one.__qualname__ for one in (*HEAP_FUNCTIONS, *SET_FUNCTIONS))
            if ast.unparse(node).endswith(names):
                return _hook(adapted, node)
        return node if isinstance(node, ast.pattern) else self.generic_visit(node)


class _Rewriter(ast.NodeTransformer):
    def __init__(self, path: str, *, endless: bool) -> None:
        self.path = path
        self.endless = endless  # A `for` may run over an endless iterator.

    def visit(self, node: ast.AST) -> Any:
        if not isinstance(node, ast.Assert | ast.Raise | ast.Expr):
            return super().visit(node)
        checked = super().visit(copy.copy(node))
        if vars(checked) == vars(node):
            return node
        skipped = sys.flags.optimize and isinstance(node, ast.Assert)
        either = ast.If(_hook(current_run), [checked], [] if skipped else [node])
        return ast.copy_location(either, node)

    def visit_Assert(self, node: ast.Assert) -> ast.stmt:
        claim = text_of(ast.Assert(node.test))
        node.msg = _hook(_fail, text_of(node), claim, node.lineno, _deferred(node.msg))
        return node

    def visit_Raise(self, node: ast.Raise) -> ast.stmt:
        claim = text_of(ast.Raise(node.exc.func) if isinstance(node.exc, ast.Call) else node)
        node.exc = _hook(
            _fail, text_of(node), claim, node.lineno, _deferred(node.exc or _hook(_handled)), 1
        )
        return node

    def visit_FunctionDef(self, node: ast.FunctionDef) -> ast.stmt:
        self.generic_visit(node)
        node.body.insert(0, ast.Expr(_hook(_enter, self.path, node.lineno)))
        return node

    def visit_Try(self, node: ast.Try) -> ast.stmt:
        self.generic_visit(node)
        classes = ast.Tuple([one.type for one in node.handlers if one.type], ast.Load())
        node.body = [ast.With([ast.withitem(_hook(_catching, classes))], node.body)]
        if node.finalbody:
            node.finalbody = [ast.If(_hook(_goes_on), node.finalbody, [])]
        return node

    def visit_For(self, node: ast.For) -> Any:
        limited = self.endless or appends_to_source(node)
        return self.visit_While(node) if limited else self.generic_visit(node)

    def visit_While(self, node: ast.While | ast.For) -> list[ast.stmt]:
        self.generic_visit(node)
        name = f"@rounds{node.lineno}"
        counted = _hook(_next_round, ast.Name(name, ast.Load()), self.path, node.lineno)
        node.body.insert(0, ast.Assign([ast.Name(name, ast.Store())], counted))
        first = ast.Assign([ast.Name(name, ast.Store())], ast.Constant(0))
        return [ast.copy_location(first, node), node]

    def visit_Expr(self, node: ast.Expr) -> ast.stmt:
        match node.value:
            case ast.Call(func=ast.Name(id="print") as function, args=args, keywords=keywords):
                node.value = ast.Call(_hook(_printer, function), args, keywords)
            case ast.Call(ast.Name(name) | ast.Attribute(_, name) as called, args, keywords):
                if name in LEVELS:
                    logger = _hook(_logger, called, name)
                    node.value = ast.copy_location(ast.Call(logger, args, keywords), node.value)
        return node


def _fail(
    text: str, claim: str, line: int, message: Callable[[], object], raised: bool = False
) -> object:
    """End a checked step with a trap. Returns an exception that a `try` will catch."""
    try:
        given = message()
        if raised and issubclass(given if isinstance(given, type) else type(given), (*_handlers,)):
            return given
        told = "" if given is None or isinstance(given, type) else str(given)
    except Exception as error:  # noqa: BLE001 - the claim fails, whatever its message does
        told = f"its message raises {error!r}"
    trap = failed_check(TrapKind.ASSERT, claim, line)
    whole = f"{trap.message}: {plain(abridged(told, 1000))}" if told else trap.message
    raise Trapped(replace(trap, subject=text, message=whole))


def _handled() -> BaseException | None:
    return sys.exception()


@contextlib.contextmanager
def _catching(classes: Any) -> Iterator[None]:
    if current_run() is None:
        yield
        return
    _handlers.append(classes)
    try:
        yield
    except Trapped as trapped:
        if (error := trapped.__cause__) is not None and isinstance(error, classes):
            raise error from None
        raise
    finally:
        _handlers.pop()


def _goes_on() -> bool:
    """False if a guard or a trap has ended the checked step, which no `finally` can change."""
    return current_run() is None or not isinstance(sys.exception(), Trapped | Disabled)


def _enter(path: str, line: int) -> None:
    run = current_run()
    if run is not None and run.while_limits and (limit := run.while_limits.get((path, line))):
        codes = [frame.f_code for frame, _ in traceback.walk_stack(sys._getframe(1))]
        if sum(code is codes[0] for code in codes) > limit:
            raise Trapped(failed_check(TrapKind.LIMIT, f"{limit}{CALLS}{codes[0].co_name}", line))


def _next_round(done: int, path: str, line: int) -> int:
    run = current_run()
    if run is not None and run.while_limits and done == run.while_limits.get((path, line)):
        raise Trapped(failed_check(TrapKind.LIMIT, str(done), line))
    return done + 1


def _printer(function: object) -> object:
    return _say if function is print else function


def _logger(function: object, name: str) -> object:
    return _log if logs(function, name) else function


def _log(message: object, *args: object, **_: object) -> None:
    _say(Line(message, args))


def _say(*values: object, **options: Any) -> None:
    if _listeners:
        try:
            print(*values, sep=options.get("sep"), end=options.get("end"), file=_listeners[-1])
        except Exception as error:  # noqa: BLE001 - listening never changes a step
            _listeners[-1].write(f"print raises {error!r}\n")


def discard_output() -> None:
    """Drop what was printed so far, because a step is run again with other choices."""
    if _listeners:
        _listeners[-1].seek(0)
        _listeners[-1].truncate()


@contextlib.contextmanager
def listening() -> Iterator[io.StringIO]:
    """Collect what steps print under the reference interpreter."""
    _listeners.append(io.StringIO())
    try:
        yield _listeners[-1]
    finally:
        _listeners.pop()
