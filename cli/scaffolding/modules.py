"""Plans the manifest and the skeleton of an adapter for a TLA+ module that exists."""

from __future__ import annotations

import json
import keyword
import os
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from string import Template

from quorate.api.catalog.loading import PROJECT
from quorate.api.catalog.modules import find_module, module_model
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import Kind
from quorate.language.ir.nodes import Action
from quorate.language.roles.table import Role
from quorate.language.roles.words import KIND_BY_WORD
from quorate.language.spellings.table import is_name_of_none
from quorate.language.tlaplus.formulas.guards import is_ending
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.language.values.labels import Trap
from quorate.support.errors import UsageError
from quorate.traces.participants.nodes import names_in_use
from quorate.traces.plain_values import plain

from .project import (
    IGNORING_NOTE,
    TEMPLATE,
    ProjectScaffold,
    ScaffoldFile,
    configure,
    ignore_results,
)

_LONGEST_EXAMPLE = 60  # characters of an initial value in a comment
_TAKEN_NAMES = "self", "label", "before", "after", "plain", "dict", "_"


def plan_for_module(path: Path) -> ProjectScaffold:
    """Decide what to write beside a module. Raises UsageError, SpecErrors."""
    if (known := find_module(path, "").manifest) is not None:
        raise UsageError(f"nothing was written: {path} already has the manifest {known.path}")
    plan = ProjectScaffold(path.parent)
    instances = _instances(path, plan)
    adapter = "_".join([*_words(path.stem), "adapter"])
    if not adapter.isidentifier():
        adapter = f"spec_{adapter}"
    manifest = f"{path.stem}.manifest.toml"
    plan.files += [
        ScaffoldFile(manifest, _manifest(path, instances, adapter), "what TLA+ cannot say"),
        ScaffoldFile(f"{adapter}.py", _adapter(path, instances), "calls your code for each step"),
    ]
    if taken := [file.name for file in plan.files if os.path.lexists(plan.folder / file.name)]:
        raise UsageError(f"nothing was written: {plan.folder} already has {', '.join(taken)}")
    folder = plan.folder.resolve()
    root = next((x for x in (folder, *folder.parents) if os.path.lexists(x / PROJECT)), folder)
    if root == folder:
        configure(plan, manifest)
        ignore_results(plan)
    else:
        configure(plan, (folder / manifest).relative_to(root).as_posix(), above=root)
        plan.notes.append(IGNORING_NOTE)
    return plan


def _instances(path: Path, plan: ProjectScaffold) -> dict[Path, ModuleInstance]:
    """The module under each configuration that fits it and is not named after another module."""
    own = path.with_suffix(".cfg")
    others = (cfg for cfg in path.parent.glob("*.cfg") if not cfg.with_suffix(".tla").exists())
    found = {}
    errors = []
    for cfg in [*filter(Path.exists, [own]), *sorted(others)]:
        try:
            found[cfg] = module_model(path, cfg.name, None).runnable({}, ())
        except SpecErrors as error:
            if cfg == own:
                raise
            errors.append(error)
            plan.notes.append(f"{cfg.name} is left out: {error.diagnostics[0].message}")
    if errors and not found:
        raise errors[0]
    if not found:
        raise UsageError(f"nothing was written: {path} needs a configuration, such as {own.name}")
    if not _actions(found):
        raise UsageError(f"nothing was written: no configuration of {path} names a behaviour")
    return found


def _words(name: str) -> list[str]:
    return [word.lower() for word in re.findall(r"[A-Z0-9]+(?![a-z])|[A-Z]?[a-z0-9]+", name)]


def _actions(instances: Mapping[Path, ModuleInstance]) -> list[Action]:
    every = (action for instance in instances.values() for action in instance.ir.actions)
    return list({action.name: action for action in every}.values())


def _quoted(value: object) -> str:
    return json.dumps(value, ensure_ascii=False)


def _filled(template: str, **parts: str) -> str:
    return Template((TEMPLATE / template).read_text(encoding="utf-8")).substitute(parts)


