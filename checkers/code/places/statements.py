"""The statements that a run executes, with the names that each reads and writes."""

from __future__ import annotations

import ast
import builtins
import inspect
import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from functools import cache, cached_property, lru_cache
from types import MappingProxyType

from quorate.harness.lockstep.line_tracing import ExecutedLine, LineEventKind, Mismatch
from quorate.language.base.diagnostics import read_source, syntax_tree

_MUTATORS = {*dir(list), *dir(set), *dir(dict), *dir(deque), "put", "put_nowait", "write"}
_MUTATORS -= {*dir(tuple), *dir(frozenset), *dir(MappingProxyType)}
_BUILT_IN_METHODS = {*dir(list), *dir(set), *dir(dict), *dir(deque), *dir(str)}
_TRANSACTION_CONTROL = re.compile(r"(BEGIN|COMMIT|ROLLBACK)( [A-Z ]+)?;?", re.IGNORECASE)
_LOG_LEVELS = {"debug", "info", "warning", "error", "exception", "critical"}
_JUMPS = ast.Return, ast.Raise, ast.Continue, ast.Break
_BRANCHES = ast.If, ast.While, ast.For, ast.AsyncFor, ast.Match, ast.Assert
_COMPUTING = ast.BinOp, ast.Compare, ast.BoolOp, ast.Slice, ast.IfExp


@dataclass(frozen=True, eq=False)
class Statement:
    """A simple statement, or the head of a compound one. Attributes are named with a leading dot.

    `line` is the one of its lines that computes most. `blocks` are the `with`s around it. It
    `computes` unless it only passes values on, as `self.name = name` does.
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
        """True for a jump that computes no result, which is there because of a branch."""
        result = self.node.value if isinstance(self.node, ast.Return) else None
        return self.is_jump and (result is None or isinstance(result, ast.Name | ast.Constant))

    @cached_property
    def has_logic(self) -> bool:
        """True if it has a branch, a `raise`, an operator or a text of its own, such as a query."""
        parts = _expressions(self.node)
        is_own = any(isinstance(part, _COMPUTING) or _texts(part) for part in parts)
        return isinstance(self.node, (*_BRANCHES, ast.Raise)) or (
            is_own and not self.controls_transaction
        )

    @property
    def has_where(self) -> bool:
        """True for a query with a condition, which may be a check."""
        texts = (part.value for part in _expressions(self.node) if isinstance(part, ast.Constant))
        return any("WHERE" in str(text).upper().split() for text in texts)

    @cached_property
    def controls_transaction(self) -> bool:
        """True for `db.commit()` or `db.execute("COMMIT")`, and likewise for `BEGIN`."""
        for part in _expressions(self.node):
            match part:
                case ast.Call(ast.Attribute(_, word), [], []) | ast.Call(
                    ast.Attribute(), [ast.Constant(str(word))], []
                ) if _TRANSACTION_CONTROL.fullmatch(word):
                    return True
        return False

    @cached_property
    def hands_over(self) -> bool:
        """True if it gives a value to some object, as `db.execute(query)` and `row.n = 1` do."""
        for part in _expressions(self.node):
            match part:
                case ast.Call(ast.Attribute(_, method)) if method not in _BUILT_IN_METHODS:
                    if (part.args or part.keywords) and method != "sleep":
                        return True
                case ast.Name():
                    pass
                case _ if _written(part) and not ast.unparse(part).startswith("self."):
                    return True
        return False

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

    def skips(self, following: Statement | None, attributes: set[str]) -> bool:
        """True for a branch that may leave attributes unwritten if that statement comes next."""
        body: list[ast.stmt] = getattr(self.node, "body", [])
        leaves = bool(body) and isinstance(body[-1], _JUMPS)
        if following is None or not self.encloses(following):
            is_entered = False
        else:
            is_entered = not body or following.node.lineno <= (body[-1].end_lineno or 0)
        if is_entered and (leaves or not body):  # What it skips may be in a caller, or in a `case`.
            return True
        skipped = getattr(self.node, "orelse", []) if is_entered else body
        if skipped and isinstance(skipped[-1], _JUMPS):
            skipped = skipped[:-1]
        skipped = [node for node in skipped if not _only_logs(node)]
        parts = (part for node in skipped for part in ast.walk(node) if isinstance(part, ast.expr))
        return any(_written(part) in attributes or _calls_unknown(part) for part in parts)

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

    `sources` gave their values to the names that it reads, and `results` returned to it.
    """

    statement: Statement
    visit: ExecutedLine
    step: int
    caller: Execution | None
    changes: frozenset[Mismatch] = frozenset()
    has_raised: bool = False
    starts_task: bool = False
    sources: dict[str, Execution] = field(default_factory=dict)
    results: list[Execution] = field(default_factory=list)

    @property
    def has_effect(self) -> bool:
        """True if it has changed the state that is shown, or written an attribute."""
        return bool(self.changes or self.statement.attributes)

    @property
    def reads_state(self) -> bool:
        """True if it reads an attribute that the code has written, or asks some other object."""
        has_attribute = any(name.startswith(".") for name in self.sources)
        return has_attribute or (self.statement.hands_over and not self.results)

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
    def is_within_block(self) -> bool:
        """True if its task is within a `with`, which may be a lock or a transaction."""
        return any(x.statement.blocks for x in self.stack if x.visit.task == self.visit.task)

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
        if _only_logs(statement.node) and visit.how is not LineEventKind.RAISED:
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
    for one in run:
        frame = one.visit.frame
        parameters = one.parameters
        for name in sorted(one.statement.reads):
            given = one.caller if name in parameters else None
            if source := written.get((name, 0 if name[0] == "." else frame), given):
                one.sources[name] = source
        written |= {(name, 0 if name[0] == "." else frame): one for name in one.statement.writes}
        if one.caller is not None and isinstance(one.statement.node, ast.Return):
            one.caller.results.append(one)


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
            computes = any(map(_computes, parts)) or _has_own_value(node)
            blocks = tuple(
                x for x in heads if x.node.lineno < node.lineno <= (x.node.end_lineno or 0)
            )
            about = frozenset(reads - {""}), writes, awaits, computes, blocks
            statement = Statement(node, file, line, *about)
            heads += [statement] if statement.is_block else ()
            end = max((one.end_lineno or 0 for one in parts), default=node.lineno)
            found |= dict.fromkeys(range(node.lineno, end + 1), statement)
    return found


