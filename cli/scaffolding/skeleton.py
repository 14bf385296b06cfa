"""Writes the skeleton of a `System` for a spec in either language."""

from __future__ import annotations

import keyword
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import is_dataclass
from pathlib import Path
from types import UnionType
from typing import get_args

from quorate.harness.system import System
from quorate.harness.system.plan import INTERCEPT
from quorate.harness.system.values import values_of
from quorate.language.base.kinds import Kind, with_a_crash
from quorate.language.instance import Instance
from quorate.language.ir.nodes import Action
from quorate.language.observable import observable
from quorate.language.roles.library import library_networks
from quorate.language.roles.table import Role
from quorate.language.roles.words import KIND_BY_WORD, words_in
from quorate.language.spellings.table import folded
from quorate.language.values.labels import Trap
from quorate.support.annotations import annotations_of

from .project import filled, quoted

_LONGEST_EXAMPLE = 60  # characters of an initial value in a comment
_TAKEN_NAMES = {"self", INTERCEPT, *vars(System), *annotations_of(System), *keyword.kwlist}
_OF_CRASHES = {"up", "crashes"}
_ONLY_HOST = "service"


def guessed_kinds(actions: Iterable[Action]) -> dict[str, Kind]:
    """The kinds that the names of a spec's actions suggest."""
    kinds = {}
    for action in actions:
        suggested = filter(None, map(KIND_BY_WORD.get, words_in(action.name)))
        kinds[action.name] = next(suggested, Kind.INTERNAL)
    return with_a_crash(kinds)


