"""Plans the manifest and the skeleton of an adapter for a spec that exists."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from quorate.api.catalog.loading import PROJECT
from quorate.api.catalog.manifest import Manifest
from quorate.api.catalog.model import Parameter
from quorate.api.catalog.modules import find_module, module_model
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import typed_parameters
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import Kind
from quorate.language.ir.nodes import Action
from quorate.language.roles.table import Role
from quorate.language.roles.words import NONE, words_in
from quorate.language.spellings.table import is_name_of_none
from quorate.language.tlaplus.formulas.guards import is_ending
from quorate.language.tlaplus.instance import ModuleInstance
from quorate.support.errors import UsageError
from quorate.traces.participants.nodes import names_in_use
from quorate.traces.trace import Setting

from .project import (
    IGNORING_NOTE,
    ProjectScaffold,
    ScaffoldFile,
    configure,
    filled,
    ignore_results,
    quoted,
)
from .skeleton import AdapterSkeleton, guessed_kinds

_SMALL = 2  # for a number that has no default


def manifest_of(path: Path) -> Manifest | None:
    """The manifest of a TLA+ module or a Python file. Raises UsageError, SpecErrors."""
    return (find_module(path, "") if path.suffix == ".tla" else find(str(path))).manifest


def plan_for_spec(path: Path) -> ProjectScaffold:
    """Decide what to write beside a TLA+ module or a Python file. Raises UsageError, SpecErrors."""
    if (known := manifest_of(path)) is not None:
        raise UsageError(f"nothing was written: {path} already has the manifest {known.path}")
    adapter = "_".join([*words_in(path.stem), "adapter"])
    if not adapter.isidentifier():
        adapter = f"spec_{adapter}"
    code = f'adapter = "{adapter}:Adapter"'
    return plan_manifest(path, code, adapter=adapter, root=_new_root(path))


def _new_root(spec: Path) -> Path | None:
    """The current folder, if a project has to be made: that is where the user's code is found.

    So `init specs/Lock.tla` writes `pyproject.toml` here, unless one stands above the spec. For an
    absolute path, it goes beside the spec. The same holds if the current folder is the user's
    home, which holds many projects and is none itself.
    """
    is_project = not spec.is_absolute() and Path.cwd() != Path.home()
    return Path() if is_project and _project_above(spec) is None else None


def _project_above(spec: Path) -> Path | None:
    folder = spec.parent.resolve()
    return next((x for x in (folder, *folder.parents) if os.path.lexists(x / PROJECT)), None)


def plan_manifest(
    path: Path, code: str, *, adapter: str = "", root: Path | None = None
) -> ProjectScaffold:
    """Plan a manifest with the keys for some `code`, and the project's settings.

    With the name of an `adapter`, its skeleton comes too. Without a project above the spec, the
    settings go into the `root` if that is above it, and else beside it.
    """
    is_module = path.suffix == ".tla"
    folder = path.parent.resolve()
    above = _project_above(path)
    if root is None or not folder.is_relative_to(root.resolve()):
        root = path.parent
    plan = ProjectScaffold(root)
    manifest = folder / f"{path.stem}.manifest.toml"
    name = manifest.relative_to(root.resolve()).as_posix()
    if is_module:
        text, skeleton = _for_module(path, code, plan, has_hosts=bool(adapter))
    else:
        text, skeleton = _for_class(path, code)
    plan.files.append(
        ScaffoldFile(name, text, "what TLA+ cannot say" if is_module else "what to check")
    )
    if adapter:
        about = "calls your code for each step"
        beside = Path(name).with_name(f"{adapter}.py").as_posix()
        plan.files.append(ScaffoldFile(beside, skeleton.text(path), about))
    if taken := [file.name for file in plan.files if os.path.lexists(plan.folder / file.name)]:
        raise UsageError(f"nothing was written: {plan.folder} already has {', '.join(taken)}")
    if above in (None, root.resolve()):
        configure(plan, name)
        ignore_results(plan)
    else:
        configure(plan, manifest.relative_to(above or folder).as_posix(), above)
        plan.notes.append(IGNORING_NOTE)
    return plan


def _for_class(path: Path, code: str) -> tuple[str, AdapterSkeleton]:
    model = find(str(path))
    if not path.stem.isidentifier():
        raise UsageError(f"nothing was written: an adapter cannot import {path.name}; rename it")
    needed = (parameter for parameter in model.parameters.values() if parameter.default is None)
    values = {parameter.name: _small_value(parameter) for parameter in needed}
    # The compiler would drop the actions that only other instances take.
    instance = model.interpreted(typed_parameters(model, values), ())
    if instance.processes:
        raise UsageError(
            f"nothing was written: {path} has a `@process`, so its adapter needs a session; "
            "see `quorate manual reference/system`"
        )
    pairs = ", ".join(f"{name} = {quoted(value)}" for name, value in values.items())
    manifest = filled(
        "class_manifest.toml.in",
        name=quoted("-".join(words_in(path.stem))),
        spec=quoted(f"{path.stem}:{model.spec.__name__}"),
        title=quoted(model.spec.__name__),
        parameters=f" {pairs} " if pairs else "",
        implementation=code,
    )
    return manifest, AdapterSkeleton([instance])


def _small_value(parameter: Parameter) -> Setting:
    if isinstance(parameter.kind, tuple):
        return parameter.kind[0]
    if parameter.kind == "bool":
        return False
    value = _SMALL if parameter.at_most is None else min(_SMALL, parameter.at_most)
    return value if parameter.at_least is None else max(value, parameter.at_least)


def _for_module(
    path: Path, code: str, plan: ProjectScaffold, *, has_hosts: bool
) -> tuple[str, AdapterSkeleton]:
    instances = _instances(path, plan)
    specification = next(iter(instances.values())).specification
    endings = {action.name for action in specification.actions if is_ending(action, specification)}
    if not has_hosts:
        plan.notes += _notes_on_null(next(iter(instances.values())))
    text = _manifest(path, instances, code, () if has_hosts else (Kind.CRASH, Kind.RESTART))
    return text, AdapterSkeleton(list(instances.values()), endings)


def _notes_on_null(instance: ModuleInstance) -> Iterator[str]:
    """Name the values that seem to mean "no value", but for which null needs a declaration."""
    names = _playing(Role.NO_VALUE, instance)
    if undeclared := [name for name in names if not NONE.fullmatch(name)]:
        yield (
            f"if your glue shows null for {' or '.join(undeclared)}, remove the # before "
            "`no_value` in the manifest, and run this command with --renew"
        )


def _instances(path: Path, plan: ProjectScaffold) -> dict[Path, ModuleInstance]:
    """The module under each configuration that fits it and is not named after another module."""
    own = path.with_suffix(".cfg")
    others = (cfg for cfg in path.parent.glob("*.cfg") if not cfg.with_suffix(".tla").exists())
    models = path.parent.glob(f"*.toolbox/{path.stem}___*.launch")
    found = {}
    errors = []
    for cfg in [*filter(Path.exists, [own]), *sorted(others), *sorted(models)]:
        try:
            place = cfg.relative_to(path.parent)
            found[place] = module_model(path, str(place), None).runnable({}, ())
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


def _actions(instances: Mapping[Path, ModuleInstance]) -> list[Action]:
    every = (action for instance in instances.values() for action in instance.ir.actions)
    return list({action.name: action for action in every}.values())


def _manifest(
    path: Path, instances: Mapping[Path, ModuleInstance], code: str, declared: Collection[Kind]
) -> str:
    """The text of a manifest. The guesses of some kinds of action are `declared` at once."""
    every = [instance.parameters for instance in instances.values()]
    sizes = [name for name in every[0] if all(type(given.get(name)) is int for given in every)]
    actions = _actions(instances)
    guesses = guessed_kinds(actions)
    kinds = (f'{"" if y in declared else "# "}{x} = "{y.value}"' for x, y in guesses.items())
    roles = (
        role.line(name for instance in instances.values() for name in _playing(role, instance))
        for role in Role
    )
    return filled(
        "module_manifest.toml.in",
        name=quoted("-".join([*words_in(path.stem), "tla"])),
        spec=quoted(path.name),
        title=quoted(path.stem),
        sizes=quoted(sizes),
        kinds="\n".join(kinds),
        roles="\n".join(f"# {line}" for line in roles),
        action=next((action for action in actions if action.parameters), actions[0]).name,
        instances="\n\n".join(_entries(instances)),
        implementation=code,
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
        case Role.NO_VALUE:
            among = instance.value_names()
        case _:
            # A module's words include those of its claims, such as `Sender`.
            others = {claim.name for claim in instance.ir.properties}
            others.update(action.name for action in instance.ir.actions)
            among = [name for name in names_in_use(instance, role) if name not in others]
    guesses = instance.roles.names(role, among)
    if role is Role.NO_VALUE:  # A comment decides nothing, so weaker hints count too.
        guesses = [name for name in among if name in guesses or is_name_of_none(name)]
    return [*instance.roles.derived.get(role, ()), *guesses]


def _entries(instances: Mapping[Path, ModuleInstance]) -> Iterator[str]:
    names: list[str] = []
    for cfg in instances:
        name = "-".join(words_in(cfg.stem.rpartition("___")[2])) or "instance"
        names.append(f"{name}-{len(names) + 1}" if name in names else name)
        file = quoted(cfg.as_posix())
        yield f"[[instances]]\nname = {quoted(names[-1])}\ncfg = {file}\nreduce = true"
