"""Compiles copies of a file's functions that have a probe before each statement.

A trace function would slow down every call in the process, and preemption needs it for itself.
A probe is `switch.passed[n] = switch` and `if switch.armed[n]: switch.fire(n)`, which costs little
once it is disarmed. It stands on the line of the statement's first instruction, so that a tracer
sees the same lines as before. It begins by loading the switch, which marks its instructions.

The first probe in a loop notes `~n` from the second round on. Two rounds have a gap between them
that one round lacks, as when each row is written in a transaction of its own.
"""

from __future__ import annotations

import ast
import dis
import warnings
from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import lru_cache
from types import CodeType

from quorate.language.base.sources import nested

from . import syntax
from .syntax import Definition, Work

_SWITCH = "the switch of the probes"  # a constant, until the object takes its place


class Switch(ABC):
    """Receives the calls of the probes in one file."""

    armed: list[bool]
    passed: dict[int, object]
    sites: list[Site]

    @abstractmethod
    def fire(self, number: int) -> None:
        """Called before a statement whose probe is armed."""

    @abstractmethod
    def gathered(self, results: object) -> object:
        """Called with the results of a call with `return_exceptions`. Returns them."""


@dataclass(frozen=True, eq=False)
class ProbedFunction:
    """A function. `is_expected` is false for a stub, and for one that may have run on import."""

    code: CodeType
    line: int
    work: Work
    is_expected: bool
    is_method: bool
    has_memory: bool


@dataclass(frozen=True)
class Handler:
    """A place that catches exceptions: any if it `is_broad`, and to no end if it `is_empty`."""

    is_broad: bool
    is_empty: bool


@dataclass(frozen=True)
class Site:
    """The place of a probe. `lines` has its own, and the `except` or `case` lines before it.

    `span` has all lines of the statement. It `is_periodic` if each turn of a heartbeat runs it.
    It `begins_round` if it is the first of any other loop.
    """

    function: ProbedFunction
    lines: tuple[int, ...] = ()
    span: range = range(0)
    is_entry: bool = False
    is_periodic: bool = False
    is_conditional: bool = False
    begins_round: bool = False
    handler: Handler | None = None


class ProbedSource:
    """The `sites` of a file, and the `copies` of its code objects."""

    def __init__(self, file: str, source: str, *, is_adapters: bool) -> None:
        tree = ast.parse(source)
        plain = _compiled(tree, file)
        self.sites: list[Site] = []
        self.imports = set(syntax.imported_names(tree))
        self._is_adapters = is_adapters
        self._codes = {(code.co_firstlineno, code.co_name): code for code in plain}
        self._on_import = syntax.called_on_import(tree)
        self._order: dict[int, int] = {}
        for parent in list(ast.walk(tree)):
            if isinstance(parent, ast.Module | ast.stmt | ast.ExceptHandler | ast.match_case):
                self._probe_members(parent)
        if is_adapters:
            _GatherWatcher().visit(tree)
        copies = {(code.co_firstlineno, code.co_name): code for code in _compiled(tree, file)}
        # Code that a hook has rewritten, or whose file has changed, equals none of the plain codes.
        self.copies = {
            code: copies[key]
            for key, code in self._codes.items()
            if key in copies and code.co_name.isidentifier()
        }

    def _probe_members(self, parent: ast.AST) -> None:
        members = [node for node in ast.iter_child_nodes(parent) if isinstance(node, Definition)]
        names = {member.name for member in members}
        is_method = isinstance(parent, ast.ClassDef)
        has_memory = isinstance(parent, ast.ClassDef) and syntax.has_memory(parent)
        for node in members:
            code = self._codes.get((_first_line(node), node.name))
            if code is None:  # The compiler has dropped it as unreachable.
                continue
            function = ProbedFunction(
                code=code,
                line=node.lineno,
                work=syntax.work_of(node, names),
                is_expected=not ((node.name, is_method) in self._on_import or syntax.is_stub(node)),
                is_method=is_method,
                has_memory=has_memory,
            )
            lines = dict.fromkeys(line for _, _, line in code.co_lines())
            self._order = {line: rank for rank, line in enumerate(lines) if line}
            start = int(ast.get_docstring(node) is not None)
            node.body[start:] = self._block(node.body[start:], Site(function, is_entry=True))

    def _block(self, statements: list[ast.stmt], site: Site) -> list[ast.stmt]:
        """The statements with their probes. `site` describes the beginning of the block."""
        probed: list[ast.stmt] = []
        later = replace(site, lines=(), is_entry=False, begins_round=False, handler=None)
        for statement in statements:
            span = range(_first_line(statement), (statement.end_lineno or 0) + 1)
            if lines := [line for line in span if line in self._order]:
                heads = range(span.start, statement.lineno + 1)
                own = replace(site, lines=(*site.lines, *heads), span=span)
                probed += self._probe(own, min(lines, key=self._order.__getitem__))
                site = later
                if not isinstance(statement, Definition | ast.ClassDef):
                    self._probe_parts(statement, later)
            probed.append(statement)
        return probed

    def _probe_parts(self, statement: ast.stmt, site: Site) -> None:
        branch = replace(site, is_periodic=False, is_conditional=True)
        if syntax.is_periodic(statement):
            site = replace(site, is_periodic=True, is_conditional=False)
        elif not isinstance(statement, ast.Try | ast.With | ast.AsyncWith):
            site = branch
        is_loop = isinstance(statement, ast.For | ast.AsyncFor | ast.While) and not site.is_periodic
        for name in ("body", "orelse", "finalbody"):
            if block := getattr(statement, name, None):
                first = replace(site, begins_round=is_loop and name == "body")
                block[:] = self._block(block, first)
        for case in getattr(statement, "cases", ()):
            branch = replace(branch, lines=(*branch.lines, case.pattern.lineno))
            case.body = self._block(case.body, branch)
        for clause in getattr(statement, "handlers", ()):
            is_broad = syntax.is_broad([clause.type] if clause.type else [])
            handler = Handler(is_broad, is_empty=all(map(syntax.does_nothing, clause.body)))
            branch = replace(branch, lines=(*branch.lines, clause.lineno), handler=handler)
            clause.body = self._block(clause.body, branch)
        if self._is_adapters and isinstance(statement, ast.With):
            self._probe_suppression(statement, site)

    def _probe_suppression(self, statement: ast.With, site: Site) -> None:
        """Let the body of a `with suppress(...)` show its exception on the way out."""
        for call in (item.context_expr for item in statement.items):
            if isinstance(call, ast.Call) and syntax.called_name(call) == "suppress":
                handler = Handler(syntax.is_broad(call.args), is_empty=True)
                probe = self._probe(replace(site, handler=handler), statement.lineno)
                clause = ast.ExceptHandler(None, None, [*probe, ast.Raise()])
                statement.body = [ast.Try(statement.body, [clause], [], [])]
                ast.fix_missing_locations(statement)

    def _probe(self, site: Site, line: int) -> list[ast.stmt]:
        number = ast.Constant(len(self.sites))
        self.sites.append(site)
        is_armed = ast.Subscript(_of_switch("armed"), number, ast.Load())
        call = ast.Expr(ast.Call(_of_switch("fire"), [number], []))
        key: ast.expr = number
        if site.begins_round:  # `n ^ -(n in switch.passed)` has no branch that could be moved.
            is_again = ast.Compare(number, [ast.In()], [_of_switch("passed")])
            key = ast.BinOp(number, ast.BitXor(), ast.UnaryOp(ast.USub(), is_again))
        entry = ast.Subscript(_of_switch("passed"), key, ast.Store())
        statements = (
            ast.Assign([entry], ast.Constant(_SWITCH), lineno=line, end_lineno=line),
            ast.If(is_armed, [call], [], lineno=line, end_lineno=line),
        )
        return [ast.fix_missing_locations(statement) for statement in statements]


