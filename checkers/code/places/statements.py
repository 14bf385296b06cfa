"""The statements that a run executes, with the names that each reads and writes."""

from __future__ import annotations

import ast
import builtins
import inspect
from collections import Counter, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cache, cached_property, lru_cache
from types import MappingProxyType

from quorate.harness.lockstep.line_tracing import ExecutedLine, LineEventKind, Mismatch
from quorate.language.base.diagnostics import read_source, syntax_tree

_MUTATORS = {*dir(list), *dir(set), *dir(dict), *dir(deque), "put", "put_nowait", "write"}
_MUTATORS -= {*dir(tuple), *dir(frozenset), *dir(MappingProxyType)}
_JUMPS = ast.Return, ast.Raise, ast.Continue, ast.Break
_BRANCHES = ast.If, ast.While, ast.For, ast.AsyncFor, ast.Match, ast.Assert
_COMPUTING = ast.BinOp, ast.Compare, ast.BoolOp, ast.Slice, ast.IfExp


@dataclass(frozen=True, eq=False)
class Statement:
    """A simple statement, or the head of a compound one. Attributes are named with a leading dot.

    `line` is the one of its lines that computes most. `blocks` are the `with`s around it.
    """

    node: ast.stmt
    file: str
    line: int
    reads: frozenset[str] = frozenset()
    writes: frozenset[str] = frozenset()
    awaits: bool = False
    computes: bool = False
    blocks: tuple[Statement, ...] = ()

    @property
    def is_branch(self) -> bool:
        """True if it decides which statement comes next."""
        return isinstance(self.node, _BRANCHES)

    @property
    def is_loop(self) -> bool:
        """True for the head of a `for`."""
        return isinstance(self.node, ast.For | ast.AsyncFor)

    @property
    def is_jump(self) -> bool:
        """True if it leaves its block."""
        return isinstance(self.node, _JUMPS)

    @property
    def is_bare_jump(self) -> bool:
        """True for a jump that computes no result."""
        result = self.node.value if isinstance(self.node, ast.Return) else None
        return self.is_jump and (result is None or isinstance(result, ast.Name | ast.Constant))

    @property
    def passes_arguments(self) -> bool:
        """True if it has a call with arguments."""
        calls = (one for one in _expressions(self.node) if isinstance(one, ast.Call))
        return any(one.args or one.keywords for one in calls)

    @cached_property
    def lock(self) -> str:
        """The lock that it takes: the subject of a `with` that binds no name. Else empty."""
        items = getattr(self.node, "items", ())
        return ", ".join(ast.unparse(x.context_expr) for x in items if not x.optional_vars)

    @property
    def is_block(self) -> bool:
        """True for the head of a `with`."""
        return isinstance(self.node, ast.With | ast.AsyncWith)

    @cached_property
    def attributes(self) -> set[str]:
        """The attributes that it writes."""
        return {one for one in self.writes if one.startswith(".")}

    def skips(self, following: Statement | None) -> bool:
        """True for a branch that leaves some work undone if that statement comes next."""
        if following is not None and self.encloses(following):
            return following.is_jump or bool(getattr(self.node, "orelse", None))
        return not isinstance(getattr(self.node, "body", [None])[-1], _JUMPS)

    def skips_await(self, following: Statement | None) -> bool:
        """True for a branch whose block has an await, if that statement is not in the block."""
        inner = (x for one in getattr(self.node, "body", ()) for x in ast.walk(one))
        is_left_out = following is None or not self.encloses(following)
        return is_left_out and any(isinstance(one, ast.Await) for one in inner)

    def encloses(self, other: Statement) -> bool:
        """True if the other is in one of its blocks."""
        return self.node.lineno <= other.node.lineno <= (self.node.end_lineno or 0)

    def guards(self, later: Statement) -> bool:
        """True for a branch that could have kept a later statement of its function from running."""
        leaves = (isinstance(one, _JUMPS) for one in ast.walk(self.node))
        return self.is_branch and not self.is_loop and (self.encloses(later) or any(leaves))


@dataclass(eq=False)
class Execution:
    """A statement that ran in a `step`, counted from 1. `visit` is the first of its lines.

    `sources` gave their values to the names that it reads, and `result` returned to it.
    """

    statement: Statement
    visit: ExecutedLine
    step: int
    caller: Execution | None
    changes: frozenset[Mismatch] = frozenset()
    has_raised: bool = False
    starts_task: bool = False
    sources: dict[str, Execution] = field(default_factory=dict)
    result: Execution | None = None

    @property
    def has_effect(self) -> bool:
        """True if it has changed the state that is shown, or written an attribute."""
        return bool(self.changes or self.statement.attributes)

    @property
    def parameters(self) -> set[str]:
        """The parameters of its function, but for `self`."""
        names, more, keywords = inspect.getargs(self.visit.code)
        return {*names, *filter(None, (more, keywords))} - {"self"}

    @property
    def derives_setting(self) -> bool:
        """True if it computes a value from parameters, as a quorum from the number of nodes."""
        operations = (one for one in _expressions(self.statement.node) if _computes(one))
        operands = {x.id for one in operations for x in ast.walk(one) if isinstance(x, ast.Name)}
        return bool(operands & self.parameters)

    @cached_property
    def locks(self) -> set[str]:
        """The locks that its task holds."""
        own = (one for one in self.stack if one.visit.task == self.visit.task)
        return {block.lock for one in own for block in one.statement.blocks} - {""}

    @property
    def stack(self) -> list[Execution]:
        """The execution and its callers, innermost first."""
        found = [self]
        while found[-1].caller is not None:
            found.append(found[-1].caller)
        return found