def _only_logs(node: ast.stmt) -> bool:
    """True for `print(...)` or `log.info(...)`, which bear on no variable."""
    match node:
        case ast.Expr(ast.Call(ast.Name("print"))):
            return True
        case ast.Expr(ast.Call(ast.Attribute(logger, level))) if level in _LOG_LEVELS:
            return "log" in ast.unparse(logger).lower()
    return False


def _has_own_value(node: ast.stmt) -> bool:
    """True for `total += step.size` and `state = "open"`, but not for `total += amount`."""
    match node:
        case ast.AugAssign(value=value):
            return not isinstance(value, ast.Name)
        case ast.Assign(value=value) | ast.AnnAssign(value=value) | ast.Return(value):
            return isinstance(value, ast.Constant | ast.JoinedStr | ast.UnaryOp)
    return False


def _computes(node: ast.expr) -> bool:
    """True for an operator other than `not`, a built-in function, or a literal that is no key."""
    match node:
        case ast.Constant(value):
            return not isinstance(value, str)
        case ast.Call(ast.Name(name)) if name in vars(builtins):
            return True
        case ast.Dict(keys=keys):
            return not keys or None in keys
        case ast.UnaryOp(operator):
            return not isinstance(operator, ast.Not)
        case ast.Tuple([]) | ast.List() | ast.Set() | ast.Starred():
            return True
        case ast.ListComp() | ast.SetComp() | ast.DictComp() | ast.GeneratorExp():
            return True
    return isinstance(node, _COMPUTING) or bool(_texts(node))


def _texts(node: ast.expr) -> list[str]:
    """The literal texts among the arguments of a call, but for keys."""
    if not isinstance(node, ast.Call) or _name(node):
        return []
    values = (getattr(argument, "value", None) for argument in node.args)
    return [value for value in values if isinstance(value, str)]


def _calls_unknown(node: ast.expr) -> bool:
    """True for a call that may write anything."""
    match node:
        case ast.Call(ast.Name(name)):
            return name not in vars(builtins)
        case ast.Call(ast.Attribute(_, method)):
            return method not in _BUILT_IN_METHODS
    return isinstance(node, ast.Await)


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
