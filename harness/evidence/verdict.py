"""Computes the evidence of a campaign and its doubts from the record."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import cached_property

from quorate.language.base.diagnostics import read_source
from quorate.language.base.kinds import Kind
from quorate.support.files import from_here
from quorate.support.omissions import Cause, Omission, OmissionKind, SourceLine
from quorate.support.suggestions import suggestion

from ..adapter import LayeredAdapter, background_actions
from .echoes import RESULT, EchoSearch
from .elsewhere import UNTRACEABLE
from .lines import Gap
from .module_state import kept_variables
from .record import ADAPTER_LINES, OF_NETWORK, REBOOTS, Fact, StepRecord
from .summary import ActionEvidence, CodeRan, Evidence
from .survivors import survivors
from .syntax import Work, called_name, nodes_in

_ONLY_PERIODIC = "a loop that sleeps did run, but its lines count for no step"
NO_CODE = "no step ran any of the code, apart from its constructors: let the adapter call it"


class RecordReader:
    """Reads a finished record. `kinds` has those of the spec's actions."""

    def __init__(self, record: StepRecord, kinds: Mapping[str, Kind]) -> None:
        self._record = record
        self._table = record.table
        self._kinds = kinds
        self._ran = record.lines_ran()
        actions = tuple(map(self._action, kinds))
        unseen = self._unseen(actions)
        files = record.files()
        is_elsewhere = record.is_apart or bool(self._table.notes(Fact.ELSEWHERE))
        if is_elsewhere and unseen and not self._table.notes(Fact.WORKED):
            files = ()  # Another process may run its own copy of them.
        elif not (files or is_elsewhere):
            files = record.files(ADAPTER_LINES)
        if not files or any(file.missed for file in files):
            unseen = "; ".join(filter(None, (record.gaps(), unseen)))
        self.evidence = Evidence(files, actions, unseen)

    def _action(self, name: str) -> ActionEvidence:
        table = self._table
        # The code may do background work within any step.
        within = self._kinds if name in background_actions(self._record.adapter) else [name]
        has_run = any(table.has(Fact.RAN, action) for action in within)
        return ActionEvidence(
            action=name,
            ran=CodeRan.YES if has_run else self._record.without_lines(name),
            steps=table.total(Fact.STEPS, name),
            crashes=table.total(Fact.CRASHES, name),
            overlaps=table.total(Fact.OVERLAPS, name),
            refusals=table.total(Fact.REFUSALS, name),
            adapter_refusals=table.total(Fact.ADAPTER_REFUSALS, name),
            is_declared=name in self._record.declared,
            because=self._record.declared.get(name, ""),
            needs_code=self._needs_code(name),
        )

    def _needs_code(self, name: str) -> bool:
        """False for a step of the network, and for that half of a reboot which starts nothing."""
        kind = self._kinds[name]
        crashes = [action for action, other in self._kinds.items() if other is Kind.CRASH]
        if kind is Kind.CRASH:
            restarts = sum(other is Kind.RESTART for other in self._kinds.values())
            return self._table.has(Fact.IN_PLACE, name) and restarts < len(crashes)
        if kind is Kind.RESTART:
            return not (crashes and all(self._table.has(Fact.BUILT, one) for one in crashes))
        return kind not in OF_NETWORK

    def _unseen(self, actions: tuple[ActionEvidence, ...]) -> str:
        if self._record.is_apart:
            return "the code runs in other processes"
        if self._table.is_full:
            return "the code has more files than the record can hold"
        expected = (x for x in actions if x.steps and x.needs_code and not x.is_declared)
        unseen = [x for x in expected if x.ran is CodeRan.UNSEEN]
        if not unseen:
            return ""
        names = ", ".join(one.action for one in unseen)
        return f"any code of {names} is in the adapter's file, a library or another process"

    def never_ran(self) -> tuple[SourceLine, ...]:
        """The functions that have not run, but for special methods. `text` is the qualified name.

        If no step ran any and the code may be in another process, nothing is claimed.
        """
        watched = {
            (function.code.co_filename, function.code.co_qualname, function.line): first
            for function, first in self._record.functions.items()
            if function.is_expected and not function.code.co_name.endswith("__")
        }
        missed = [key for key, first in watched.items() if first.lines[0] not in self._ran[key[0]]]
        if not self.evidence.files:
            return ()
        outer = {(file, name) for file, name, _ in missed}
        places = [
            SourceLine(from_here(file), line, name)
            for file, name, line in missed
            if (file, name.rpartition(".<locals>")[0]) not in outer
        ]
        return tuple(sorted(places, key=lambda place: (place.file, place.line)))

    @property
    def ran_no_code(self) -> bool:
        """True if the code was seen to stand still in every step."""
        table = self._table
        if table.notes(Fact.WORKED) or table.has(Fact.HELPER_WROTE):
            return False
        if UNTRACEABLE & self._record.code.imports or table.notes(Gap.CACHE):
            return False
        taken = [action for action in self.evidence.actions if action.steps]
        others = [action for action in taken if self._kinds[action.action] not in REBOOTS]
        if not others or not all(action.is_played for action in others):
            return False
        if any(table.has(Fact.HEARTBEAT, action.action) for action in others):
            return False
        tests_recovery = table.notes(Fact.RAN) and all(action.is_declared for action in others)
        return not (tests_recovery or self._may_be_the_code())

    def _may_be_the_code(self) -> bool:
        """True if the session may itself be the code, and the other files only its helpers.

        An import decides nothing. The session is no code if it echoes the spec, or if it sets up a
        class or a module and leaves its work undone.
        """
        if self._echo_search.echoed(self._variables_of_code()):
            return False
        nodes = list(nodes_in(self._trees.values()))
        assigned = {x.id for x in nodes if isinstance(x, ast.Name) and type(x.ctx) is ast.Store}
        used = set(map(called_name, nodes_in(self._echo_search.functions))) - assigned
        idle = set()
        for function, first in self._record.functions.items():
            file = function.code.co_filename
            owner = function.code.co_qualname.partition(".")[0] if function.is_method else file
            if first.lines[0] in self._ran[file]:
                used.add(owner)
            elif function.is_expected and function.work is Work.WRITER:
                idle.add(owner)
        return used.isdisjoint(idle)

    def omissions(self) -> list[Omission]:
        """The doubts that the record raises, what it leaves open, and idle declarations."""
        doubts = [*self._played(), *self.false_states(), *self._dropped()]
        return [*doubts, *self.undecided({doubt.subject for doubt in doubts}), *self._misspelt()]

    def false_states(self) -> list[Omission]:
        """The doubts that the states which the adapter has shown were those of the real code."""
        return [*self._survivors(), *self._echoes(), *self._overridden()]

    def _overridden(self) -> Iterator[Omission]:
        actions: dict[tuple[str, ...], list[str]] = {}
        for action, *method in self._table.notes(Fact.OVERRIDDEN):
            if action not in self._record.declared:
                actions.setdefault(tuple(method), []).append(action)
        for (original, own, file, line), steps in actions.items():
            place = SourceLine(from_here(file), int(line), own)
            doubt = OmissionKind.OVERRIDDEN_CODE.of(original, f"{own} ran in its place", place)
            yield replace(doubt, steps=tuple(steps))

    def _played(self) -> Iterator[Omission]:
        names = [x.action for x in self.evidence.played if x.needs_code and not x.is_declared]
        declared = [name for name in self._record.declared if name in self._kinds]
        line = f"plays = {(*declared, *names)}".replace("'", '"')
        remedy = (
            "none of the code ran in these steps, so let the adapter call it, or add "
            f"`{line}` if it is meant to play them"
        )
        for name in names:
            has_beaten = self._table.has(Fact.HEARTBEAT, name)
            doubt = OmissionKind.UNDRIVEN_ACTION.of(name, _ONLY_PERIODIC if has_beaten else "")
            yield replace(doubt, own_remedy=remedy)

    def _survivors(self) -> Iterator[Omission]:
        crashes = tuple(name for name, kind in self._kinds.items() if kind in REBOOTS)
        for name in survivors(self._table):
            detail = "the object has outlived the crash of its host"
            doubt = OmissionKind.HIDDEN_STATE.of(f"the memory of {name}", detail)
            remedy = f"$renew with a new `{name}(...)`"
            yield replace(doubt, steps=crashes, own_cause=Cause.NEVER_REACHED, own_remedy=remedy)
        for name in kept_variables(self._table):
            detail = "the variable has outlived the crash of its host"
            doubt = OmissionKind.HIDDEN_STATE.of(f"the memory of {name}", detail)
            remedy = "give it a new value when the host starts, as a new process would have"
            yield replace(doubt, steps=crashes, own_cause=Cause.NEVER_REACHED, own_remedy=remedy)

    @cached_property
    def _echo_search(self) -> EchoSearch:
        fixed_keys = {
            name
            for name, _ in self._table.notes(Fact.CHANGED)
            if not self._table.has(Fact.NEW_KEYS, name)
        }
        search = EchoSearch(self._trees, self._ran, fixed_keys, self._record.functions)
        search.gets_states = not isinstance(self._record.adapter, LayeredAdapter)
        return search

    @cached_property
    def _trees(self) -> dict[str, ast.Module]:
        trees = {}
        for file in filter(self._ran.get, self._table.sets(ADAPTER_LINES)):
            with suppress(OSError, SyntaxError):  # It has been edited since.
                trees[file] = ast.parse(read_source(file))
        return trees

    def _variables_of_code(self) -> set[str]:
        changes = self._table.notes(Fact.CHANGED)
        return {name for name, action in changes if action not in self._record.declared}

    def undecided(self, settled: set[str]) -> Iterator[Omission]:
        """The habits that can hide a mistake, but that right adapters have too.

        It leaves out the `settled` variables and exceptions.
        """
        variables = self._variables_of_code() - settled
        suspected = self._echo_search.suspected(variables)
        if names := ", ".join(sorted(suspected)):
            text = f"whether the code computes {names}: the adapter uses `before` or `after`"
            yield _guessed(text, "use only `label`")
        caught = {f"{error} in {function}" for error, function in self._table.notes(Fact.CAUGHT)}
        if names := ", ".join(sorted(caught - settled)):
            text = (
                f"exceptions that the adapter has dropped in tests of overlaps or faults: {names}"
            )
            yield _guessed(text, "let the adapter pass them on")

    def _echoes(self) -> Iterator[Omission]:
        changes = self._table.notes(Fact.CHANGED)
        for name in sorted(self._echo_search.echoed(self._variables_of_code())):
            doubt = OmissionKind.HIDDEN_STATE.of(name, "the adapter takes its value from `after`")
            remedy = f'let `project` read it from the code, as in `"{name}": self.server.{name}`'
            if name == RESULT:
                remedy = "let $apply return the code's own answer"
            steps = tuple(action for variable, action in changes if variable == name)
            yield replace(doubt, steps=steps, own_cause=Cause.NEVER_REACHED, own_remedy=remedy)

    def _dropped(self) -> Iterator[Omission]:
        for action, error, function, file, line in self._table.notes(Fact.DROPPED):
            detail = f"the adapter has dropped it in {action}, which the spec allows"
            place = SourceLine(from_here(file), int(line), function)
            doubt = OmissionKind.STORED_EXCEPTION.of(f"{error} in {function}", detail, place)
            remedy = (
                "let the adapter pass it on; if it is the code's answer, write "
                f"`except {error}: return ...` with the spec's result"
            )
            yield replace(doubt, own_remedy=remedy)

    def _misspelt(self) -> Iterator[Omission]:
        for name in self._record.declared:
            if name not in self._kinds and not self._record.code.is_in_spec(name):
                hint = suggestion(name, self._kinds)
                yield OmissionKind.UNUSED_ASSUMPTION.of(f"`{name}` in `plays`", hint)
        for name in ("play", "played", "plays_actions"):
            if isinstance(getattr(self._record.adapter, name, None), tuple | list | set | dict):
                yield OmissionKind.UNUSED_ASSUMPTION.of(f"`{name}`", "the attribute is `plays`")


def _guessed(text: str, remedy: str) -> Omission:
    return replace(OmissionKind.OUT_OF_SCOPE.of(text, cause=Cause.GUESSED), own_remedy=remedy)