def _manifest(path: Path, instances: Mapping[Path, ModuleInstance], adapter: str) -> str:
    every = [instance.parameters for instance in instances.values()]
    sizes = [name for name in every[0] if all(type(given.get(name)) is int for given in every)]
    actions = _actions(instances)
    kinds = (f'# {action.name} = "{_guessed_kind(action).value}"' for action in actions)
    roles = (
        role.line(name for instance in instances.values() for name in _playing(role, instance))
        for role in Role
    )
    return _filled(
        "module_manifest.toml.in",
        name=_quoted("-".join([*_words(path.stem), "tla"])),
        spec=_quoted(path.name),
        title=_quoted(path.stem),
        sizes=_quoted(sizes),
        kinds="\n".join(kinds),
        roles="\n".join(f"# {line}" for line in roles),
        action=next((action for action in actions if action.parameters), actions[0]).name,
        instances="\n\n".join(_entries(instances)),
        adapter=adapter,
    )


def _playing(role: Role, instance: ModuleInstance) -> list[str]:
    """The names that are derived or guessed to play a role."""
    match role:
        case Role.NETWORK:
            among = instance.candidates(role)
        case Role.BOUNDS:
            among = [name for name, value in instance.parameters.items() if type(value) is int]
        case Role.TYPE_INVARIANTS:
            among = [claim.name for claim in instance.ir.properties]
        case _:
            # A module's words include those of its claims, such as `NoDebt`.
            others = {claim.name for claim in instance.ir.properties}
            others.update(action.name for action in instance.ir.actions)
            among = [name for name in names_in_use(instance, role) if name not in others]
    guesses = instance.roles.names(role, among)
    if role is Role.NO_VALUE:  # A comment decides nothing, so weaker hints count too.
        guesses = [name for name in among if name in guesses or is_name_of_none(name)]
    return [*instance.roles.derived.get(role, ()), *guesses]


def _guessed_kind(action: Action) -> Kind:
    return next(filter(None, map(KIND_BY_WORD.get, _words(action.name))), Kind.INTERNAL)


def _entries(instances: Mapping[Path, ModuleInstance]) -> Iterator[str]:
    names: list[str] = []
    for cfg in instances:
        name = "-".join(_words(cfg.stem)) or "instance"
        names.append(f"{name}-{len(names) + 1}" if name in names else name)
        yield f"[[instances]]\nname = {_quoted(names[-1])}\ncfg = {_quoted(cfg.name)}"


def _adapter(path: Path, instances: Mapping[Path, ModuleInstance]) -> str:
    first = next(iter(instances.values()))
    specification = first.specification
    endings = {action.name for action in specification.actions if is_ending(action, specification)}
    cases = (_case(action, has_code=action.name not in endings) for action in _actions(instances))
    return _filled(
        "module_adapter.py.in",
        module=path.name,
        cases="\n".join(cases),
        variables="\n".join(_variables(first)),
    )


def _case(action: Action, *, has_code: bool) -> str:
    names = [parameter.name for parameter in action.parameters]
    pattern = ", ".join(f"{_quoted(name)}: {_local(name)}" for name in names)
    if has_code:
        body = f'raise NotImplementedError("call your code for {action.name} here")'
    else:
        body = "pass  # PlusCal adds this step after the end, and it changes nothing."
    return f"            case {_quoted(action.name)}, {{{pattern}}}:\n                {body}"


def _local(parameter: str) -> str:
    """A name that Python allows, and that hides nothing. PlusCal calls each process `self`."""
    is_free = not keyword.iskeyword(parameter) and parameter not in _TAKEN_NAMES
    return parameter if is_free and parameter.isidentifier() else f"the_{parameter}"


def _variables(instance: ModuleInstance) -> Iterator[str]:
    state = next(iter(instance.evaluator().initial_states()), None)
    for at, variable in enumerate(instance.ir.variables):
        line = f"            {_quoted(variable.name)}: IGNORE,"
        if state is not None and not isinstance(state, Trap):
            example = repr(plain(state[at]))
            if len(example) > _LONGEST_EXAMPLE:
                example = f"{example[:_LONGEST_EXAMPLE]}..."
            line += f"  # at first {example}"
        yield line