class AdapterSkeleton:
    """The adapter for all actions of some instances. The `endings` among them need no code."""

    def __init__(self, instances: Sequence[Instance], endings: Collection[str] = ()) -> None:
        self._instances = instances
        self._first = first = instances[0]
        self._endings = endings
        self._values = values_of(first.reference())
        self._actions = {action.name: action for x in instances for action in x.ir.actions}
        self._guessed_kinds = guessed_kinds(self._actions.values())
        self._variables = [variable.name for variable in first.ir.variables]
        self._networks = [x for x in library_networks(first.spec) if x in self._variables]
        self._semantics = {action.name: observable(x) for x in instances for action in x.ir.actions}
        parameters = self._values.parameters
        sets = observable(first).node_sets
        self._sets = {x: parameters[x] for x in sets if isinstance(parameters.get(x), list)}
        self._imported: set[str] = set()

    def text(self, path: Path) -> str:
        """The source of the adapter for the spec in a file."""
        hosts = self._hosts()
        served = {action.name for actions in hosts.values() for action in actions}
        members = [
            *self._network_lines(),
            *(self._host(name, actions) for name, actions in hosts.items()),
            *(self._method(x) for x in self._actions.values() if self._needs_method(x, served)),
        ]
        names = "IGNORE, Network, System, host" if self._networks else "IGNORE, System, host"
        imports = [f"from quorate.harness.system import {names}"]
        if self._imported:
            imports.insert(0, f"from {path.stem} import {', '.join(sorted(self._imported))}")
        return filled(
            "adapter.py.in",
            spec=path.name,
            imports="\n\n".join(imports),
            members="\n\n".join(members),
            variables="\n".join(self._projected()),
        )

    def _network_lines(self) -> Iterator[str]:
        for name in self._variables:
            if name in self._networks:
                yield f"    {name} = Network()  # Let your code call `self.{name}.send`."
            elif Role.NETWORK.is_suggested_by(name):
                yield (
                    f"    # If `{name}` holds messages, import Network, and let Quorate keep it:\n"
                    f"    # {name} = Network()"
                )

    def _kind(self, action: Action) -> Kind:
        """A module has no kinds until its manifest declares them."""
        return self._guessed_kinds[action.name] if self._first.spec is None else action.kind

    def _arguments(self, action: Action) -> dict[str, list[object]]:
        found = self._semantics[action.name].argument_values(action.name)
        return {name: list(map(self._values.plain, values)) for name, values in found.items()}

    def _hosts(self) -> dict[str, list[Action]]:
        """The crashes and restarts of each host. One that is no set is named after these steps."""
        hosts: dict[str, list[Action]] = defaultdict(list, {name: [] for name in self._sets})
        for action in self._actions.values():
            is_in_all = all(action.name in [x.name for x in y.ir.actions] for y in self._instances)
            if not is_in_all or self._kind(action) not in (Kind.CRASH, Kind.RESTART):
                continue
            given = [value for values in self._arguments(action).values() for value in values]
            owners = [name for name, nodes in self._sets.items() if any(x in nodes for x in given)]
            words = [word for word in words_in(action.name) if word not in KIND_BY_WORD]
            own = "_".join(words) if len(words) < len(words_in(action.name)) else ""
            if own in self._sets:  # The service keeps these things, and is not one of them.
                own = f"{own}_{_ONLY_HOST}"
            for name in owners or [own if own.isidentifier() else _ONLY_HOST]:
                hosts[name].append(action)
        if not any(hosts.values()):
            hosts[_ONLY_HOST] = []
        return hosts

    def _host(self, name: str, actions: list[Action]) -> str:
        options = [f"each={quoted(name)}"] if name in self._sets else []
        for kind in Kind.CRASH, Kind.RESTART:
            if steps := [quoted(x.name) for x in actions if self._kind(x) is kind]:
                listed = steps[0] if len(steps) == 1 else f"({', '.join(steps)})"
                options.append(f"{kind.value}={listed}")
        method = _identifier(name)
        if folded(method) in map(folded, [*self._actions, *self._networks]):
            method = f"the_{method}"
        decorator = f"@host({', '.join(options)})" if options else "@host"
        return (
            f"    {decorator}\n"
            f"    def {method}({'self, name' if name in self._sets else 'self'}):\n"
            '        """Start your code, and return its object. Delete this if there is none."""\n'
            "        return object()"
        )

    def _needs_method(self, action: Action, served: Collection[str]) -> bool:
        is_of_network = bool(self._networks) and action.kind in (Kind.DROP, Kind.DUPLICATE)
        return not is_of_network and action.name not in served

    def _method(self, action: Action) -> str:
        name = _identifier(action.name)
        if list(map(folded, self._actions)).count(folded(action.name)) > 1:
            name = action.name
        typed = (_identifier(x) + self._annotation(y) for x, y in self._types(action).items())
        body = f'raise NotImplementedError("call your code for {action.name} here")'
        if action.name in self._endings:
            body = '"""PlusCal adds this step after the end, and it changes nothing."""'
        return f"    def {name}({', '.join(['self', *typed])}):\n        {body}"

    def _types(self, action: Action) -> dict[str, set[type]]:
        """The records in each parameter's annotation, or else the types of its values."""
        method = getattr(self._first.spec, action.name, None)
        declared = annotations_of(method) if method else {}
        found = {}
        for name, values in self._arguments(action).items():
            annotation = declared.get(name)
            variants = get_args(annotation) if isinstance(annotation, UnionType) else [annotation]
            are_records = all(isinstance(x, type) and is_dataclass(x) for x in variants)
            found[name] = set(variants) if are_records else set(map(type, values))
        return found

    def _annotation(self, types: set[type]) -> str:
        """An annotation, if the adapter can name all the types."""
        own = {kind for kind in types if kind.__module__ != "builtins"}
        module = getattr(self._first.spec, "__module__", None)
        if not types or any(x.__module__ != module or "." in x.__qualname__ for x in own):
            return ""
        self._imported.update(kind.__name__ for kind in own)
        names = sorted(kind.__name__ for kind in types - {type(None)})
        if type(None) in types:
            names.append("None")
        return f": {' | '.join(names)}"

    def _projected(self) -> Iterator[str]:
        reported = set(self._networks)
        if self._sets and self._values.inherited >= _OF_CRASHES:
            reported |= _OF_CRASHES
        semantics = self._first.evaluator()
        state = next(iter(semantics.initial_states()), None)
        for at, name in enumerate(self._variables):
            if name in reported:
                continue
            line = f"            {quoted(name)}: IGNORE,"
            if state is not None and not isinstance(state, Trap):
                example = repr(self._values.plain(state[at]))
                if len(example) > _LONGEST_EXAMPLE:
                    example = f"{example[:_LONGEST_EXAMPLE]}..."
                line += f"  # at first {example}"
            yield line


def _identifier(name: str) -> str:
    """A name in snake case that `System` matches with the spec's, and that hides nothing."""
    snake = "_".join(words_in(name))
    own = snake if folded(snake) == folded(name) or not name.isidentifier() else name
    return f"{own}_" if own in _TAKEN_NAMES else own
