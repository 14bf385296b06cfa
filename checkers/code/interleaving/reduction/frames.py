"""The calls that each thread of a recorded run is in."""

from __future__ import annotations

import dis
import inspect
import math
import weakref
from dataclasses import dataclass, field
from functools import cached_property
from itertools import pairwise
from types import CodeType, FrameType
from typing import Any

from quorate.harness.event_loop.threaded.stepwise import Contender
from quorate.harness.user_errors import is_foreign

from .accesses import NativeWork
from .gates import Gate
from .instructions import Operation, operations_of
from .operands import value_at, variables_of
from .roles import Role, role_of
from .steps import ThreadPath


class Function:
    """The facts about a code object. It is kept, so that its address names it for good."""

    def __init__(self, code: CodeType, module: str) -> None:
        self.code = code
        self.module = module
        self.role = role_of(code, module)
        self.is_foreign = is_foreign(code.co_filename)
        self.is_generator = bool(code.co_flags & inspect.CO_GENERATOR)
        self.delegates = self.is_generator and dis.opmap["SEND"] in code.co_code[::2]
        self.has_handlers = dis.opmap["PUSH_EXC_INFO"] in code.co_code[::2]

    @cached_property
    def operations(self) -> dict[int, Operation]:
        """Its instructions that have effects."""
        return operations_of(self.code)

    @cached_property
    def predecessors(self) -> dict[int, int]:
        """For an instruction that can only follow one with an effect, the offset of that one."""
        offsets = {}
        bytecode = dis.Bytecode(self.code)
        handlers = {entry.target for entry in vars(bytecode)["exception_entries"]}
        for before, instruction in pairwise(bytecode):
            is_target = instruction.is_jump_target or instruction.offset in handlers
            is_extended = before.opname == "EXTENDED_ARG" or (before.arg or 0) > 0xFF
            if before.offset in self.operations and not (is_target or is_extended):
                offsets[instruction.offset] = before.offset
        return offsets


_functions: dict[int, Function] = {}


def function_of(frame: FrameType) -> Function:
    """The function that a frame runs."""
    code = frame.f_code
    if id(code) not in _functions:
        _functions[id(code)] = Function(code, str(frame.f_globals.get("__name__")))
    return _functions[id(code)]


@dataclass(eq=False, slots=True)
class Call:
    """A call that is under way. It has last run in the turn with the number `turn`."""

    frame: FrameType
    slots: int
    function: Function
    role: Role
    turn: int
    offset: int = -1
    """The last of its instructions that was reported."""
    work: NativeWork = field(default_factory=NativeWork)
    gates: list[Gate] = field(default_factory=list)
    """The gates for which it may wait."""

    def variable(self, name: str, default: object = None) -> Any:
        """The value of a variable."""
        code = self.function.code
        names = variables_of(code)
        if name not in names:
            return default
        value = value_at(self.slots, names.index(name))
        return value.cell_contents if name in code.co_cellvars + code.co_freevars else value

    @property
    def returns_unseen(self) -> bool:
        """True if it is followed, and stands at a `return` that was not reported."""
        offset = self.frame.f_lasti
        if self.role is not Role.FOLLOWED or offset == self.offset:
            return False
        return dis.opname[self.function.code.co_code[offset]] in ("RETURN_VALUE", "RETURN_CONST")

    @property
    def _may_resume_generator(self) -> bool:
        if self.role is not Role.FOLLOWED:
            return True
        is_call = dis.opname[self.function.code.co_code[self.offset]] == "CALL"
        has_effect = is_call or self.offset in self.function.operations
        return has_effect and bool(self.work.generators or self.work.uses_contents)

    def is_finalizer(self, caller: Call | None) -> bool:
        """True if it seems to have begun because an object was freed."""
        if self.function.is_generator:
            return self.function.has_handlers and not (caller and caller._may_resume_generator)
        code = self.function.code
        for index in range(min(code.co_argcount + code.co_kwonlyargcount, 3)):
            argument = value_at(self.slots, index)
            if issubclass(type(argument), weakref.ref) and weakref.ref.__call__(argument) is None:
                return True
        return code.co_name == "__del__"


@dataclass(eq=False)
class RecordedThread:
    """A thread, with its calls from the outermost. It waits for its `gates` until `deadline`."""

    contender: Contender
    path: ThreadPath
    calls: list[Call] = field(default_factory=list)
    children: int = 0
    gates: list[Gate] = field(default_factory=list)
    deadline: float = math.inf
    has_ended: bool = False