class _GatherWatcher(ast.NodeTransformer):
    def visit_Await(self, node: ast.Await) -> ast.expr:
        if all(word.arg != "return_exceptions" for word in getattr(node.value, "keywords", ())):
            return node
        call = ast.Call(_of_switch("gathered"), [node], [])
        return ast.fix_missing_locations(ast.copy_location(call, node))


def _of_switch(attribute: str) -> ast.expr:
    return ast.Attribute(ast.Constant(_SWITCH), attribute, ast.Load())


def _first_line(statement: ast.stmt) -> int:
    decorators: list[ast.expr] = getattr(statement, "decorator_list", [])
    return decorators[0].lineno if decorators else statement.lineno


def _compiled(tree: ast.Module, file: str) -> list[CodeType]:
    flags = ast.PyCF_ALLOW_TOP_LEVEL_AWAIT  # as in a notebook
    return list(nested(compile(tree, file, "exec", flags, dont_inherit=True)))


@lru_cache(maxsize=256)
def probed_source(file: str, source: str, *, is_adapters: bool) -> ProbedSource:
    """Compile a file with probes. Raises what `compile` does."""
    with warnings.catch_warnings(action="ignore"):  # The import has shown them.
        return ProbedSource(file, source, is_adapters=is_adapters)


def linked(code: CodeType, switch: Switch) -> CodeType:
    """A copy whose probes call a switch."""
    constants = (linked(x, switch) if isinstance(x, CodeType) else x for x in code.co_consts)
    return code.replace(
        co_consts=tuple(switch if isinstance(x, str) and x == _SWITCH else x for x in constants)
    )


def switch_of(code: CodeType) -> Switch | None:
    """The switch that a function's probes call, if it has any."""
    return next((one for one in code.co_consts if isinstance(one, Switch)), None)


def without_probes(code: CodeType) -> CodeType:
    """The function that a copy stands for, or else the function itself."""
    switch = switch_of(code)
    codes = (site.function.code for site in (switch.sites if switch else ()))
    return next((one for one in codes if one.co_firstlineno == code.co_firstlineno), code)


def as_written(code: CodeType, offset: int) -> tuple[CodeType, int]:
    """The function without probes that a copy stands for, and the same instruction there."""
    plain = without_probes(code)
    if plain is code:
        return code, offset
    earlier = [(x.opname, x.positions) for x in written_instructions(code) if x.offset <= offset]
    twins = [x for x in dis.get_instructions(plain) if (x.opname, x.positions) == earlier[-1]]
    twins = twins[: earlier.count(earlier[-1])]  # A `finally` block is compiled several times.
    return (plain, twins[-1].offset) if twins else (code, offset)


def written_instructions(code: CodeType) -> Iterator[dis.Instruction]:
    """The instructions of a function, without those of its probes."""
    is_probe = False
    for instruction in dis.get_instructions(code):
        is_probe |= isinstance(instruction.argval, Switch)
        if not is_probe:
            yield instruction
        elif instruction.opname == "POP_TOP" or instruction.argval == "gathered":
            is_probe = False
