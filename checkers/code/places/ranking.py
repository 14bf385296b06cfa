"""Chooses the statements to blame in a run whose last step diverges.

The search begins at the *origins*: the writes of a variable that differs, the branches that let
such a write run or skipped it, an exception, or the `return` of a wrong answer. Only their slices
(`dependencies.py`) can be named. Within a slice, the statements that compute something come first,
and among them those that the fewest actions have run without harm. Others are named only if they
are origins.

Say that `unflag` leaves a wrong `flags`. The origin is `self.index = index` in a helper that every
action calls. Its slice leads to `flags = flags ^ {flag}`, which only `unflag` runs, so that line is
first. If a check or a write is absent, there is no origin, and the function is named instead.

A line that should have written hidden state in an earlier step is in no slice, and is missed.
`benchmarks/mistakes` measures a change.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass

from quorate.harness.lockstep.line_tracing import Mismatch

from .dependencies import RunDependencies
from .statements import Execution, Statement

_MOST = 3000  # executions at the end of a run

_Decision = tuple[Statement, Statement | None]
"""A branch, and the statement that followed it."""


@dataclass(frozen=True)
class AgreeingStep:
    """A step in which the code did what the spec does. `due` is what the spec changes in it."""

    action: str
    due: frozenset[Mismatch]
    executions: list[Execution]

    def changes(self, variables: Collection[str]) -> bool:
        """True if it changes any of these variables."""
        return any(change.variable in variables for change in self.due)

    def ran(self, other: Execution) -> bool:
        """True if it has run the same statement."""
        return any(one.statement is other.statement for one in self.executions)


@dataclass(frozen=True)
class RefusedStep:
    """A forbidden step that the code refused. It `is_alike` if no other guard forbids it."""

    is_alike: bool
    executions: list[Execution]


@dataclass(frozen=True)
class FailingStep:
    """The step with the `number` at which a run diverges.

    `due` is what the spec changes in it, and `wrong` what differs after it. If the spec forbids
    the step, `unchecked` has the variables that its false guards read; else it is None.
    """

    number: int
    action: str
    due: frozenset[Mismatch]
    wrong: frozenset[Mismatch]
    has_failed: bool = False
    restarts: bool = False
    unchecked: frozenset[str] | None = None


@dataclass(frozen=True)
class MissingCode:
    """The function of an execution lacks `what`, such as "a check"."""

    within: Execution
    what: str


Suspect = Execution | MissingCode


def ranked(
    run: Sequence[Execution],
    failing: FailingStep,
    agreeing: Sequence[AgreeingStep] = (),
    refused: Sequence[RefusedStep] = (),
) -> Sequence[Suspect]:
    """The suspects of a run, the most likely first."""
    return _Evidence(run[-_MOST:], failing, agreeing).suspects(refused)


class _Evidence:
    """A failing step, beside the steps that agree with the spec."""

    def __init__(
        self, run: Sequence[Execution], failing: FailingStep, agreeing: Sequence[AgreeingStep]
    ) -> None:
        self._run = run
        self._failing = failing
        self._agreeing = agreeing
        self._flow = RunDependencies(run)
        self._own = [one for one in run if one.step == failing.number]
        self._decisions = _decisions(self._own)
        self._actions = defaultdict[Statement, set[str]](set)
        for step in agreeing:
            for one in step.executions:
                self._actions[one.statement].add(step.action)
        for one in run:
            if one.step == 0 and agreeing:  # The start has done no harm to those steps either.
                self._actions[one.statement].add(failing.action)
        # The ways through the code of the steps that have done what this one should have done.
        wanted = failing.action, _effect(failing.due)
        alike = (step for step in agreeing if (step.action, _effect(step.due)) == wanted)
        self._right_ways = {way for step in alike for way in _decisions(step.executions)}

    def suspects(self, refused: Sequence[RefusedStep]) -> Sequence[Suspect]:
        failing = self._failing
        if not self._own:
            return self._blamed(self._lost_writes())
        raised = [one for one in self._own if one.has_raised and failing.has_failed][-1:]
        if raised:
            return self._blamed(raised)
        if failing.unchecked is not None:
            return self._unchecked(failing.unchecked, refused)
        if not failing.wrong:  # It is the answer, or an effect that is not shown.
            ends = {one.visit.frame: one for one in self._own if one.caller is None}
            partings = self._partings(self._decisions.values())
            return self._blamed(partings) + self._blamed(ends.values())
        if failing.restarts:
            return self._blamed([*self._lost_writes(), *self._writes(failing.wrong)])
        return self._wrong_state()

    def _wrong_state(self) -> Sequence[Suspect]:
        """The suspects of a step that has written too much, too little, or a wrong value."""
        wrong = self._failing.wrong
        due = self._failing.due
        unquoted = set(map(_unquoted, due))
        undone = {one for one in wrong if _unquoted(one) in unquoted}
        due_fields = {one.field for one in due if not one.is_element} | {x.field for x in undone}
        extra = self._writes(frozenset(one for one in wrong if one.field not in due_fields))
        branches = self._deciding(undone, extra)
        # A write that is right in other steps has only run at the wrong time.
        is_untimely = bool(extra) and all(map(self._is_right_elsewhere, extra))
        first = self._blamed(branches if is_untimely else self._partings(branches))
        had_work = bool(undone) or any(one.changes - wrong for one in self._own)
        if is_untimely and not had_work:  # The step should have done nothing at all.
            queries = [one for one in self._blamed(extra) if one.statement.has_where]
            return [*first, *queries] or [self._missing_check()]
        return first + self._blamed([*self._writes(wrong), *branches]) or self._unseen(undone)

    def _deciding(self, undone: set[Mismatch], extra: Sequence[Execution]) -> list[Execution]:
        """The branches that have skipped an update which was due, or let an extra write run."""
        branches = list[Execution]()
        if undone:
            holders = self._holders({one.variable for one in undone})
            ways = self._decisions.items()
            branches += (one for (branch, to), one in ways if branch.skips(to, holders))
        guards = (branch for write in extra for branch in self._flow.guards(write))
        branches += filter(self._reads_state, guards)
        confirmed = {one for way, one in self._decisions.items() if way in self._right_ways}
        return [branch for branch in branches if branch not in confirmed]

    def _unseen(self, undone: set[Mismatch]) -> Sequence[Suspect]:
        """The suspects if no write and no branch explains the state."""
        if undone:
            variable = min(one.variable for one in undone)
            return [MissingCode(self._handler(), f"an update of `{variable}`")]
        # Only a context manager is left, or a write that we have not seen.
        wrong = self._failing.wrong
        return [one for one in self._own if one.changes & wrong and one.statement.attributes]

    def _is_right_elsewhere(self, write: Execution) -> bool:
        """True if a write has run in steps of this action that had to change such a variable."""
        variables = {one.variable for one in self._failing.wrong & write.changes}
        variables = variables or {one.variable for one in self._failing.wrong}
        return any(
            step.action == self._failing.action and step.changes(variables) and step.ran(write)
            for step in self._agreeing
        )

    def _reads_state(self, check: Execution, holders: Collection[str] = ()) -> bool:
        """True if a check depends on these attributes or, without any, on whatever is stored."""
        if holders:
            return any(one.statement.reads & {*holders} for one in self._flow.slice([check]))
        return any(one.reads_state for one in self._flow.slice([check]))

    def _unchecked(
        self, variables: frozenset[str], refused: Sequence[RefusedStep]
    ) -> Sequence[Suspect]:
        """The suspects of a step that the code has taken, although a guard forbids it.

        A check that has refused other steps for the same guard is too weak. One that has refused
        steps for another guard is innocent. If one has refused nothing, as with `<=` in place of
        `<`, it is suspect if it reads the guard's variables. Otherwise the check is missing.
        """
        weak = list[Execution]()
        innocent = set[Statement]()
        for step in refused:
            for way in [*_decisions(step.executions)][-1:]:
                if way not in self._decisions:
                    passed = (one for one in self._decisions.values() if one.statement is way[0])
                    weak += passed if step.is_alike else ()
                    innocent.add(way[0])
        if suspects := self._blamed(weak):
            return suspects
        holders = self._holders(variables)
        checks = [one for one in self._decisions.values() if one.statement not in innocent]
        idle = [check for check in reversed(checks) if self._reads_state(check, holders)]
        return [*self._blamed(idle)[:2], self._missing_check()]

    def _blamed(self, origins: Iterable[Execution]) -> list[Execution]:
        """The statements to name in the slice of some origins, best first."""
        flow = self._flow
        origins = list(origins)
        lines = [flow.outside(one) for one in origins]
        computing = list[Execution]()
        passing = list[Execution]()
        for one in flow.slice([*lines, *origins]):
            statement = one.statement
            if flow.is_plumbing(one):
                continue
            if statement.is_branch and not statement.is_loop:
                # `if self.is_full():` leaves the decision to that function.
                asked = (result for result in one.results if flow.outside(result) is result)
                computing += [one] if statement.computes or not any(asked) else ()
            elif statement.computes and not statement.is_bare_jump:
                computing.append(one)
            elif one in lines:
                passing.append(one)
        users = {one: len(self._actions[one.statement]) for one in computing}
        # A line that more actions have run without harm is padding. Any line may have one.
        fewest = max(min(users.values(), default=0), 1)
        kept = (one for one in computing if users[one] <= fewest or one in lines)
        return sorted(kept, key=users.__getitem__) + passing

    def _partings(self, branches: Iterable[Execution]) -> list[Execution]:
        """The branches at which all steps with the expected effect go another way."""
        seen = {branch for branch, _ in self._right_ways}
        ways = self._decisions.items()
        parting = {one for way, one in ways if way[0] in seen and way not in self._right_ways}
        return [branch for branch in branches if branch in parting]

    def _writes(self, wrong: frozenset[Mismatch]) -> list[Execution]:
        """The executions that have caused some mismatches, or else have written in vain."""
        flow = self._flow
        own = [one for one in self._own if not flow.is_plumbing(one)]
        writes = [one for one in own if one.changes & wrong]
        explained = {x.variable for one in writes for x in one.changes & wrong}
        for variable in sorted({one.variable for one in wrong} - explained):
            if holders := self._holders({variable}):
                writes += (one for one in reversed(own) if one.statement.attributes & holders)
            else:
                writes += self._requests_for(variable, self._own)
        return writes

    def _holders(self, variables: Collection[str]) -> set[str]:
        """The attributes in which the code keeps some variables of the spec."""
        seen = [*self._run, *(one for step in self._agreeing for one in step.executions)]
        namesakes = {f".{prefix}{variable}" for variable in variables for prefix in ("", "_")}
        holders = set[str]()
        for one in seen:
            is_writer = any(change.variable in variables for change in one.changes)
            if is_writer and not self._flow.is_plumbing(one):
                holders |= one.statement.attributes
        used = {name for one in seen for name in one.statement.reads | one.statement.writes}
        return holders or used & namesakes

    def _requests_for(self, variable: str, step: Sequence[Execution]) -> list[Execution]:
        """The requests that may have written a variable which is kept outside, as in a database.

        Its change shows only at the commit. But a request that writes it runs mostly in steps that
        change it, so those that do so half as often as the best are left out.
        """
        shares = {}
        for request in reversed(self._flow.requests(step)):
            changes = [other.changes({variable}) for other in self._agreeing if other.ran(request)]
            shares[request] = (sum(changes) + 0.5) / (len(changes) + 1)
        best = max(shares.values(), default=0)
        return [request for request, share in shares.items() if share > best / 2]

    def _lost_writes(self) -> list[Execution]:
        """The latest write of what differs after a restart, and the lines that should keep it."""
        wrong = self._failing.wrong
        earlier = [one for one in self._run if one.step < self._failing.number]
        fields = {one.field for one in wrong}
        variables = {one.variable for one in wrong}
        writes = [x for x in earlier if any(change.field in fields for change in x.changes)]
        writes = writes or [x for x in earlier if any(y.variable in variables for y in x.changes)]
        if not writes:
            return []
        write = self._flow.outside(writes[-1])
        step = [one for one in earlier if one.step == write.step]
        if self._flow.is_plumbing(writes[-1]):
            return self._requests_for(min(variables), step)
        near = [one for one in step if one.visit.frame == write.visit.frame]
        skipped = [one for (branch, to), one in _decisions(near).items() if branch.skips(to, set())]
        stores = [one for one in near if one.statement.awaits or write in one.sources.values()]
        return [*skipped, *stores, write]

    def _missing_check(self) -> MissingCode:
        """A check is missing in the function that a branch has asked, or else in the handler."""
        asked = (x for x in self._main_effect().stack if x.caller and x.caller.statement.is_branch)
        return MissingCode(next(asked, self._handler()), "a check")

    def _handler(self) -> Execution:
        """A line on the way to the step's effect, in the function that the fewest actions share."""
        users = defaultdict[int, set[str]](lambda: {self._failing.action})
        for one in self._own:
            users[one.visit.frame] |= self._actions[one.statement]
        return min(reversed(self._main_effect().stack), key=lambda x: len(users[x.visit.frame]))

    def _main_effect(self) -> Execution:
        effects = (one for one in self._own if one.has_effect)
        effect = min(effects, key=lambda one: not one.changes, default=self._own[-1])
        return self._flow.outside(effect)


def _unquoted(mismatch: Mismatch) -> Mismatch:
    """Code may show the model value `c1` of a TLA+ module as the text `"c1"`."""
    return mismatch._replace(value=mismatch.value.replace('"', ""))


def _effect(due: frozenset[Mismatch]) -> set[tuple[str, bool, str]]:
    """The variables that a step changes, with the classes of the records that come and go."""
    return {(x.variable, x.is_lacking, x.value[: x.value.find("(") + 1]) for x in due}


def _decisions(step: Sequence[Execution]) -> dict[_Decision, Execution]:
    """The decisions of a step, in their order."""
    following: dict[int, Statement] = {}
    found = []
    for one in reversed(step):
        if one.statement.is_branch and not one.statement.is_loop:
            found.append(((one.statement, following.get(one.visit.frame)), one))
        following[one.visit.frame] = one.statement
    return dict(reversed(found))
