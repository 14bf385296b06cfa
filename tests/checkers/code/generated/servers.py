"""Writes a design as code: a class `Server` in plain Python, whose attributes are its state."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum
from textwrap import indent

from .designs import (
    COUNT,
    HIGHEST_COUNT,
    NETWORK,
    TALLY,
    Answer,
    Below,
    Condition,
    Design,
    Effect,
    Either,
    Member,
    NoOther,
    Step,
    Tallied,
    Verb,
)
from .networks import InServer

END_OF_STEP = "pass  # The state is whole here."

_HEAD = '''\
from asyncio import Lock, Queue, create_task, get_running_loop, sleep, to_thread


class Refused(Exception):
    """The server does not take a step."""


class Server:
'''
_WORKER = """\
async def submit(self, job):
    if self.jobs is None:
        self.jobs = Queue()
        self.task = create_task(self.work())
    done = get_running_loop().create_future()
    self.jobs.put_nowait((job, done))
    return await done

async def work(self):
    while True:
        job, done = await self.jobs.get()
        await sleep(0.001)
        done.set_result(job())"""
_CAUGHT = """\
try:
    int("no number")
except ValueError:
    pass"""


class Background(Enum):
    """The place in which a step has its effects, or those after its wait if it is split.

    The step holds the lock until they are done, and no request is answered before that.
    """

    TASK = "task"
    LATE_TASK = "task that sleeps first"
    WORKER = "worker with a queue"
    POOL = "pool job"
    POOL_AND_TASK = "pool job beside a task"


@dataclass(frozen=True)
class Style:
    """Ways to write a server. All but a `patrol` with effects are right."""

    is_async: bool = False
    raises: bool = True
    """If false, it refuses a step by silently doing nothing."""
    drops_refused: bool = False
    """If true, a message is gone even if its step is refused in silence."""
    checks_network: bool = True
    """If false, it trusts that each message that it is handed has been sent."""
    background: Background | None = None
    catches: bool = False
    """If true, each step raises an exception and handles it."""
    patrol: tuple[Effect, ...] | None = None
    """The effects of a loop that wakes every ten seconds. Only one without any is right."""


def server_text(design: Design, style: Style, failing: str = "") -> str:
    """The step `failing` raises a `TypeError` once its work is done."""
    empty = dict.fromkeys(design.counters, "0") | {NETWORK: design.network.in_server.empty}
    fields = [
        f'self.{name} = stored.get("{name}", {empty.get(name, "frozenset()")})'
        for name in design.variables
    ]
    methods = [block("def __init__(self, **stored):", [*_fresh(style), *fields])]
    for step in design.steps:
        method = _method(step, style, design.network.in_server)
        methods.append(f"{method}\n    len(None)" if step.name == failing else method)
    if style.background is Background.WORKER:
        methods.append(_WORKER)
    if style.patrol is not None:
        work = block("async with self.lock:", [*map(_assignment, style.patrol), END_OF_STEP])
        loop = block("while True:", ["await sleep(10)", work])
        methods.append(block("async def patrol(self):", [loop]))
    return _HEAD + indent("\n\n".join(methods), "    ") + "\n"


def statements_of(step: Step, style: Style, network: InServer) -> list[str]:
    """A whole step, without any wait."""
    first, rest = _effects(step, network)
    return [*_checks(step, style, network), *first, *rest]


def condition_text(condition: Condition) -> str:
    """An expression in `self` and `item`, which means the same in a server and in a spec."""
    match condition:
        case Member(variable, is_in):
            return f"item {'in' if is_in else 'not in'} self.{variable}"
        case NoOther(variable):
            return f"all(other == item for other in self.{variable})"
        case Below(limit):
            return f"self.{COUNT} < {limit}"
        case Tallied():
            return f"self.{TALLY} == {HIGHEST_COUNT}"
        case Either(options):
            return f"({' or '.join(map(condition_text, options))})"


def answer_text(answer: Answer) -> str:
    value = f"self.{COUNT}" if answer.variable == COUNT else f"len(self.{answer.variable})"
    return f"{value} + {answer.offset}" if answer.offset else value


def _fresh(style: Style) -> list[str]:
    jobs = ["self.jobs = None"] if style.background is Background.WORKER else []
    loops = [] if style.patrol is None else ["self.loop = create_task(self.patrol())"]
    return ["self.lock = Lock()", *jobs, *loops]


def _method(step: Step, style: Style, network: InServer) -> str:
    whole = statements_of(step, style, network)
    if step.kind == "crash":
        if step.conditions:
            # Durability is tested with one crash more than the spec allows. No claim covers that.
            allowed = " and ".join(map(condition_text, step.conditions))
            whole = [f"is_allowed = {allowed}", *whole[:-1], block("if is_allowed:", [END_OF_STEP])]
        return block(f"def {step.name}(self):", [*_fresh(style), *whole])
    if not style.is_async:
        return block(f"def {step.name}(self, item):", whole)
    checks = _checks(step, style, network)
    first, rest = _effects(step, network)
    effects = _awaited(first, rest, style.background)
    has_task = style.background in (Background.TASK, Background.LATE_TASK)
    if step.pause == 0:
        body = [*checks, "await sleep(0.002)", block("async with self.lock:", effects)]
    elif has_task and step.kind != "request" and not step.pause:
        body = _detached(checks, rest, style.background)
    else:
        body = [block("async with self.lock:", [*checks, *effects])]
    return block(f"async def {step.name}(self, item):", ["await sleep(0.001)", *body])


def _awaited(first: list[str], rest: list[str], background: Background | None) -> list[str]:
    """Effects with a wait between the first ones, if there are any, and the rest."""
    wait = ["await sleep(0.002)"] if first or background is Background.LATE_TASK else []
    job = block("def job():", rest)
    match background:
        case None:
            return [*first, *wait, *rest]
        case Background.TASK | Background.LATE_TASK:
            task = block("async def finish():", [*wait, *rest])
            return [*first, task, "return await create_task(finish())"]
        case Background.WORKER:
            return [*first, job, "return await self.submit(job)"]
        case Background.POOL:
            return [*first, job, "return await to_thread(job)"]
        case Background.POOL_AND_TASK:
            task = block("async def begin():", first or ["pass"])
            work = [line for line in rest if not line.startswith((END_OF_STEP, "return"))]
            job = block("def job():", work or ["pass"])
            calls = ["task = create_task(begin())", "await to_thread(job)", "await task"]
            return [task, job, *calls, *rest[len(work) :]]


def _detached(checks: list[str], effects: list[str], background: Background) -> list[str]:
    """A step that returns at once, and hands its lock and its effects to a task."""
    wait = ["await sleep(0.002)"] if background is Background.LATE_TASK else []
    return [
        block("async def finish():", [*wait, *effects, "lock.release()"]),
        "lock = self.lock",
        "task = None",
        "await lock.acquire()",
        block("try:", [*checks, "self.task = task = create_task(finish())"]),
        block("finally:", [block("if task is None:", ["lock.release()"])]),
    ]


def _checks(step: Step, style: Style, network: InServer) -> list[str]:
    if step.kind == "crash":  # No code decides whether it crashes.
        return []
    refusal = ["raise Refused" if style.raises else "return None"]
    lines = [_CAUGHT] if style.catches else []
    if step.takes_message:
        if style.checks_network:
            lines.append(block(f"if item not in {network.arriving}:", ["raise Refused"]))
        if style.drops_refused and not style.raises:
            refusal.insert(0, network.receive)
    lines += [_effect_text(effect, network) for effect in step.early_effects]
    for guard in step.guards:
        conjunction = " and ".join(map(condition_text, guard))
        lines.append(block(f"if not ({conjunction}):", refusal))
    return lines


def _effects(step: Step, network: InServer) -> tuple[list[str], list[str]]:
    """The statements before the wait of a split step, and all others."""
    receipt = [network.receive] if step.takes_message else []
    lines = [*receipt, *(_effect_text(effect, network) for effect in step.effects), END_OF_STEP]
    if step.answer:
        lines.append(f"return {answer_text(step.answer)}")
    cut = len(receipt) + step.pause if step.pause else 0
    return lines[:cut], lines[cut:]


def _effect_text(effect: Effect, network: InServer) -> str:
    text = network.send if effect.variable == NETWORK else _assignment(effect)
    return block(f"if {condition_text(effect.only_if)}:", [text]) if effect.only_if else text


def _assignment(effect: Effect) -> str:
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


def block(head: str, lines: list[str]) -> str:
    return head + "\n" + indent("\n".join(lines), "    ")
