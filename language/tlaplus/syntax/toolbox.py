"""Turns a model of the Toolbox into a module with a configuration, as the Toolbox does for TLC.

`quorate check Raft.toolbox/Raft___Small.launch` checks the `Raft.tla` beside that folder. The
module of the model exists only in memory. It defines each formula that is more than a name, as
`Model_INVARIANT_2` for the second ticked invariant. Messages quote that module, so their line
numbers are not those of the XML.

The settings for simulation, workers and the like have no effect, since the command's own options
choose the search. A constant expression is evaluated with the assumptions, but is not shown.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree

from ...base.diagnostics import Code
from .errors import error

_BEHAVIOURS = {"1": {"Spec": "SPECIFICATION"}, "2": {"Init": "INIT", "Next": "NEXT"}}
_LISTS = {"modelCorrectnessInvariants": "INVARIANT", "modelCorrectnessProperties": "PROPERTY"}
_FORMULAS = {
    "modelParameterContraint": "CONSTRAINT",  # The Toolbox spells it so.
    "modelParameterActionConstraint": "ACTION_CONSTRAINT",
    "view": "VIEW",
    "alias": "ALIAS",
    "postCondition": "POSTCONDITION",
}
# These say only where and how TLC searches, or what the Toolbox shows.
_HARMLESS = re.compile(
    r"(dfid|distributed(?!TLCVMArgs)|fp|result|simu|traceExplore).+|max(Heap|Set)Size|mcMode"
    r"|model(Behavior(Spec|Init|Next|Vars)|Comments|EditorOpenTabs|PropertiesExpand|Version)"
    r"|autoLockTime|collectCoverage|configurationName|deferLiveness|numberOfWorkers|recover"
    r"|spec(Name|RootFile)|tlcResourcesProfile|visualizeStateGraph"
)
_ASSIGNMENT = re.compile(r"([^;]+);([^;]*);([^;]+);([01])(?:;([01]))?")


def model_text(data: bytes) -> str:
    """The module of a `.launch` file, which has yet to extend its spec. Raises SpecErrors."""
    try:
        root = ElementTree.fromstring(data)
    except (ElementTree.ParseError, ValueError, LookupError) as failure:
        raise error(Code.SYNTAX, f"this is no model of the Toolbox: {failure}", None) from None
    values = {part.get("key", ""): [it.get("value", "") for it in part.iter()] for part in root}
    settings = {key: list(filter(str.strip, texts)) for key, texts in values.items()}
    units = settings.pop("modelParameterNewDefinitions", [])
    statements = [*_constants(settings, units), *_formulas(settings, units)]
    units += [f"ASSUME PrintT(\n{text}\n)" for text in settings.pop("modelExpressionEval", [])]
    deadlock = settings.pop("modelCorrectnessCheckDeadlock", [])
    statements += [f"CHECK_DEADLOCK {x.upper()}" for x in deadlock]
    if unknown := [key for key in settings if settings[key] and not _HARMLESS.fullmatch(key)]:
        message = f"Quorate does not follow the model's setting {', '.join(unknown)}"
        raise error(Code.SUBSET, message, None, "clear it, since it could change the verdict")
    module = ["---- MODULE Toolbox_Model ----", "EXTENDS TLC", *units, "===="]
    return "\n".join([*module, "---- CONFIG Toolbox_Model ----", *statements, "===="])


def _constants(settings: dict[str, list[str]], units: list[str]) -> Iterator[str]:
    """Yield the statements for constants and overrides, and add to the `units` what they name."""
    sets = settings.pop("modelParameterModelValues", [])
    overrides = settings.pop("modelParameterDefinitions", [])
    symmetric = []
    for entry in settings.pop("modelParameterConstants", []) + overrides:
        if not (found := _ASSIGNMENT.fullmatch(entry)):
            raise error(Code.SYNTAX, f"the model's entry `{entry}` has no value", None)
        name, parameters, value, is_model_value, is_symmetric = found.groups()
        # With a module, an override also reaches the uses within an instance.
        within = "[Toolbox_Model] " if entry in overrides else ""
        if is_model_value == "1" and "{" in value:
            sets.append(value)
            symmetric += [f"Permutations({name})"] if is_symmetric == "1" else []
        if is_model_value == "1" or (not parameters and re.fullmatch(r"\d+|TRUE|FALSE", value)):
            yield f"CONSTANT {name} = {within}{value.rpartition('!')[2]}"
        else:
            own = "Model_" + re.sub(r"\W", "_", name)
            listed = ", ".join(filter(None, parameters.split(":")))
            units.append(f"{own}({listed}) ==\n{value}" if listed else f"{own} ==\n{value}")
            yield f"CONSTANT {name} <- {within}{own}"
    if symmetric:
        units.append("Model_SYMMETRY == " + " \\cup ".join(symmetric))
        yield "SYMMETRY Model_SYMMETRY"
    members = re.findall(r"\w+", " ".join(sets))
    units[:0] = [f"CONSTANT {member}" for member in members]
    yield from (f"CONSTANT {member} = {member}" for member in members)


def _formulas(settings: dict[str, list[str]], units: list[str]) -> Iterator[str]:
    """Yield the statements for the behaviour and the claims, and add to the `units` likewise."""
    kind = "".join(settings.pop("modelBehaviorSpecType", ["2"]))
    behaviour = {f"modelBehavior{part}": word for part, word in _BEHAVIOURS.get(kind, {}).items()}
    texts = {word: settings.pop(key, []) for key, word in (behaviour | _FORMULAS).items()}
    for key, word in _LISTS.items():  # A formula whose box is not ticked begins with 0.
        texts[word] = [x.removeprefix("1") for x in settings.pop(key, []) if x[0] != "0"]
    for word, formulas in texts.items():
        for number, text in enumerate(formulas, 1):
            if re.fullmatch(r"\s*\w+(![A-Za-z]\w*)*\s*", text):
                yield f"{word} {text}"
            else:
                units.append(f"Model_{word}_{number} ==\n{text}")
                yield f"{word} Model_{word}_{number}"