def executions(steps: Iterable[Iterable[ExecutedLine]]) -> list[Execution]:
    """Join the lines of a statement. The first of the steps is the start of the session."""
    found: list[Execution] = []
    of_visit: dict[ExecutedLine | None, Execution] = {}
    latest: dict[int, Execution] = {}
    statements = cache(_statements)
    for number, visit in ((at, one) for at, step in enumerate(steps) for one in step):
        statement = statements(visit.code.co_filename).get(visit.line)
        if statement is None or visit.how in (LineEventKind.CALLED, LineEventKind.RESUMED):
            continue
        if visit.how is LineEventKind.PASSED and not (
            statement.is_jump or isinstance(statement.node, ast.Pass)
        ):
            continue
        last = latest.get(visit.frame)
        if last is None or last.statement is not statement or last.step != number:
            if statement.is_block and last is not None and statement.encloses(last.statement):
                continue  # The head runs again when the block ends.
            last = Execution(statement, visit, number, of_visit.get(visit.caller))
            found.append(last)
        of_visit[visit] = latest[visit.frame] = last
        last.starts_task |= visit.starts_task
        last.changes |= visit.changes
        last.has_raised |= visit.how is LineEventKind.RAISED
    _link(found)
    return found


def _link(run: Iterable[Execution]) -> None:
    """Follow the flow of data. Attributes go by their names alone."""
    written: dict[tuple[str, int], Execution] = {}
    opened: dict[Statement, Execution] = {}
    for one in run:
        frame = one.visit.frame
        parameters = one.parameters
        for name in sorted(one.statement.reads):
            given = one.caller if name in parameters else None
            if source := written.get((name, 0 if name[0] == "." else frame), given):
                one.sources[name] = source
        written |= {(name, 0 if name[0] == "." else frame): one for name in one.statement.writes}
        if one.caller is not None and isinstance(one.statement.node, ast.Return):
            one.caller.result = one
        if one.statement.is_block:
            opened[one.statement] = one
        for block in filter(opened.__contains__, one.statement.blocks):
            if block.writes & one.statement.writes:  # as when it fills a transaction
                opened[block].sources[f"line {one.statement.line}"] = one


def _statements(file: str) -> dict[int, Statement]:
    try:
        return _by_line(file, syntax_tree(file, read_source(file)))
    except (OSError, SyntaxError, ValueError):
        return {}


@lru_cache(maxsize=64)
def _by_line(file: str, tree: ast.Module) -> dict[int, Statement]:
    found: dict[int, Statement] = {}
    heads: list[Statement] = []
    for node in ast.walk(tree):  # from the outside in
        if isinstance(node, ast.stmt) and not isinstance(node, ast.Try | ast.TryStar):
            parts = list(_expressions(node))
            computing = Counter(one.lineno for one in parts if isinstance(one, _COMPUTING))
            constants = (one.lineno for one in parts if isinstance(one, ast.Constant))
            line = max(computing, key=computing.__getitem__, default=next(constants, node.lineno))
            loads = (x for x in parts if isinstance(getattr(x, "ctx", None), ast.Load))
            reads = {_name(one) for one in loads}
            reads |= {_name(node.target)} if isinstance(node, ast.AugAssign) else set()
            writes = frozenset(filter(None, map(_written, parts)))
            awaits = any(isinstance(one, ast.Await) for one in parts)
            computes = isinstance(node, ast.If | ast.AugAssign) or any(map(_computes, parts))
            blocks = tuple(
                x for x in heads if x.node.lineno < node.lineno <= (x.node.end_lineno or 0)
            )
            about = frozenset(reads - {""}), writes, awaits, computes, blocks
            statement = Statement(node, file, line, *about)
            heads += [statement] if statement.is_block else ()
            end = max((one.end_lineno or 0 for one in parts), default=node.lineno)
            found |= dict.fromkeys(range(node.lineno, end + 1), statement)
    return found


def _computes(node: ast.expr) -> bool:
    """True for an operator, a built-in function or a literal other than a text or a key."""
    match node:
        case ast.Constant(value):
            return not isinstance(value, str)
        case ast.Call(ast.Name(name)):
            return name in vars(builtins)
        case ast.Dict(keys=keys):
            return not keys or None in keys
        case ast.Tuple([]) | ast.List() | ast.Set() | ast.Starred() | ast.UnaryOp():
            return True
        case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
            return True
    return isinstance(node, _COMPUTING)


def _expressions(node: ast.AST) -> Iterator[ast.expr]:
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.stmt):
            yield from [child] if isinstance(child, ast.expr) else ()
            yield from _expressions(child)


def _written(node: ast.expr) -> str:
    match node:
        case ast.Call(ast.Attribute(whole, method)) if method in _MUTATORS:
            return _name(whole)
    return _name(node) if isinstance(getattr(node, "ctx", None), ast.Store | ast.Del) else ""


def _name(node: ast.expr) -> str:
    """The variable or attribute that an expression is, or is a part of."""
    match node:
        case ast.Name(name):
            return name
        case ast.Attribute(_, name):
            return f".{name}"
        case ast.Subscript(whole) | ast.Call(ast.Attribute(whole, "get" | "setdefault")):
            return _name(whole)
    return ""
