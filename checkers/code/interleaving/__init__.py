"""Runs an asyncio program under many schedules, and shrinks the first that fails.

`search` hands out seeds, `strategies` turns a seed into delays and faults, `running` makes one run
on the loop of `harness/event_loop`, and `timeline` records it for people.

For threads, `alternation.py` shares the runs between two searches. `enumeration.py` tries every
order up to a number of preemptions. `reduction/` records what each step reads and writes, and skips
equivalent orders; it counts only if it ends.

A run fails in these cases:

- The program raises, or nobody retrieves the exception of a task, a callback or a thread. A task's
  failed assertion counts even if `gather(return_exceptions=True)` swallows it. A host that is
  killed may have been about to ask, so of its tasks' unread exceptions only failed assertions
  count.
- All tasks and threads wait, and nothing can wake them.
- It goes on far longer than it does without delays, as when it hangs beside a heartbeat. A loop
  that never reaches an `await` counts if a delay has led to it. Any other long run is cut off, and
  is no failure.

Delays can add up to two minutes, and a correct program may give up sooner. So unless there is a
`max_delay`, two kinds of failure are only a doubt. One is a `TimeoutError`, or a library's
exception with a name such as `PoolTimeout`, after a second or more of delays. The other follows a
thread's time-out of a second or more that delays have used up, since `join(timeout=5)` usually just
guards against a hang. A program that relies on a short sleep does fail.
"""

from .result import Interleaving
from .search import interleave

__all__ = ["Interleaving", "interleave"]
