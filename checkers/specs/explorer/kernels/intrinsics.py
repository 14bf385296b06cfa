"""Intrinsics that Numba lacks: raw memory, prefetch, 128-bit products, indirect calls, atomics.

Addresses, indices and counts are int64; words of states and hashes are uint64. Numba turns a mix of
the two into floating point, so every crossing is one of these functions.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from llvmlite import ir
from numba import boolean, int64, uint64, void
from numba.core import cgutils
from numba.extending import intrinsic

I64 = ir.IntType(64)
_WORD = I64.as_pointer()
_HALF = ir.IntType(32)
_HALVES = ir.VectorType(_HALF, 16).as_pointer()


def _intrinsic(signature: Any) -> Callable[[Callable[..., Any]], Any]:
    """Make an intrinsic of a function that emits its code. Kernels call it without `builder`."""

    def decorate(emit: Callable[..., Any]) -> Any:
        def generate(context: Any, builder: Any, _: Any, args: Any) -> Any:
            result = emit(builder, *args)
            return context.get_dummy_value() if result is None else result

        # Numba reads the parameters from the wrapped function, and passes over the first.
        return intrinsic(functools.wraps(emit)(lambda *_: (signature, generate)))

    return decorate


def _slot(builder: Any, address: Any, index: Any) -> Any:
    return builder.gep(builder.inttoptr(address, _WORD), [index])


def _half(builder: Any, address: Any, index: Any) -> Any:
    return builder.gep(builder.inttoptr(address, _HALF.as_pointer()), [index])


@_intrinsic(uint64(int64, int64))
def load(builder: Any, address: Any, index: Any) -> Any:
    """The uint64 at word `index` after `address`."""
    return builder.load(_slot(builder, address, index))


@_intrinsic(int64(int64, int64))
def peek(builder: Any, address: Any, index: Any) -> Any:
    """The int64 at word `index` after `address`."""
    return builder.load(_slot(builder, address, index))


@_intrinsic(void(int64, int64, uint64))
def store(builder: Any, address: Any, index: Any, value: Any) -> None:
    """Store a uint64."""
    builder.store(value, _slot(builder, address, index))


@_intrinsic(void(int64, int64, int64))
def poke(builder: Any, address: Any, index: Any, value: Any) -> None:
    """Store an int64."""
    builder.store(value, _slot(builder, address, index))


@_intrinsic(int64(int64, int64))
def load_half(builder: Any, address: Any, index: Any) -> Any:
    """The uint32 at `index` after `address`, as int64."""
    return builder.zext(builder.load(_half(builder, address, index)), I64)


@_intrinsic(void(int64, int64, int64))
def store_half(builder: Any, address: Any, index: Any, value: Any) -> None:
    """Store the lower half of an int64."""
    builder.store(builder.trunc(value, _HALF), _half(builder, address, index))


@_intrinsic(uint64(int64))
def load_unaligned(builder: Any, address: Any) -> Any:
    """The uint64 at any address."""
    return builder.load(builder.inttoptr(address, _WORD), align=1)


@_intrinsic(void(int64, uint64))
def store_unaligned(builder: Any, address: Any, value: Any) -> None:
    """Store a uint64 at any address."""
    builder.store(value, builder.inttoptr(address, _WORD), align=1)


def _prefetch(builder: Any, address: Any, index: Any, *, writing: int) -> None:
    small = ir.IntType(32)
    kind = ir.FunctionType(ir.VoidType(), [cgutils.voidptr_t, small, small, small])
    function = cgutils.get_or_insert_function(builder.module, kind, "llvm.prefetch.p0")
    pointer = builder.bitcast(_slot(builder, address, index), cgutils.voidptr_t)
    # To be kept in all levels of cache, and data.
    builder.call(function, [pointer, small(writing), small(3), small(1)])


@_intrinsic(void(int64, int64))
def prefetch(builder: Any, address: Any, index: Any) -> None:
    """Ask for the cache line of word `index` after `address`, to be read and maybe written."""
    _prefetch(builder, address, index, writing=1)


@_intrinsic(void(int64, int64))
def prefetch_shared(builder: Any, address: Any, index: Any) -> None:
    """`prefetch` for a line that is mostly read, which other cores may keep."""
    _prefetch(builder, address, index, writing=0)


@_intrinsic(int64(uint64, int64))
def high_product(builder: Any, a: Any, b: Any) -> Any:
    """The upper 64 bits of `a * b`, as int64: where `a` of 2**64 falls among `b` places."""
    wide = ir.IntType(128)
    product = builder.mul(builder.zext(a, wide), builder.zext(b, wide))
    return builder.trunc(builder.lshr(product, wide(64)), I64)


@_intrinsic(uint64(uint64, uint64))
def fold(builder: Any, a: Any, b: Any) -> Any:
    """The two halves of the 128-bit product of two uint64, exclusive-or."""
    wide = ir.IntType(128)
    product = builder.mul(builder.zext(a, wide), builder.zext(b, wide))
    high = builder.trunc(builder.lshr(product, wide(64)), I64)
    return builder.xor(high, builder.trunc(product, I64))


@_intrinsic(int64(uint64))
def signed(builder: Any, a: Any) -> Any:
    """The bits of a uint64 as an int64."""
    return a


@_intrinsic(uint64(int64))
def unsigned(builder: Any, a: Any) -> Any:
    """The bits of an int64 as a uint64."""
    return a


@_intrinsic(int64(int64, int64))
def acquire(builder: Any, address: Any, index: Any) -> Any:
    """Read a word that another thread publishes."""
    return builder.load_atomic(_slot(builder, address, index), "acquire", 8)


@_intrinsic(void(int64, int64, int64))
def release(builder: Any, address: Any, index: Any, value: Any) -> None:
    """Publish a word, and with it all that was written before."""
    builder.store_atomic(value, _slot(builder, address, index), "release", 8)


@_intrinsic(boolean(int64, int64, int64, int64))
def exchange(builder: Any, address: Any, index: Any, expected: Any, value: Any) -> Any:
    """Replace a word if it is the expected one, atomically, and publish what was written before.
    Whether it was.
    """
    slot = _slot(builder, address, index)
    pair = builder.cmpxchg(slot, expected, value, "acq_rel", "acquire")
    return builder.extract_value(pair, 1)


@_intrinsic(int64(int64, int64))
def acquire_half(builder: Any, address: Any, index: Any) -> Any:
    """`acquire` for a uint32."""
    return builder.zext(builder.load_atomic(_half(builder, address, index), "acquire", 4), I64)


@_intrinsic(void(int64, int64, int64))
def release_half(builder: Any, address: Any, index: Any, value: Any) -> None:
    """`release` for a uint32."""
    value = builder.trunc(value, _HALF)
    builder.store_atomic(value, _half(builder, address, index), "release", 4)


@_intrinsic(boolean(int64, int64, int64, int64))
def exchange_half(builder: Any, address: Any, index: Any, expected: Any, value: Any) -> Any:
    """`exchange` for a uint32."""
    old, new = (builder.trunc(one, _HALF) for one in (expected, value))
    pair = builder.cmpxchg(_half(builder, address, index), old, new, "acq_rel", "acquire")
    return builder.extract_value(pair, 1)


@_intrinsic(int64(int64))
def increment(builder: Any, address: Any) -> Any:
    """Add one to a word, atomically. Returns what it was."""
    return builder.atomic_rmw("add", builder.inttoptr(address, _WORD), I64(1), "monotonic")


def _call(builder: Any, result: Any, address: Any, args: Any) -> Any:
    kind = ir.FunctionType(result, [I64] * len(args))
    return builder.call(builder.inttoptr(address, kind.as_pointer()), args)


@_intrinsic(void(int64))
def call0(builder: Any, function: Any) -> None:
    """Call a C function without arguments (sched_yield)."""
    _call(builder, ir.VoidType(), function, [])


@_intrinsic(int64(int64, int64, int64))
def call2(builder: Any, function: Any, a: Any, b: Any) -> Any:
    """Call a C function of two words; its result is an int64."""
    return _call(builder, I64, function, [a, b])


@_intrinsic(int64(int64, int64, int64, int64))
def call3(builder: Any, function: Any, a: Any, b: Any, c: Any) -> Any:
    """Call a C function of three words; its result is an int64."""
    return _call(builder, I64, function, [a, b, c])


@_intrinsic(int64(int64, int64, int64, int64, int64, int64))
def call5(builder: Any, function: Any, a: Any, b: Any, c: Any, d: Any, e: Any) -> Any:
    """Call a C function of five words; its result is an int64."""
    return _call(builder, I64, function, [a, b, c, d, e])


@_intrinsic(int64(int64, int64, int64, int64, int64, int64, int64))
def call6(builder: Any, function: Any, a: Any, b: Any, c: Any, d: Any, e: Any, f: Any) -> Any:
    """Call a C function of six words; its result is an int64."""
    return _call(builder, I64, function, [a, b, c, d, e, f])


def _bucket(builder: Any, address: Any, bucket: Any) -> Any:
    line = ir.VectorType(I64, 8)
    pointer = builder.inttoptr(address, line.as_pointer())
    return builder.load(builder.gep(pointer, [bucket]), align=64)


def _splat(builder: Any, value: Any) -> Any:
    count = 512 // value.type.width
    line = ir.VectorType(value.type, count)
    single = builder.insert_element(ir.Constant(line, ir.Undefined), value, ir.IntType(32)(0))
    zeros = ir.Constant(ir.VectorType(ir.IntType(32), count), [0] * count)
    return builder.shuffle_vector(single, ir.Constant(line, ir.Undefined), zeros)


def _mask(builder: Any, flags: Any) -> Any:
    return builder.zext(builder.bitcast(flags, ir.IntType(flags.type.count)), I64)


@_intrinsic(int64(int64, int64, uint64))
def matches(builder: Any, address: Any, bucket: Any, key: Any) -> Any:
    """A mask of the words in a bucket (eight, one cache line) that equal a key."""
    line = _bucket(builder, address, bucket)
    return _mask(builder, builder.icmp_unsigned("==", line, _splat(builder, key)))


@_intrinsic(int64(int64, int64, uint64))
def known_and_free(builder: Any, address: Any, bucket: Any, key: Any) -> Any:
    """A mask of a bucket's words that equal a key and, from bit 8, of those that are zero.

    Read twice, a word that another worker fills in between could be neither.
    """
    line = _bucket(builder, address, bucket)
    known = _mask(builder, builder.icmp_unsigned("==", line, _splat(builder, key)))
    zero = ir.Constant(line.type, [0] * 8)
    free = _mask(builder, builder.icmp_unsigned("==", line, zero))
    return builder.or_(known, builder.shl(free, I64(8)))


@_intrinsic(int64(int64, int64, int64, int64))
def tagged_and_free(builder: Any, address: Any, bucket: Any, tags: Any, tag: Any) -> Any:
    """`known_and_free` for sixteen halves, of which the bits `tags` are compared with a tag.

    The mask of those that are zero begins at bit 16.
    """
    line = builder.bitcast(_bucket(builder, address, bucket), _HALVES.pointee)
    tags, tag = (_splat(builder, builder.trunc(one, _HALF)) for one in (tags, tag))
    tagged = _mask(builder, builder.icmp_unsigned("==", builder.and_(line, tags), tag))
    free = _mask(builder, builder.icmp_unsigned("==", line, ir.Constant(line.type, None)))
    return builder.or_(tagged, builder.shl(free, I64(16)))


@_intrinsic(int64(int64, int64))
def differing(builder: Any, a: Any, b: Any) -> Any:
    """A mask of the sixteen halves after two addresses that differ."""
    one, other = (builder.load(builder.inttoptr(at, _HALVES), align=4) for at in (a, b))
    return _mask(builder, builder.icmp_unsigned("!=", one, other))


@_intrinsic(void(int64, int64))
def copy_halves(builder: Any, source: Any, target: Any) -> None:
    """Copy sixteen halves."""
    halves = builder.load(builder.inttoptr(source, _HALVES), align=4)
    builder.store(halves, builder.inttoptr(target, _HALVES), align=4)


@_intrinsic(int64(uint64))
def leading_zeros(builder: Any, word: Any) -> Any:
    """The number of zeros above the highest bit set of a uint64; 64 for zero."""
    return builder.ctlz(word, ir.Constant(ir.IntType(1), 0))


@_intrinsic(int64(int64))
def lowest(builder: Any, mask: Any) -> Any:
    """The number of the lowest bit set; the mask is not zero."""
    return builder.cttz(mask, ir.Constant(ir.IntType(1), 1))


@_intrinsic(int64(uint64))
def count_ones(builder: Any, mask: Any) -> Any:
    """The number of bits set in a uint64, as int64."""
    return builder.ctpop(mask)
