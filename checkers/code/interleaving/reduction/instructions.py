"""Gives each instruction of Python 3.11 to 3.15 its effect. One that is not listed is opaque."""

from __future__ import annotations

import dis
import queue
import sys
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import _base as futures
from functools import partial
from types import CodeType
from typing import NamedTuple

from quorate.harness.evidence.probes import written_instructions
from quorate.harness.user_errors import is_foreign

from . import calls, effects
from .accesses import AccessLog
from .operands import stack_effect, stack_tops
from .steps import Irreducible

Effect = Callable[..., None]


class Operation(NamedTuple):
    """An effect, and the slots of the frame that it takes. Without any, it takes the frame."""

    effect: Effect
    slots: Sequence[int] = ()


_PRIVATE_NAMES = """
    BUILD_CONST_KEY_MAP BUILD_LIST BUILD_SLICE BUILD_STRING BUILD_TUPLE CHECK_EXC_MATCH COPY
    COPY_FREE_VARS DELETE_FAST END_FOR END_SEND EXTENDED_ARG IS_OP JUMP_BACKWARD JUMP_FORWARD
    JUMP_BACKWARD_NO_INTERRUPT KW_NAMES LIST_APPEND LIST_TO_TUPLE LOAD_ASSERTION_ERROR LOAD_CLOSURE
    LOAD_COMMON_CONSTANT LOAD_CONST LOAD_SMALL_INT MAKE_CELL MAKE_FUNCTION MATCH_MAPPING
    MATCH_SEQUENCE NOP NOT_TAKEN POP_EXCEPT POP_ITER POP_TOP PUSH_EXC_INFO PUSH_NULL RERAISE RESUME
    RETURN_CONST RETURN_GENERATOR RETURN_VALUE SET_FUNCTION_ATTRIBUTE SWAP YIELD_VALUE
    INTRINSIC_LIST_TO_TUPLE INTRINSIC_STOPITERATION_ERROR STORE_FAST_LOAD_FAST STORE_FAST_STORE_FAST
"""
_PRIVATE = frozenset(_PRIVATE_NAMES.split())
_ITERATOR = 2 if sys.version_info >= (3, 15) else 1  # An index lies above it.
_EXIT = 5 if sys.version_info >= (3, 14) else 4
_GROUPS: dict[str, tuple[Effect, Sequence[int]]] = {
    "STORE_FAST": (effects.introduce, [1]),
    "TO_BOOL UNARY_NOT GET_LEN": (effects.measure, [1]),
    "UNARY_POSITIVE INTRINSIC_UNARY_POSITIVE UNARY_NEGATIVE UNARY_INVERT": (effects.inspect, [1]),
    "FORMAT_SIMPLE CONVERT_VALUE SET_ADD SET_UPDATE": (effects.inspect, [1]),
    "COMPARE_OP FORMAT_WITH_SPEC": (effects.inspect, [2, 1]),
    "MAP_ADD": (effects.inspect, [2]),
    "CONTAINS_OP": (effects.contains, [2, 1]),
    "BINARY_SUBSCR []": (effects.load_item, [2, 1]),
    "STORE_SUBSCR": (effects.store_item, [3, 2, 1]),
    "DELETE_SUBSCR": (effects.delete_item, [2, 1]),
    "BINARY_SLICE": (effects.load_slice, [3, 2, 1]),
    "STORE_SLICE": (effects.store_slice, [4, 3, 2, 1]),
    "+ - * / // ** @ & | ^ << >>": (effects.inspect, [2, 1]),
    "+= -= *= /= //= **= @= &= |= ^= <<= >>=": (effects.update, [2, 1]),
    "% %=": (effects.remainder, [2, 1]),
    "UNPACK_SEQUENCE UNPACK_EX LIST_EXTEND DICT_MERGE DICT_UPDATE": (effects.iterate, [1]),
    "GET_ITER GET_YIELD_FROM_ITER": (effects.begin_loop, [1]),
    "FOR_ITER": (effects.loop, [_ITERATOR]),
    "SEND": (effects.iterate, [_ITERATOR + 1]),
    "BEFORE_WITH LOAD_SPECIAL": (effects.enter_context, [1]),
    "WITH_EXCEPT_START": (effects.require_python, [_EXIT]),
}
"""Instructions and operators, with their effect and the depths of its operands in the stack."""
_ON_STACK = {name: entry for names, entry in _GROUPS.items() for name in names.split()}
_ON_ATTRIBUTES: dict[str, Effect] = {
    "LOAD_ATTR": effects.load_attribute,
    "LOAD_METHOD": effects.load_attribute,
    "LOAD_SUPER_ATTR": effects.load_inherited,
    "STORE_ATTR": effects.store_attribute,
    "DELETE_ATTR": partial(effects.store_attribute, deletes=True),
}
_CALL = "PRECALL" if "PRECALL" in dis.opmap else "CALL"
_SYNCHRONIZING = {threading.__file__, queue.__file__, futures.__file__}


