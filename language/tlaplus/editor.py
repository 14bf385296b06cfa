"""The `SourceEditor` of a module. A mutant is read from the changed text, as any module is."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from quorate.support.files import from_here

from ..inspection import ChangedParts, SourceChange, SourceMutation
from ..instance import Instance
from .compiled.digests import meaning_key
from .constants import Setting
from .core.specification import Specification
from .inspection.edits import mistakes_of
from .inspection.roles import Roles
from .inspection.written import WrittenFile, written_file
from .instance import ModuleInstance
from .modules.finding import ModuleFinder, definitions_of
from .pluscal.reading import renewing_command
from .pluscal.writing import translated_file
from .syntax import tree
from .syntax.errors import deep_stack


class _Digests(NamedTuple):
    """Digests of the parts of a specification. Those of actions and claims are by name."""

    start: str
    actions: dict[str, str]
    claims: dict[str, str]
    bounds: str
    fairness: str

    @classmethod
    def of(cls, spec: Specification) -> _Digests:
        bounds = spec.constraint, spec.action_constraint, spec.view, spec.assumed, spec.unchecked
        of_search = {it.source: meaning_key(it.of_search) for it in spec.unchecked if it.of_search}
        return cls(
            start=meaning_key(spec.init),
            actions={action.name: meaning_key(action.body) for action in spec.actions},
            claims=of_search | {claim.name: meaning_key(claim) for claim in spec.claims},
            bounds=meaning_key((*bounds, repr(spec.symmetry))),
            fairness=meaning_key(spec.fairness),
        )


class ModuleEditor:
    """See `SourceEditor`. An algorithm is changed in place of its translation."""

    def __init__(self, instance: ModuleInstance, parameters: Mapping[str, Setting]) -> None:
        self._written = instance
        self._parameters = parameters
        paths = instance.specification.module.files
        root = instance.source.path
        others = [path for path in paths if path.suffix == ".tla" and path != root]
        self._copies = list(filter(_is_library_copy, others))
        own = (path for path in others if path not in self._copies)
        self._files = {str(path): written_file(str(path)) for path in (root, *own)}
        self._texts = {
            Path(name): _checked_text(file, file.lines) for name, file in self._files.items()
        }

    @cached_property
    def original(self) -> ModuleInstance:
        """See `SourceEditor`. Its algorithms are translated as those of the mutants are."""
        if any(map(_has_translation, self._files.values())):
            return self._read(self._texts)
        return self._written

    def _read(self, texts: Mapping[Path, str]) -> ModuleInstance:
        return replace(self._written.source, texts=texts).instance(self._parameters)

    @deep_stack()
    def mutations(self) -> list[SourceMutation]:
        """See `SourceEditor`."""
        roles = Roles(self._written.specification)
        return [found for file in self._files.values() for found in _mutations_in(file, roles)]

    def library_copies(self) -> list[str]:
        """See `SourceEditor`."""
        return [from_here(str(path)) for path in self._copies]

    def mutant(self, change: SourceChange) -> Instance:
        """See `SourceEditor`."""
        if change.file not in self._files:
            return self.original
        file = self._files[change.file]
        text = _checked_text(file, change.applied_to(file.lines))
        return self._read({**self._texts, Path(change.file): text})

    def claim_names(self, mutant: Instance, names: Collection[str]) -> list[str]:
        """See `SourceEditor`."""
        assert isinstance(mutant, ModuleInstance)
        old = _sources(self.original.specification)
        new = _sources(mutant.specification)
        if old == new:
            return list(names)
        wanted = {old[name] for name in names}
        return [name for name, source in new.items() if source in wanted]

    def with_original_claims(self, mutant: Instance) -> Instance:
        """See `SourceEditor`."""
        assert isinstance(mutant, ModuleInstance)
        old = self.original.specification
        restored = replace(mutant.specification, claims=old.claims, unchecked=old.unchecked)
        return mutant.with_specification(restored)

    @cached_property
    def _digests(self) -> _Digests:
        return _Digests.of(self.original.specification)

    def changed_parts(self, mutant: Instance) -> ChangedParts:
        """See `SourceEditor`."""
        assert isinstance(mutant, ModuleInstance)
        spec = mutant.specification
        old = self._digests
        new = _Digests.of(spec)
        has_other_order = _has_other_order(self.original.specification, spec)
        awaits = any(claim.kind.of_runs for claim in spec.claims)
        return ChangedParts(
            start=has_other_order or old.start != new.start,
            actions=_differing(old.actions, {} if has_other_order else new.actions, new.actions),
            claims=_differing(old.claims, new.claims, new.claims),
            others=(
                has_other_order
                or old.bounds != new.bounds
                or (awaits and old.fairness != new.fairness)
                or spec.evaluator_need is not None  # It counts evaluations, for example.
            ),
        )


def _is_library_copy(path: Path) -> bool:
    """True if our library has a module of that name, with most of the file's definitions."""
    ours = ModuleFinder.in_library(path.stem)
    if ours is None:
        return False
    units = written_file(str(path)).units
    names = {unit.head.name for unit in units if isinstance(unit, tree.Definition)}
    return 2 * len(names.intersection(definitions_of(ours.module))) > len(names)


def _sources(spec: Specification) -> dict[str, str]:
    """For each claim, the name that the configuration has for it."""
    unchecked = {formula.source: formula.source for formula in spec.unchecked}
    return unchecked | {claim.name: claim.source for claim in spec.claims}


def _differing(
    old: Mapping[str, str], new: Mapping[str, str], names: Iterable[str]
) -> tuple[str, ...]:
    return tuple(name for name in dict.fromkeys([*old, *names]) if old.get(name) != new.get(name))


def _has_other_order(old: Specification, new: Specification) -> bool:
    """True if `CHOOSE` may give other values: strings are in the order of their first uses."""
    names = new.module.order.names
    kept = set(names)
    return tuple(name for name in old.module.order.names if name in kept) != names


def _has_translation(file: WrittenFile) -> bool:
    return file.algorithm is not None and not file.translation.is_missing


def _checked_text(file: WrittenFile, lines: Iterable[str]) -> str:
    """The text of a file with other lines, and with a new translation if it has one."""
    text = "\n".join(lines)
    if not _has_translation(file):
        return text
    return translated_file(text.encode(), file.file, file.translation.options).data.decode()


def _mutations_in(file: WrittenFile, roles: Roles) -> Iterator[SourceMutation]:
    mistakes = sorted(
        mistakes_of(file, roles), key=lambda it: (it.span.line, it.span.column, it.kind)
    )
    seen = set()
    for kind, span, replacements in mistakes:
        change = file.change(replacements, _renewal(file, span.line))
        if change not in seen and change.old != change.new:
            seen.add(change)
            yield SourceMutation(kind, file.site(span), change)


def _renewal(file: WrittenFile, line: int) -> str:
    """The command that must follow a change of a line, if there is one."""
    algorithm = file.algorithm
    if not (algorithm and _has_translation(file)):
        return ""
    if not algorithm.heading.line <= line <= algorithm.ending.line:
        return ""
    return renewing_command(file.file, file.translation.options)
