"""Writes a design as code: a class `Server` in plain Python, whose attributes are its state."""

from __future__ import annotations

from dataclasses import dataclass
from textwrap import indent

from .designs import (
    COUNT,
    HIGHEST_COUNT,
    NETWORK,
    Answer,
    Below,
    Condition,
    Design,
    Effect,
    Either,
    Member,
    NoOther,
    Step,
    Verb,
)

_HEAD = '''\
from asyncio import Lock, sleep


class Refused(Exception):
    """The server does not take a step."""


class Server:
    def __init__(self):
        self.lock = Lock()
'''


@dataclass(frozen=True)
class Style:
    """Ways to write a server that are all right."""

    is_async: bool = False
    raises: bool = True
    """If false, it refuses a step by silently doing nothing."""
    drops_refused: bool = False
    """If true, a message is gone even if its step is refused in silence."""
    checks_network: bool = True
    """If false, it trusts that each message that it is handed has been sent."""


def server_text(design: Design, style: Style) -> str:
    fields = [
        f"self.{name} = {0 if name == COUNT else 'frozenset()'}\n" for name in design.variables
    ]
    methods = [f"\n{_method(step, style)}\n" for step in design.steps]
    return _HEAD + indent("".join(fields), " " * 8) + indent("".join(methods), " " * 4)


def condition_text(condition: Condition) -> str:
    """An expression in `self` and `item`, which means the same in a server and in a spec."""
    match condition:
        case Member(variable, is_in):
            return f"item {'in' if is_in else 'not in'} self.{variable}"
        case NoOther(variable):
            return f"all(other == item for other in self.{variable})"
        case Below(limit):
            return f"self.{COUNT} < {limit}"
        case Either(options):
            return f"({' or '.join(map(condition_text, options))})"


def answer_text(answer: Answer) -> str:
    value = f"self.{COUNT}" if answer.variable == COUNT else f"len(self.{answer.variable})"
    return f"{value} + {answer.offset}" if answer.offset else value


def _method(step: Step, style: Style) -> str:
    if step.kind == "crash":  # No code decides whether it crashes.
        return _block(f"def {step.name}(self):", ["self.lock = Lock()", *_effects(step)])
    checks = _checks(step, style)
    effects = _effects(step)
    if not style.is_async:
        return _block(f"def {step.name}(self, item):", [*checks, *effects])
    if step.pause == 0:
        body = [*checks, "await sleep(0.002)", _block("async with self.lock:", effects)]
    else:
        body = [_block("async with self.lock:", [*checks, *effects])]
    return _block(f"async def {step.name}(self, item):", ["await sleep(0.001)", *body])


def _checks(step: Step, style: Style) -> list[str]:
    refusal = ["raise Refused" if style.raises else "return None"]
    lines = []
    if step.kind == "deliver":
        if style.checks_network:
            lines.append(_block(f"if item not in self.{NETWORK}:", ["raise Refused"]))
        if style.drops_refused and not style.raises:
            refusal.insert(0, f"self.{NETWORK} -= {{item}}")
    for guard in step.guards:
        conjunction = " and ".join(map(condition_text, guard))
        lines.append(_block(f"if not ({conjunction}):", refusal))
    return lines


def _effects(step: Step) -> list[str]:
    lines = [_effect_text(effect) for effect in step.effects]
    if step.pause:
        lines.insert(step.pause, "await sleep(0.002)")
    if step.kind == "deliver":
        lines.insert(0, f"self.{NETWORK} -= {{item}}")
    if step.answer:
        lines.append(f"return {answer_text(step.answer)}")
    return lines or ["pass"]


def _effect_text(effect: Effect) -> str:
    target = f"self.{effect.variable}"
    match effect.verb:
        case Verb.ADD:
            return f"{target} |= {{item}}"
        case Verb.REMOVE:
            return f"{target} -= {{item}}"
        case Verb.CLEAR:
            return f"{target} = {0 if effect.variable == COUNT else 'frozenset()'}"
        case Verb.RAISE:
            return f"{target} = min({target} + 1, {HIGHEST_COUNT})"
        case Verb.COPY:
            return f"{target} = self.{effect.source}"


def _block(head: str, lines: list[str]) -> str:
    return head + "\n" + indent("\n".join(lines), "    ")