def operations_of(code: CodeType) -> dict[int, Operation]:
    """By their offsets, the instructions that another thread could notice or influence."""
    instructions = list(dis.get_instructions(code))
    tops = stack_tops(code, instructions)
    found: dict[int, Operation] = {}
    written = {instruction.offset for instruction in written_instructions(code)} & tops.keys()
    offsets = []
    for instruction in instructions:
        offsets.append(instruction.offset)
        if instruction.opname == "EXTENDED_ARG":  # Python 3.11 reports it in place of the next.
            continue
        if _reads_thread_id(instruction) and is_foreign(code.co_filename):
            found |= dict.fromkeys(offsets, Operation(_refuse_thread_id))
        elif instruction.offset in written and not _is_private(instruction, code):
            found |= dict.fromkeys(offsets, _operation(instruction, tops[instruction.offset]))
        offsets = []
    return found


def _reads_thread_id(instruction: dis.Instruction) -> bool:
    is_load = instruction.opname in ("LOAD_ATTR", "LOAD_METHOD", "LOAD_GLOBAL")
    return is_load and instruction.argval in ("ident", "get_ident")


def _refuse_thread_id(*_: object) -> None:
    raise Irreducible("it reads the identifier of a thread, which a later thread may get again")


def _name(instruction: dis.Instruction) -> str:
    is_family = instruction.opname in ("BINARY_OP", "CALL_INTRINSIC_1")
    return instruction.argrepr if is_family else instruction.opname


def _is_private(instruction: dis.Instruction, code: CodeType) -> bool:
    name = _name(instruction)
    if name in ("BUILD_SET", "BUILD_MAP", "RAISE_VARARGS"):
        return not instruction.arg
    if name == "CALL":
        return name != _CALL
    if name in ("LOAD_ATTR", "LOAD_METHOD") and code.co_filename in _SYNCHRONIZING:
        # Without these reads, taking the lock is the first thing that the step does.
        return instruction.argval in (*effects.FIXED_ATTRIBUTES, "__enter__")
    return name in _PRIVATE or name.startswith("LOAD_FAST") or name.endswith("_NONE")


def _operation(instruction: dis.Instruction, top: int) -> Operation:
    name = instruction.argval
    match instruction.opname:
        case "LOAD_DEREF":
            return Operation(lambda log, cell: log.read(cell), [instruction.arg or 0])
        case "STORE_DEREF":
            return Operation(_store_cell, [instruction.arg or 0, top - 1])
        case "DELETE_DEREF":
            return Operation(lambda log, cell: log.write(cell), [instruction.arg or 0])
        case "LOAD_GLOBAL":
            return Operation(partial(effects.load_global, name=name))
        case "STORE_GLOBAL" | "DELETE_GLOBAL":
            store = partial(effects.store_name, deletes=instruction.opname == "DELETE_GLOBAL")
            return Operation(lambda log, frame: store(log, frame.f_globals, name))
    effect, depths = _on_stack(instruction)
    return Operation(effect, [top - depth for depth in depths])


def _on_stack(instruction: dis.Instruction) -> tuple[Effect, Sequence[int]]:
    name = _name(instruction)
    count = instruction.arg or 0
    consumed = range(1 - stack_effect(instruction), 0, -1)
    if name in _ON_ATTRIBUTES:
        return partial(_ON_ATTRIBUTES[name], name=instruction.argval), [1]
    if "_IF_TRUE" in name or "_IF_FALSE" in name:
        return effects.measure, [1]
    varying: dict[str, tuple[Effect, Sequence[int]]] = {
        _CALL: (calls.call_operands, range(count + 2, 0, -1)),
        "CALL_KW": (calls.call_operands, consumed[:-1]),
        "CALL_FUNCTION_EX": (calls.call_unpacking, consumed),
        "BUILD_SET": (effects.inspect, consumed),
        "BUILD_MAP": (effects.inspect, consumed[::2]),
        "FORMAT_VALUE": (effects.inspect, consumed),
        "RAISE_VARARGS": (effects.throw, range(count, 0, -1)),
    }
    return _ON_STACK.get(name) or varying.get(name) or (effects.opaque, ())


def _store_cell(log: AccessLog, cell: object, value: object) -> None:
    log.write(cell)
    effects.introduce(log, value)
