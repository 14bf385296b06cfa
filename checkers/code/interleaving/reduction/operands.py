"""Reads the variables and the operand stack of a running frame, from CPython's memory.

Python has no interface for the stack, and `f_locals` would keep the variables alive.

The names in the source would not show aliases, and proxies would change the program.
"""

from __future__ import annotations

import ctypes
import dis
import sys
import sysconfig
from functools import cache
from types import CodeType, FrameType
from typing import Any

EMPTY = object()
"""The value of a slot that holds no object."""
_WORD = 8
_DATA = 3 * _WORD  # the offset of `f_frame` in `PyFrameObject`
_FIRST_SLOT = {(3, 11): 9, (3, 12): 9, (3, 13): 9, (3, 14): 10, (3, 15): 10}.get(
    sys.version_info[:2], 0
)
"""The words before `localsplus` in `_PyInterpreterFrame`."""
_BORROWED = 1  # From Python 3.14, the lowest bits of a slot are tags.
_NO_POINTER = 2
_JUMPS = frozenset(dis.hasjrel)
_NO_FALL_THROUGH = (
    "JUMP_FORWARD",
    "JUMP_BACKWARD",
    "RETURN_VALUE",
    "RETURN_CONST",
    "RAISE_VARARGS",
    "RERAISE",
)
_word_at = ctypes.c_size_t.from_address


@cache
def can_read_frames() -> bool:
    """True if the frames of this interpreter are laid out as expected."""
    is_usual = sys.implementation.name == "cpython" and object.__basicsize__ == 2 * _WORD
    if not (is_usual and _FIRST_SLOT) or sysconfig.get_config_var("Py_GIL_DISABLED"):
        return False

    def holds(first: object) -> bool:
        return _word_at(slots_of(sys._getframe())).value & ~_BORROWED == id(first)

    return holds(object())


def slots_of(frame: FrameType) -> int:
    """The address of a frame's variables, which its stack follows. It is valid while that runs."""
    return _word_at(id(frame) + _DATA).value + _FIRST_SLOT * _WORD


def variables_of(code: CodeType) -> list[str]:
    """The variables of a function, in the order of their slots."""
    return [*dict.fromkeys((*code.co_varnames, *code.co_cellvars)), *code.co_freevars]


def value_at(slots: int, index: int) -> Any:
    """The object in a slot, which must not lie above the top of the stack."""
    address = slots + index * _WORD
    word = _word_at(address).value
    if word <= _BORROWED or word & _NO_POINTER:
        return EMPTY
    if word & _BORROWED:
        return ctypes.cast(word ^ _BORROWED, ctypes.py_object).value
    return ctypes.py_object.from_address(address).value


def stack_tops(code: CodeType, instructions: list[dis.Instruction]) -> dict[int, int]:
    """By the offset of each instruction that can run, the number of slots in use before it.

    Raises ValueError for code whose stack has no fixed depths.
    """
    variables = len(variables_of(code))
    index_of = {instruction.offset: index for index, instruction in enumerate(instructions)}
    handlers = vars(dis.Bytecode(code))["exception_entries"]
    todo = [(0, 0), *((entry.target, entry.depth + entry.lasti + 1) for entry in handlers)]
    depths: dict[int, int] = {}
    while todo:
        offset, depth = todo.pop()
        if depths.get(offset, depth) != depth or not 0 <= depth <= code.co_stacksize + 1:
            raise ValueError(f"the stack of {code.co_qualname} has no fixed depth")
        if offset in depths:
            continue
        depths[offset] = depth
        instruction = instructions[index_of[offset]]
        if instruction.opcode in _JUMPS:
            todo.append((instruction.argval, depth + stack_effect(instruction, jump=True)))
        if not instruction.opname.startswith(_NO_FALL_THROUGH):
            following = instructions[index_of[offset] + 1]
            todo.append((following.offset, depth + stack_effect(instruction)))
    return {offset: variables + depth for offset, depth in depths.items()}


def stack_effect(instruction: dis.Instruction, *, jump: bool = False) -> int:
    """The growth of the stack by an instruction."""
    if instruction.opname == "RETURN_GENERATOR":
        return 1  # Before Python 3.13, `dis` leaves out the value that resumes the generator.
    return dis.stack_effect(instruction.opcode, instruction.arg, jump=jump)
