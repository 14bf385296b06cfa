"""Linearizability of reads, for a replicated log.

Herlihy and Wing, 'Linearizability: A Correctness Condition for Concurrent Objects' (1990): each
operation appears to take effect at one point between its invocation and its response.

The object is a log: a write appends an entry, and a read returns the entries so far. Every other
state machine is a function of it. A spec records `known`, the largest index that a write
acknowledged or a read returned. For a read it records `known` at the invocation, and the number of
entries returned.

This suffices if committed logs are prefixes of each other (State Machine Safety in `raft.py`).
Order writes by index, place each read after the last entry that it returned, and break ties between
reads by invocation time. An unacknowledged write is included if its entry is ever committed;
otherwise it is dropped, as the definition allows. Executed in this order, all operations return
their actual results.

The order also respects real time. Suppose A ends before B begins. If B is a read, the property
below and the rule for ties place it after A. If B is a write, everything that A read or wrote was
committed before B began, so B's entry comes later.
"""

from __future__ import annotations

from typing import Protocol

from quorate.language import invariant, named


class ReadResult(Protocol):
    """The result of a read."""

    @property
    def known(self) -> int:
        """The number of entries that clients knew of when the read was invoked."""

    @property
    def returned(self) -> int:
        """The number of entries that the read returned."""


class AnsweredReads(Protocol):
    """A spec that keeps the last read that was answered."""

    @property
    def answer(self) -> ReadResult | None:
        """That read; None before the first."""


@named("Linearizability")
@invariant
def linearizable_reads(spec: AnsweredReads) -> bool:
    """A read returns all that clients knew of when it was invoked: it is never stale.

    So it sees each write that was acknowledged before, and all that an earlier read returned.
    """
    return spec.answer is None or spec.answer.returned >= spec.answer.known
