"""Reads a module with its configuration."""

from __future__ import annotations

import linecache
import os
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import NamedTuple

from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code, SpecErrors
from ..core.order import ValueOrder
from ..core.specification import ConfiguredModule
from ..core.terms import Definition, Term
from ..core.values import Value
from ..syntax.algorithms import ALGORITHM, DEFAULT, misspelt_heading
from ..syntax.configuration import Assignment, Configuration, parse_assignment, parse_configuration
from ..syntax.errors import deep_stack, error
from ..syntax.parsing import parse_expression
from .configuring import apply_assignments, meaning_in, named_definition
from .finding import ModuleFinder, text_of
from .interning import interned_names
from .levels import require_levels
from .recursion import mark_recursive
from .resolving import Resolution


class Amendments(NamedTuple):
    """The part of a run that no file says.

    The `preferred` folders come before the module's own. `search` has fields of `TLCGet("config")`,
    and `formulas` may add to those that the configuration names. `texts` are read in place of
    their files.
    """

    preferred: tuple[Path, ...] = ()
    search: Mapping[str, Value] = {}
    formulas: Callable[[ConfiguredModule], ConfiguredModule] = lambda module: module
    texts: Mapping[Path, str] = {}


_NO_AMENDMENTS = Amendments()


def read_module(
    path: str | Path,
    cfg: str | Path | None = None,
    overrides: Mapping[str, str] | None = None,
    search_path: Iterable[str | Path] = (),
    seed: int = 0,
    amendments: Amendments = _NO_AMENDMENTS,
) -> ConfiguredModule:
    """Read a module and those that it uses, and apply a configuration. Raises SpecErrors.

    The default `cfg` is beside the module, with its name. Each of the `overrides` is a value as a
    configuration writes it, or `<- Definition`. Random operators follow the `seed`.
    """
    finding = partial(
        ModuleFinder, Path(path), tuple(search_path), amendments.preferred, texts=amendments.texts
    )
    cfg_path = Path(path).with_suffix(".cfg") if cfg is None else Path(cfg)
    # An algorithm without a translation is only a comment if the spec is whole without it.
    finder = finding(translates=False)
    with deep_stack():
        try:
            module = _read(finder, cfg_path, overrides or {}, seed, amendments)
            if module.variables or not finder.root.translation.is_missing:
                return module
        except SpecErrors as errors:
            if not any(source.translation.is_missing for source in finder.sources.values()):
                raise _with_likely_cause(errors, finder) from None
        return _read(finding(), cfg_path, overrides or {}, seed, amendments)


def _with_likely_cause(errors: SpecErrors, finder: ModuleFinder) -> SpecErrors:
    """Explain an unknown name by an algorithm that is not recognised, or by a stale translation."""
    first = errors.diagnostics[0]
    if first.code is not Code.NAME:
        return errors
    for source in finder.sources.values():
        if advice := misspelt_heading(source.text):
            return SpecErrors([replace(first, advice=f"in {source.path.name}, {advice}")])
    stale = [source.translation.staleness for source in finder.sources.values()]
    return SpecErrors([*errors.diagnostics, *filter(None, stale)]) if any(stale) else errors


def _read(
    finder: ModuleFinder,
    cfg: Path,
    overrides: Mapping[str, str],
    seed: int,
    amendments: Amendments,
) -> ConfiguredModule:
    if not os.path.exists(cfg):
        Resolution(finder)  # The mistakes of the module come first.
        raise _no_configuration(cfg)
    if cfg.suffix == ".launch":
        finder.extend_root(cfg)
    configuration = parse_configuration(amendments.texts.get(cfg) or text_of(cfg), str(cfg))
    settings = [_setting(name, text) for name, text in overrides.items()]
    assignments = configuration.assignments = _overridden(configuration.assignments, settings)
    targets = dict.fromkeys(entry.name.rpartition("!")[2] for entry in assignments)
    resolution = Resolution(finder, targets)
    resolution.tlc_uses.configure(seed, configuration.check_deadlock, amendments.search)
    if DEFAULT in resolution.constants and DEFAULT not in targets and _has_algorithm(finder):
        assignments.append(_setting(DEFAULT, DEFAULT))
    require_levels(defined.definition for defined in resolution.defined)
    for setting in settings:
        _require_known(resolution, setting)
    apply_assignments(resolution, assignments)
    mark_recursive(resolution.cycle_candidates)
    module = replace(_configured(resolution, configuration, cfg), seed=seed)
    module = resolution.tlc_uses.with_level(amendments.formulas(module))
    resolution.tlc_uses.add_salts((defined.definition for defined in resolution.defined), module)
    return module


