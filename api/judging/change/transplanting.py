"""Gives today's spec a claim, the constraints or the checks in steps of an earlier revision.

The helpers and constants that have changed come along under their symbols, so that today's steps
keep today's. Classes get further members on the way: call this only in a process of its own.
"""

from __future__ import annotations

import itertools
import pkgutil
import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from textwrap import indent
from types import FunctionType, ModuleType
from typing import Any

from quorate.language.base.kinds import Kind
from quorate.language.declare.declarations import MethodRole, constraint, mark_of, marker
from quorate.language.process.declaration import ProcessMethod
from quorate.support.errors import UsageError

from ...catalog.model import Model
from ...catalog.registry import with_members
from .definitions import SYMBOL, DefinitionKind, symbols_in
from .outline import DesignOutline
from .reading import DefinitionReader
from .restoring import TODAY, edited_functions
from .step_checks import CheckChange

_numbers = itertools.count()


class Transplanter:
    """Compiles parts of an `old` outline in `folder`. Its methods raise UsageError."""

    def __init__(self, old: DesignOutline, today: DefinitionReader, folder: Path) -> None:
        self._old = old
        self._today = today
        self._folder = folder

    def with_claim(self, model: Model, name: str) -> Model:
        """The model in which a name means the old claim, under the old fairness."""
        claim = self._old.claims[name]
        mark = claim.mark
        self._require_usable(claim.symbol)
        options = {key: getattr(mark, key) for key in ("when", "once", "abstract")}
        scope, members = self._compiled(claim.function, list(filter(None, options.values())))
        mark = replace(mark, **{key: scope[symbol] for key, symbol in options.items() if symbol})
        if mark.assuming is not None:
            fairness = {f"earlier_{key}": self._fairness(str(key)) for key in mark.assuming}
            members |= fairness
            mark = replace(mark, assuming=tuple(fairness))
        function = marker(mark)(scope[claim.function])
        if mark.role == "refinement":
            return with_members(model, members | {name: function})
        return replace(with_members(model, members), outside={name: function})

    def with_constraints(self, model: Model, present: Sequence[str]) -> Model:
        """The model with the old constraints in place of the `present` ones."""
        for used in self._today.definitions.values():
            if used.kind is DefinitionKind.ATTRIBUTE and used.name in present:
                raise UsageError(f"the constraint {used.name} also serves as a helper")
        members: dict[str, Any] = dict.fromkeys(present, _lifted)
        for symbol in self._old.constraints.values():
            self._require_usable(symbol)
            scope, helpers = self._compiled(symbol, [])
            members |= {**helpers, symbol: constraint(scope[symbol])}
        return with_members(model, members)

    def with_checks(self, model: Model, changes: Sequence[CheckChange]) -> Model:
        """The model in whose steps some changes of assertions and bounds are undone."""
        members: dict[str, Any] = {}
        for symbol, code in edited_functions(changes).items():
            name, member = self._member(symbol)
            old = [used for used in symbols_in(code) if used in self._old.definitions]
            for used in old:
                self._require_usable(used)
            function, helpers = self._edited(symbol, code, old)
            if isinstance(member, ProcessMethod):
                function = ProcessMethod(function, member.kind, member.on_crash)
            elif mark := mark_of(member):
                function = marker(mark)(function)
            members |= {**helpers, name: function}
        return with_members(model, members)

    def _member(self, symbol: str) -> tuple[str, object]:
        """The name and the value of the spec's member that is one of today's functions."""
        for name, member in self._today.members.items():
            function = member.function if isinstance(member, ProcessMethod) else member
            if function is self._today.values[symbol]:
                return name, member
        raise UsageError(f"{self._today.definitions[symbol].name} is no plain method of the spec")

    def _edited(self, symbol: str, code: str, old: Sequence[str]) -> tuple[Any, dict[str, Any]]:
        """The function for code with symbols of both revisions, and the members that it needs."""
        table = self._today.definitions
        name = self._member(symbol)[0]
        code = code.replace(TODAY + symbol, name, 1)
        values = {}
        for used in symbols_in(table[symbol].code):
            if table[used].kind is DefinitionKind.ATTRIBUTE:
                code = code.replace(TODAY + used, table[used].name)
            else:
                values[TODAY + used] = self._today.values[used]
        # In a class, the name of the function cannot hide a builtin.
        scope, members = self._compiled("", old, f"class Edited:\n{indent(code, '    ')}\n", values)
        return vars(scope["Edited"])[name], members

    def _fairness(self, name: str) -> object:
        declared = self._old.fairness[name]
        named: tuple[Any, ...] = declared.steps
        steps = (
            marker(MethodRole("action", step)) if isinstance(step, Kind) else step for step in named
        )
        return replace(declared, steps=tuple(steps))

    def _require_usable(self, root: str) -> None:
        table = self._old.definitions
        if gone := table.reads(root) - {*self._today.state, *self._today.members}:
            raise UsageError(f"it reads {', '.join(sorted(gone))}, which the design no longer has")
        if changed := table.implicit_changes(root, self._today.definitions):
            raise UsageError(f"it depends on the old {', '.join(changed)}")

    def _compiled(
        self,
        root: str,
        others: Sequence[str],
        code: str = "",
        values: Mapping[str, object] | None = None,
    ) -> tuple[dict[str, Any], dict[str, Any]]:
        """The values of a new function and of other symbols, and the members for the spec.

        Further `code` runs after the definitions, and may also use the `values`.
        """
        table = self._old.definitions
        module = ModuleType(f"_quorate_earlier_{next(_numbers)}")
        scope = vars(module)
        scope.update(values or {})
        kept: dict[str, str] = {}
        rebuilt = set()
        needed = [root, *others] if root else list(others)
        for symbol in needed:
            definition = table[symbol]
            same = self._today.definitions.by_digest.get(table.digest(symbol), "")
            if definition.kind is DefinitionKind.ATTRIBUTE and same:
                kept[symbol] = self._today.definitions[same].name
            elif definition.kind is DefinitionKind.ATTRIBUTE and self._is_variable_now(
                definition.name
            ):
                kept[symbol] = definition.name
            elif definition.kind is DefinitionKind.CLASS:
                scope[symbol] = self._class(definition.code)
            elif definition.kind is DefinitionKind.LIBRARY:
                scope[symbol] = pkgutil.resolve_name(definition.code)
            elif same in self._today.values and symbol != root:
                scope[symbol] = self._today.values[same]
            elif definition.kind is DefinitionKind.OPAQUE:
                raise UsageError(f"the old {definition.name} cannot be made again")
            else:
                rebuilt.add(symbol)
                needed += [used for used in symbols_in(definition.code) if used not in needed]
        self._execute(module, [symbol for symbol in table if symbol in rebuilt], kept, code)
        members = {}
        for symbol in sorted(rebuilt):
            for owner, value in (
                scope.pop(symbol) if table[symbol].kind is DefinitionKind.ATTRIBUTE else ()
            ):
                if owner is None:
                    members[symbol] = _unmarked(value)
                else:
                    setattr(owner, symbol, _unmarked(value))
        return scope, members

    def _is_variable_now(self, name: str) -> bool:
        """True for an attribute that no step has changed before, and that one changes today."""
        return name in self._old.constants and name in self._today.variables

    def _class(self, path: str) -> type:
        """Today's class for an old one, which may have moved to another module."""
        name = path.partition(":")[2]
        values = (*self._today.values.values(), *self._today.spec.__mro__)
        found = {cls for cls in values if isinstance(cls, type) and cls.__qualname__ == name}
        try:
            return found.pop() if len(found) == 1 else pkgutil.resolve_name(path)
        except (ImportError, AttributeError, ValueError):
            raise UsageError(f"it uses the class {name}, which the design no longer has") from None

    def _execute(
        self, module: ModuleType, symbols: list[str], kept: Mapping[str, str], further: str
    ) -> None:
        """Run definitions from a file, in which the compiler can read them."""
        table = self._old.definitions
        lines = []
        for symbol in sorted(symbols, key=lambda key: table[key].kind is DefinitionKind.ATTRIBUTE):
            code = SYMBOL.sub(lambda found: kept.get(found[0], found[0]), table[symbol].code)
            is_statement = table[symbol].kind is DefinitionKind.FUNCTION
            lines.append(f"{code}\n" if is_statement else f"{symbol} = {code}\n")
        lines.append(SYMBOL.sub(lambda found: kept.get(found[0], found[0]), further))
        file = self._folder / f"{module.__name__}.py"
        file.write_text("".join(lines), encoding="utf-8")
        module.__file__ = str(file)
        sys.modules[module.__name__] = module
        try:
            exec(compile("".join(lines), file, "exec", dont_inherit=True), vars(module))
        except Exception as error:  # noqa: BLE001 - old constants meet new classes
            raise UsageError(f"{type(error).__name__}: {error}") from None


@constraint
def _lifted(self: object) -> bool:
    return True


def _unmarked(member: Any) -> Any:
    """A member as a helper, even if it is a claim or a constraint."""
    if not mark_of(member):
        return member
    return FunctionType(
        member.__code__, member.__globals__, None, member.__defaults__, member.__closure__
    )
