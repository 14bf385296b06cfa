"""Writes a design as a spec: a Python class or a TLA+ module, with a switch for its flaw."""

from __future__ import annotations

from textwrap import indent

from .designs import (
    COUNT,
    HIGHEST_COUNT,
    LOSE,
    NETWORK,
    Below,
    Condition,
    Design,
    Effect,
    Either,
    Member,
    Mutation,
    NoOther,
    Part,
    Step,
    Verb,
)
from .networks import InClass, InModule
from .servers import answer_text, condition_text

FLAW = "careless"

_CLASS_HEAD = f"""\
from dataclasses import dataclass

from quorate.language import Node, Nodes, Spec, each, flaw, invariant, require
from quorate.language import action, crash, deliver, request, timeout
from quorate.models.environment import CountingNetwork, UnorderedNetwork


@dataclass(frozen=True)
class Note:
    to: Node


class Generated({{base}}):
    items: Nodes
    {FLAW}: bool = flaw("a known mistake")
    {COUNT}: int = 0
"""


def _is_switched(flaw: Mutation, step: Step, part: Part) -> bool:
    return flaw.step == step.name and flaw.old == part


def class_text(design: Design, flaw: Mutation) -> str:
    lines = [f"{name}: set[Node] = set()" for name in design.sets]
    network = design.network.in_class
    lines += network.declaration.splitlines()
    for step in design.steps:
        if step.name == LOSE:  # The class inherits it.
            continue
        lines += ["", f"@{step.kind}", _signature(step)]
        lines += [indent(line, "    ") for line in _body(step, flaw, network) or ["pass"]]
    for claim in design.claims:
        lines += ["", "@invariant", f"def {claim.name}(self) -> bool:"]
        lines.append(f"    return all({condition_text(claim.condition)} for item in self.items)")
    base = network.base if design.has_network else "Spec"
    return _CLASS_HEAD.format(base=base) + indent("\n".join(lines), "    ") + "\n"


def _signature(step: Step) -> str:
    parameters = {"crash": "self", "deliver": "self, message: Note"}.get(step.kind)
    returned = "int" if step.answer else "None"
    return f"def {step.name}({parameters or 'self, item: Node'}) -> {returned}:"


def _body(step: Step, flaw: Mutation, network: InClass) -> list[str]:
    def switched(condition: Condition) -> str:
        text = condition_text(condition)
        return f"(self.{FLAW} or {text})" if _is_switched(flaw, step, condition) else text

    lines = [network.receive, "item = message.to"] if step.kind == "deliver" else []
    lines += [f"require({' and '.join(map(switched, guard))})" for guard in step.guards]
    for effect in step.effects:
        if _is_switched(flaw, step, effect):
            lines += [f"if not self.{FLAW}:", indent(_statement(effect, network), "    ")]
        else:
            lines.append(_statement(effect, network))
    if step.answer:
        lines.append(f"return {answer_text(step.answer)}")
    return lines


def _statement(effect: Effect, network: InClass) -> str:
    target = f"self.{effect.variable}"
    match effect.verb:
        case Verb.ADD:
            return network.send if effect.variable == NETWORK else f"{target}.add(item)"
        case Verb.REMOVE:
            return f"{target}.discard(item)"
        case Verb.CLEAR:
            return f"{target} = 0" if effect.variable == COUNT else f"{target}.clear()"
        case Verb.RAISE:
            return f"{target} = min({target} + 1, {HIGHEST_COUNT})"


def module_text(name: str, design: Design, flaw: Mutation, *, picks_messages: bool) -> str:
    """With `picks_messages`, `Next` takes a message from the network. Otherwise a guard does."""
    network = design.network.in_module
    initial = [f"{variable} = {_empty(variable, network)}" for variable in design.variables]
    lines = [
        f"---- MODULE {name} ----",
        "EXTENDS Naturals" if design.network.is_set else "EXTENDS Naturals, Sequences",
        f"CONSTANTS Items, {FLAW}",
        f"VARIABLES {', '.join(design.variables)}",
        _definition("Init", "/\\", initial),
    ]
    calls = []
    for step in design.steps:
        conjuncts = _conjuncts(design, step, flaw)
        head = f"{step.name}(item)"
        if step.kind == "crash":
            head = step.name
            calls.append(head)
        elif step.takes_message and picks_messages and design.network.is_set:
            head = f"{step.name}(message)"
            conjuncts = [conjunct.replace("item", "message.to") for conjunct in conjuncts[1:]]
            calls.append(f"\\E message \\in {NETWORK} : {head}")
        else:
            calls.append(f"\\E item \\in Items : {head}")
        lines.append(_definition(head, "/\\", conjuncts))
    lines.append(_definition("Next", "\\/", calls))
    for claim in design.claims:
        formula = _formula(claim.condition)
        lines.append(f"{claim.name} == \\A item \\in Items : {formula}")
    return "\n".join([*lines, "====", ""])


def configuration_text(design: Design, claims: list[str], *, is_flawed: bool) -> str:
    constants = f"Items = {{{', '.join(design.items)}}} {FLAW} = {str(is_flawed).upper()}"
    lines = ["INIT Init", "NEXT Next", f"CONSTANTS {constants}", f"INVARIANTS {' '.join(claims)}"]
    return "\n".join([*lines, "CHECK_DEADLOCK FALSE", ""])


def _definition(head: str, junction: str, parts: list[str]) -> str:
    return "\n".join([f"{head} ==", *(f"    {junction} {part}" for part in parts)])


def _conjuncts(design: Design, step: Step, flaw: Mutation) -> list[str]:
    def switched(condition: Condition) -> str:
        text = _formula(condition)
        return f"({FLAW} \\/ {text})" if _is_switched(flaw, step, condition) else text

    guards = ["(" + " /\\ ".join(map(switched, guard)) + ")" for guard in step.guards]
    values = {}
    network = design.network.in_module
    if step.takes_message:
        guards.insert(0, network.can_arrive)
        values[NETWORK] = network.after_receive
    for effect in step.effects:
        value = _value(effect, network)
        if _is_switched(flaw, step, effect):
            value = f"IF {FLAW} THEN {effect.variable} ELSE {value}"
        values[effect.variable] = value
    conjuncts = [*guards, *(f"{variable}' = {value}" for variable, value in values.items())]
    if unchanged := [variable for variable in design.variables if variable not in values]:
        conjuncts.append(f"UNCHANGED <<{', '.join(unchanged)}>>")
    return conjuncts


def _formula(condition: Condition) -> str:
    match condition:
        case Member(variable, is_in):
            return f"item \\in {variable}" if is_in else f"item \\notin {variable}"
        case NoOther(variable):
            return f"{variable} \\subseteq {{item}}"
        case Below(limit):
            return f"{COUNT} < {limit}"
        case Either(options):
            return "(" + " \\/ ".join(map(_formula, options)) + ")"


def _value(effect: Effect, network: InModule) -> str:
    variable = effect.variable
    match effect.verb:
        case Verb.ADD:
            return network.after_send if variable == NETWORK else f"{variable} \\cup {{item}}"
        case Verb.REMOVE:
            return f"{variable} \\ {{item}}"
        case Verb.CLEAR:
            return _empty(variable, network)
        case Verb.RAISE:
            return f"IF {COUNT} < {HIGHEST_COUNT} THEN {COUNT} + 1 ELSE {COUNT}"


def _empty(variable: str, network: InModule) -> str:
    return {COUNT: "0", NETWORK: network.empty}.get(variable, "{}")