def _has_algorithm(finder: ModuleFinder) -> bool:
    return any(ALGORITHM.search(source.text) for source in finder.sources.values())


def _no_configuration(path: Path) -> SpecErrors:
    advice = "write it, with lines such as `SPECIFICATION Spec`, `CONSTANT N = 3`, `INVARIANT Safe`"
    folder = path.parent
    if others := sorted([*folder.glob("*.cfg"), *folder.glob("*.toolbox/*.launch")]):
        choices = [
            f"{x.stem}.tla" if x.with_suffix(".tla").exists() else f"--cfg {x.relative_to(folder)}"
            for x in others[:6]
        ]
        advice += f"; or check a model of that folder: {', '.join(choices)}"
    return error(Code.SOURCE, f"there is no configuration {path}", None, advice)


def _setting(name: str, text: str) -> Assignment:
    entry = f"{name} {text}" if text.lstrip().startswith("<-") else f"{name} = {text}"
    file = f"<value of {name}>"
    # A diagnostic finds the line for its caret there.
    linecache.cache[file] = len(entry), None, entry.splitlines(keepends=True), file
    return parse_assignment(entry, file)


def _overridden(written: list[Assignment], settings: list[Assignment]) -> list[Assignment]:
    """The entries with each setting in the place of the one that it overrides."""
    by_name = {setting.name: setting for setting in settings}
    kept = [entry if entry.module else by_name.get(entry.name, entry) for entry in written]
    return kept + [setting for setting in settings if setting not in kept]


def _require_known(resolution: Resolution, setting: Assignment) -> None:
    if setting.module is None and meaning_in(resolution.root.scope, setting.name) is None:
        constants = resolution.constants
        message = f"{resolution.root.source.name} has no constant `{setting.name}`"
        listed = f"its constants are {', '.join(constants)}" if constants else ""
        raise error(Code.NAME, message, None, suggestion(setting.name, constants) or listed)


def _configured(
    resolution: Resolution, configuration: Configuration, cfg: Path
) -> ConfiguredModule:
    def several(keyword: str) -> tuple[Definition, ...]:
        definitions = []
        for head in configuration.names.get(keyword, ()):
            definition = named_definition(resolution, head)
            if definition.parameters:
                message = f"`{head.name}` takes arguments, so {keyword} cannot name it"
                raise error(Code.CALL, message, head.span, "define a formula that supplies them")
            definitions.append(definition)
        return tuple(dict.fromkeys(definitions))

    def single(keyword: str) -> Definition | None:
        return next(iter(several(keyword)), None)

    root = resolution.root
    sources = [source for source in resolution.finder.sources.values() if not source.is_library]
    paths = [source.path for source in sources]
    warnings = [warning for source in sources for warning in source.warnings]
    return ConfiguredModule(
        name=resolution.finder.root.name,
        files=tuple(dict.fromkeys([*paths, cfg])),
        order=ValueOrder(interned_names(resolution.finder, configuration.assignments)),
        variables=tuple(resolution.variables),
        constants=resolution.constants,
        definitions=resolution.definitions,
        assumptions=tuple(root.assumptions),
        term_of=partial(_term_of, resolution),
        own_variables=resolution.own_variables,
        warnings=tuple(dict.fromkeys(warnings + resolution.warnings)),
        specification=single("SPECIFICATION"),
        init=single("INIT"),
        next=single("NEXT"),
        invariants=several("INVARIANT"),
        properties=several("PROPERTY"),
        constraints=several("CONSTRAINT"),
        action_constraints=several("ACTION_CONSTRAINT"),
        symmetry=single("SYMMETRY"),
        view=single("VIEW"),
        alias=single("ALIAS"),
        postconditions=several("POSTCONDITION"),
        check_deadlock=configuration.check_deadlock is not False,
        possible=several("_POSSIBLE"),
        periodic=single("_PERIODIC"),
        overridden=tuple(entry.name for entry in configuration.assignments),
        replacements=tuple(
            (entry.name, entry.replacement.name)
            for entry in configuration.assignments
            if entry.replacement
        ),
        folder=resolution.finder.root.path.parent,
        unnamed_fairness=tuple(it.name for it in sources if it.translation.has_unnamed_fairness),
        ignored_algorithms=tuple(it.name for it in sources if it.translation.is_ignored),
        algorithm_files=tuple(
            it.path for it in sources if ALGORITHM.search(it.text) and not it.translation.is_ignored
        ),
    )


def _term_of(resolution: Resolution, text: str) -> Term:
    resolution.cycle_candidates.clear()
    with deep_stack(), resolution.root.scoped():
        term = resolution.root.term(parse_expression(text))
    mark_recursive(resolution.cycle_candidates)
    return term
