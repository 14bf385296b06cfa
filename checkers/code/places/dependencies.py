"""Follows a run backwards, from a statement to those that gave it its values or let it run.

The statements that are reached are its *slice*. That of `self.sold += amount` has the line that
computed `amount`, and the `return` of the function which that line called. A slice goes back into
earlier steps only through state that the adapter hides, since all other state was compared there.
It knows attributes by their names alone, and cannot see through a file or a database.
"""

from __future__ import annotations

import inspect
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import islice, takewhile
from operator import is_not
from types import CodeType

from .statements import Execution

_GENERATOR = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR


class RunDependencies:
    """The dependencies within a run."""

    def __init__(self, run: Sequence[Execution]) -> None:
        self._wrappers = _wrappers_in(run)
        self._calls = defaultdict[int, list[Execution]](list)
        for one in run:
            self._calls[one.visit.frame].append(one)

    def slice(self, origins: Iterable[Execution]) -> list[Execution]:
        """Some executions and all that they depend on, the nearest first."""
        reached = [*dict.fromkeys(origins)]
        seen = set(reached)
        unfinished = {call.visit.frame for origin in reached for call in origin.stack}
        for user in reached:
            results = (one for one in reversed(user.results) if one.visit.frame not in unfinished)
            sources = [x for x in dict.fromkeys((*results, *self._sources(user))) if x not in seen]
            seen.update(sources)
            reached += sources  # The loop goes on with these.
        return reached

    def _sources(self, user: Execution) -> Iterator[Execution]:
        for name, source in user.sources.items():
            if source.step == user.step or not name.startswith("."):
                yield source
            elif source.step == 0:  # the start of the session
                yield from [source] if source.derives_setting else ()
            elif not source.changes:
                yield source
        if user.statement.is_bare_jump:
            yield from islice(self.guards(user), 1)

    def guards(self, guarded: Execution) -> Iterator[Execution]:
        """Yield the branches that let a statement or its callers run, the nearest first."""
        for one in self.outside(guarded).stack:
            earlier = takewhile(partial(is_not, one), self._calls[one.visit.frame])
            branches = {x.statement: x for x in earlier if x.statement.guards(one.statement)}
            yield from reversed(branches.values())

    def outside(self, one: Execution) -> Execution:
        """An execution or, for one in a wrapper, the line that has called the wrapper."""
        outer = (x for x in one.stack if not (x.visit.code in self._wrappers or _is_managing(x)))
        return next(outer, one.stack[-1])

    def is_plumbing(self, one: Execution) -> bool:
        """True for a `COMMIT`, the head of a `with`, or a line of its context manager."""
        within = (x.statement.controls_transaction or _is_managing(x) for x in one.stack)
        return one.statement.is_block or any(within)

    def requests(self, step: Sequence[Execution]) -> list[Execution]:
        """The executions that hand values to code that we cannot see into, such as a database."""
        lines = [*dict.fromkeys(self.outside(one) for one in step if not self.is_plumbing(one))]
        calling = {one.caller for one in lines}
        return [one for one in lines if one.statement.hands_over and one not in calling]


def _is_managing(one: Execution) -> bool:
    """True within a context manager."""
    code = one.visit.code
    is_manager = bool(code.co_flags & _GENERATOR) or code.co_name.endswith(("enter__", "exit__"))
    return is_manager and one.caller is not None and one.caller.statement.is_block


def _wrappers_in(run: Sequence[Execution]) -> set[CodeType]:
    """The functions that only do as they are told, such as `Disk.write(data)`.

    A wrapper has no logic, and calls no other function of the code. A method that writes attributes
    for another method of its class is none, since it owns that state.
    """
    others = {one.caller.visit.code for one in run if one.caller}
    for one in run:
        is_owner = one.caller is not None and _class_of(one.caller) == _class_of(one)
        if one.caller is None or one.statement.has_logic or (is_owner and one.statement.attributes):
            others.add(one.visit.code)
    return {one.visit.code for one in run} - others


def _class_of(one: Execution) -> str:
    return one.visit.code.co_qualname.partition(".")[0]
