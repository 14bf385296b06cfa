"""Edits today's steps so that they make the checks of an earlier revision."""

from __future__ import annotations

import ast
import copy
from collections import defaultdict
from collections.abc import Iterable
from difflib import SequenceMatcher

from quorate.support.errors import UsageError

from .definitions import SYMBOL
from .step_checks import (
    CheckChange,
    CheckKind,
    StepCheck,
    StepFunction,
    blocks_of,
    heading,
    loop_variables,
    names_in,
)

TODAY = "today_"
"""The prefix of today's symbols in an edited function, which has old symbols too."""

_OLD_LOCAL = "earlier00_"  # No symbol has this prefix, but `readable` removes it too.
_Block = list[ast.stmt]


def edited_functions(changes: Iterable[CheckChange]) -> dict[str, str]:
    """The code of today's functions with some changes undone, by symbol. Raises UsageError."""
    restored: dict[StepFunction, list[StepCheck]] = defaultdict(list)
    dropped: dict[StepFunction, list[StepCheck]] = defaultdict(list)
    for change in changes:
        for check in (*change.gone, *change.added):
            if any(map(check.function.has_effects, check.parts)):
                raise UsageError(f"`{check.text}` may change the state")
        functions = {function.name: function for function in change.functions}
        for check in change.gone:
            if check.function.name not in functions:
                raise UsageError(f"{check.function.name} is no longer a part of the same steps")
            restored[functions[check.function.name]].append(check)
        for check in change.added:
            dropped[check.function].append(check)
    return {
        function.symbol: _FunctionEditor(function).code(restored[function], dropped[function])
        for function in restored | dropped
    }


class _FunctionEditor:
    """Writes one of today's functions anew."""

    def __init__(self, today: StepFunction) -> None:
        self._today = today
        self._inserted: dict[tuple[int, int], _Block] = defaultdict(list)  # by block and index

    def code(self, restored: list[StepCheck], dropped: list[StepCheck]) -> str:
        if restored:
            old = restored[0].function
            parts = {part for check in restored for part in check.parts}
            self._place(old, parts, old.node, self._today.node)
        (edited,) = ast.parse(SYMBOL.sub(rf"{TODAY}\g<0>", ast.unparse(self._today.node))).body
        self._edit(self._today.node, edited, {check.statement for check in dropped})
        return ast.unparse(edited)

    def _edit(self, original: ast.stmt, edited: ast.stmt, dropped: set[ast.stmt]) -> None:
        for block, copied in zip(blocks_of(original), blocks_of(edited), strict=True):
            made = list(self._inserted[id(block), 0])
            for at, statement in enumerate(block):
                self._edit(statement, copied[at], dropped)
                made.append(ast.Pass() if statement in dropped else copied[at])
                made += self._inserted[id(block), at + 1]
            copied[:] = made

    def _place(
        self, old: StepFunction, parts: set[ast.stmt], earlier: ast.stmt, later: ast.stmt
    ) -> None:
        """Find a place in a statement of today for each of the parts in an old statement."""
        if type(earlier) is not type(later) or len(blocks_of(earlier)) != len(blocks_of(later)):
            raise self._unclear()
        for before, now in zip(blocks_of(earlier), blocks_of(later), strict=True):
            alignment = _BlockAlignment(old, before, self._today, now)
            for at, statement in enumerate(before):
                if statement in parts:
                    if (index := alignment.gap(at)) is None:
                        raise self._unclear()
                    self._inserted[id(now), index].append(self._renamed(old, statement))
                elif not parts.isdisjoint(ast.walk(statement)):
                    if at not in alignment.pairs:
                        raise self._unclear()
                    self._place(old, parts, statement, now[alignment.pairs[at]])

    def _unclear(self) -> UsageError:
        return UsageError(f"its place in the new {self._today.name} is not clear")

    def _renamed(self, old: StepFunction, statement: ast.stmt) -> ast.stmt:
        """A copy whose own locals cannot be mistaken for today's."""
        own = old.private | loop_variables(statement)
        known = {*own, *self._today.shared, *self._today.private}
        if gone := set(names_in(statement)).intersection(old.shared) - known:
            raise UsageError(f"{self._today.name} no longer has {', '.join(sorted(gone))}")
        statement = copy.deepcopy(statement)
        for node in ast.walk(statement):
            if isinstance(node, ast.Name) and node.id in own:
                node.id = _OLD_LOCAL + node.id
        return statement


class _BlockAlignment:
    """Has `pairs` of the indices of the design's statements in an old block and in a new one."""

    def __init__(self, old: StepFunction, before: _Block, new: StepFunction, now: _Block) -> None:
        self._old = [at for at, statement in enumerate(before) if old.is_design(statement)]
        self._new = [at for at, statement in enumerate(now) if new.is_design(statement)]
        self._old_kinds = list(map(old.kind_of, before))
        self._new_kinds = list(map(new.kind_of, now))
        earlier = [heading(before[at]) for at in self._old]
        later = [heading(now[at]) for at in self._new]
        self.pairs: dict[int, int] = {}
        removed: set[str] = set()
        added: set[str] = set()
        for tag, start, end, first, last in SequenceMatcher(None, earlier, later).get_opcodes():
            forms = [type(before[at]) for at in self._old[start:end]]
            is_alike = forms == [type(now[at]) for at in self._new[first:last]]
            if tag == "equal" or (is_alike and len(set(forms)) == len(forms)):
                self.pairs.update(zip(self._old[start:end], self._new[first:last], strict=True))
            if tag != "equal":
                removed.update(earlier[start:end])
                added.update(later[first:last])
        if removed & added:  # The statements have changed their order.
            self.pairs = {}

    def gap(self, at: int) -> int | None:
        """The new index for an old statement; None if it could stand on either side of another."""
        previous = max((index for index in self.pairs if index < at), default=-1)
        following = min((index for index in self.pairs if index > at), default=len(self._old_kinds))
        low = self.pairs.get(previous, -1) + 1
        high = self.pairs.get(following, len(self._new_kinds))
        kind = self._old_kinds[at]
        if not any(low <= index < high for index in self._new):
            is_behind_bound = CheckKind.BOUND in self._old_kinds[previous + 1 : at]
            return high if is_behind_bound else low
        alike = [index for index in range(low, high) if kind and self._new_kinds[index] is kind]
        follows_edit = any(previous < index < at for index in self._old)
        precedes_edit = any(at < index < following for index in self._old)
        if len(alike) == 1:
            return alike[0]
        if follows_edit == precedes_edit:
            return None
        return high if follows_edit else low
