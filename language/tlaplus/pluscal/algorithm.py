"""The syntax of an algorithm. Its expressions are those of `syntax/tree.py`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import Enum
from typing import NamedTuple

from ...base.diagnostics import Diagnostic
from ...base.kinds import SourceSpan
from ..syntax.tree import Declared, Expression, Unit

DONE = "Done"
ERROR = "Error"


class Verb(Enum):
    """The kinds of statements."""

    ASSIGN = ":="
    AWAIT = "await"
    ASSERT = "assert"
    PRINT = "print"
    SKIP = "skip"
    IF = "if"
    EITHER = "either"
    WHILE = "while"
    LOOP = "while TRUE"
    WITH_ANY = r"with \in"
    WITH_VALUE = "with ="
    GOTO = "goto"
    CALL = "call"
    RETURN = "return"
    MACRO = "macro"


JUMPS = (Verb.GOTO, Verb.CALL, Verb.RETURN)
LOOPS = (Verb.WHILE, Verb.LOOP)
WITHS = (Verb.WITH_ANY, Verb.WITH_VALUE)


class Label(NamedTuple):
    """The start of a step. `modifier` is `+`, `-` or empty."""

    name: str
    span: SourceSpan
    modifier: str = ""
    is_added: bool = False


@dataclass(frozen=True)
class Statement:
    """A statement. The `expressions` of an assignment are its targets and values in turn.

    `name` is what `with` binds, or what is called or jumped to. `if` always has two `blocks`.
    """

    verb: Verb
    span: SourceSpan
    expressions: tuple[Expression, ...] = ()
    blocks: tuple[Block, ...] = ()
    name: str = ""
    label: Label | None = None


Block = tuple[Statement, ...]


class Variable(NamedTuple):
    r"""A variable or a parameter. With `is_choice`, it is declared with `\in`."""

    head: Declared
    initial: Expression | None
    is_choice: bool
    span: SourceSpan


class Macro(NamedTuple):
    """A macro."""

    head: Declared
    parameters: tuple[Declared, ...]
    body: Block


@dataclass(frozen=True)
class Routine:
    """A procedure, a process, or the body of an algorithm that has no processes.

    A process has an `identity`, which with `is_set` is a set of them. `fairness` is `WF_`, `SF_`
    or empty.
    """

    head: Declared
    body: Block
    variables: tuple[Variable, ...] = ()
    parameters: tuple[Variable, ...] = ()
    identity: Expression | None = None
    is_set: bool = False
    fairness: str = ""

    @property
    def name(self) -> str:
        """The name in its heading."""
        return self.head.name

    @property
    def locals(self) -> tuple[Variable, ...]:
        """The parameters and the variables."""
        return self.parameters + self.variables

    @property
    def labels(self) -> list[Label]:
        """The labels, in the order of the text."""
        return [statement.label for statement in statements_in(self.body) if statement.label]


@dataclass(frozen=True)
class Algorithm:
    """An algorithm. One without processes has its body as the only one of the `processes`.

    `defined` are the units of its `define`, and `defined_text` is their text.
    """

    head: Declared
    heading: SourceSpan
    ending: SourceSpan
    is_fair: bool
    variables: tuple[Variable, ...]
    defined: tuple[Unit, ...]
    defined_text: str
    macros: tuple[Macro, ...]
    procedures: tuple[Routine, ...]
    processes: tuple[Routine, ...]
    warnings: tuple[Diagnostic, ...]

    @property
    def has_processes(self) -> bool:
        """False for a sequential algorithm."""
        return self.processes[0].identity is not None

    @property
    def routines(self) -> tuple[Routine, ...]:
        """The procedures and the processes."""
        return self.procedures + self.processes

    def with_each(self, change: Callable[[Routine], Routine]) -> Algorithm:
        """The algorithm with a change of each of its `routines`, in their order."""
        procedures = tuple(map(change, self.procedures))
        return replace(self, procedures=procedures, processes=tuple(map(change, self.processes)))


def statements_in(block: Block) -> Iterator[Statement]:
    """The statements of a block at any depth, in the order of the text."""
    for statement in block:
        yield statement
        for inner in statement.blocks:
            yield from statements_in(inner)


def may_end_step(statement: Statement) -> bool:
    """True if a statement is a jump, or has a jump or a label inside."""
    inner = (each for block in statement.blocks for each in statements_in(block))
    return statement.verb in JUMPS or any(each.label or each.verb in JUMPS for each in inner)


def joined_to_call(block: Block, index: int) -> Statement | None:
    """The `return` or `goto` that is one step with the statement at `index`, if that is a call."""
    if block[index].verb is not Verb.CALL or index + 1 == len(block):
        return None
    after = block[index + 1]
    return after if after.verb in (Verb.RETURN, Verb.GOTO) and after.label is None else None
