"""Generated specs with fairness and many claims of progress: small, and rich in cycles.

There are three families: a random graph, nodes that go through phases around a token, and nodes
that send messages. In a template, `#` is a digit below 3, and `n` and `m` are nodes.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from random import Random

from quorate.language.instance import Instance
from quorate.tests.generated.sources import instance_of

HEAD = """\
from typing import Annotated
from quorate.language import *

@record
class Note:
    to: Node
    number: int

class Generated(Spec):
    nodes: Nodes
    x: Annotated[int, between(0, 8)] = 0
    flag: bool = False
    at: Map[Node, Annotated[int, between(0, 2)]] = each(0)
    owner: Node | None = None
    mail: Annotated[Set[Note], at_most(2)] = empty()
"""
CLAIMS = ("eventually", "always_eventually", "eventually_always", "leads_to", "leads_to")
STEPS = ("action", "action", "deliver", "timeout", "request", "restart", "heal")
FAULTS = ("crash", "drop", "duplicate", "partition")
TYPES = {"n": "Node", "m": "Node", "b": "bool", "note": "Note"}

TESTS = {
    "": (
        "self.flag", "not self.flag", "self.x == #", "self.x != #", "self.owner is None",
        "any(self.at[k] == # for k in self.nodes)", "all(self.at[k] != # for k in self.nodes)",
        "all(self.at[k] == # for k in self.nodes)",
    ),
    "n": ("self.at[n] == #", "self.at[n] != #", "self.owner == n", "self.owner != n"),
    "m": ("n == m or self.at[m] != #", "self.at[n] <= self.at[m]", "self.owner != m"),
    "b": ("self.flag == b", "b or self.x != #"),
}  # fmt: skip
EFFECTS = {
    "": (
        "self.flag = not self.flag", "self.flag = True", "self.flag = False", "self.x = #",
        "self.x = (self.x + 1) % 3", "self.owner = None", "self.owner = choose(self.nodes)",
    ),
    "n": ("self.at[n] = #", "self.owner = n", "self.at[n] = choose([#, #])"),
    "m": ("self.owner = m", "self.at[n], self.at[m] = self.at[m], self.at[n]"),
    "b": ("self.flag = b",),
}  # fmt: skip


@dataclass
class _Step:
    name: str
    kind: str
    parameters: tuple[str, ...]


def progress_instance(seed: int, claims: int = 24) -> Instance:
    """The instance of a generated spec, with two or three interchangeable nodes."""
    return instance_of(progress_source(seed, claims), nodes=3 if seed % 8 == 1 else 2)


def nameless_instance(seed: int, claims: int = 24) -> Instance:
    """An instance with three nodes, of which no fairness and no claim names one."""
    return instance_of(ProgressWriter(seed, nameless=True).source(claims), nodes=3)


def progress_source(seed: int, claims: int = 24) -> str:
    """The source of a spec whose claims are `claim_0`, `claim_1` and so on."""
    return ProgressWriter(seed).source(claims)


class ProgressWriter:
    """Writes one spec."""

    def __init__(self, seed: int, *, nameless: bool = False) -> None:
        self.nameless = nameless
        self.acyclic = seed % 64 >= 48  # for engines that have a short cut for such graphs
        self.random = Random(seed)
        self.family = ("graph", "phases", "mail", "phases")[seed % 4]
        self.size = self.random.randint(4, 9)
        self.bounded = self.chance(0.35)
        self.lines = [HEAD]
        self.steps: list[_Step] = []

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def source(self, claims: int) -> str:
        getattr(self, self.family)()
        if self.chance(0.3):
            self.method("@start", "begin", (), ["self.x = choose([0, #, #])"])
        if self.chance(0.2):
            inside = f"return self.x == 0 and not self.flag or {self.test()} or {self.test()}"
            self.method("@constraint", "inside", (), [inside])
        names = self.fairness()
        fewer = [self.random.sample(names, self.random.randrange(len(names))) for _ in range(2)]
        for number in range(claims):
            self.claim(number, self.random.choice([None, None, None, None, *fewer]))
        return re.sub("#", lambda _: str(self.random.randrange(3)), "\n".join(self.lines))

    def method(self, mark: str, name: str, parameters: tuple[str, ...], body: list[str]) -> None:
        typed = "".join(f", {one}: {TYPES[one]}" for one in parameters)
        result = "bool" if body[-1].startswith("return") else "None"
        self.lines += [f"    {mark}"] if mark else []
        self.lines += [f"    def {name}(self{typed}) -> {result}:"]
        self.lines += [*(f"        {line}" for line in body), ""]

    def pick(self, table: dict[str, tuple[str, ...]], parameters: tuple[str, ...]) -> str:
        about = ["", *(one for one in parameters * 3 if one in table)]
        return self.random.choice(table[self.random.choice(about)])

    def test(self, parameters: tuple[str, ...] = ()) -> str:
        if self.family == "graph":
            some = self.random.sample(range(self.size), self.random.randint(1, self.size - 1))
            return f"self.x in {some}" + (" or b and self.x == #" if "b" in parameters else "")
        if self.family == "mail" and self.chance(0.3):
            mine = "all(one.to != n for one in self.mail)"
            return mine if "n" in parameters else "len(self.mail) != #"
        return self.pick(TESTS, parameters)

    def step(
        self, parameters: tuple[str, ...], guards: list[str], effects: list[str], faulty: float = 0
    ) -> None:
        kind = self.random.choice(FAULTS if self.chance(faulty) else STEPS)
        body = [f"require({guard})" for guard in guards]
        if self.bounded and self.chance(0.6 if kind in (*FAULTS, "request") else 0.15):
            body.append(f'within({self.test(parameters)} or {self.test()}, "more")')
        self.steps.append(_Step(f"step_{len(self.steps)}", kind, parameters))
        self.method(f"@{kind}", self.steps[-1].name, parameters, body + effects)

    def graph(self) -> None:
        """Actions that are tables of edges. They share edges, and some edges change nothing."""
        count = self.random.randint(3, 6)
        tables = [list(range(self.size)) for _ in range(count)]
        for _ in range(self.size * self.random.randint(1, 3)):
            source, target = (self.random.randrange(self.size) for _ in range(2))
            for table in self.random.sample(tables, self.random.choice([1, 1, 2])):
                table[source] = target
        for target in range(1, self.size):
            self.random.choice(tables)[target - 1] = target
        if self.chance(0.7):  # a way out, which a strongly fair run takes or stays away from
            last = self.size - 1
            door = self.random.randrange(self.size - 1)
            tables = [[*(to % last for to in table[:last]), last] for table in tables]
            tables.append([last if at == door else at for at in range(self.size)])
        if self.acyclic:
            tables = [list(map(max, enumerate(table))) for table in tables]
        for table in tables:
            other = self.random.choice(tables)
            if self.chance(0.3):
                self.step(("b",), [], [f"self.x = {table}[self.x] if b else {other}[self.x]"], 0.2)
            else:
                self.step((), [], [f"self.x = {table}[self.x]"], 0.2)

    def phases(self) -> None:
        """Nodes that go round, often through a lock, while other steps disturb them."""
        locked = self.chance(0.5)
        for phase in range(self.random.choice([2, 3, 3, 3])):
            guards = [f"self.at[n] == {phase}"]
            effects = [f"self.at[n] = {(phase + 1) % 3}"]
            if locked and phase:
                guards += ["self.owner is None"] if phase == 1 else []
                effects += ["self.owner = n" if phase == 1 else "self.owner = None"]
            guards += [self.test()] if phase and self.chance(0.25) else []
            effects += [self.pick(EFFECTS, ())] if self.chance(0.3) else []
            self.step(("n",), guards, effects)
        self.disturb(self.random.randint(1, 3))

    def mail(self) -> None:
        """Messages of a type with too many values to list."""
        sent = ["self.mail.add(Note(n, self.at[n]))"]
        self.step(("n",), ["len(self.mail) < 2", "self.at[n] != 2"], sent)
        there = ["note in self.mail"]
        taken = ["self.mail.remove(note)"]
        self.step(("note",), there, [*taken, "self.at[note.to] = (note.number + 1) % 3"])
        self.step(("note",), [*there, self.test()], taken, 0.8)
        self.disturb(1)

    def disturb(self, count: int) -> None:
        for _ in range(count):
            parameters = self.random.choice([(), (), ("n",), ("n", "m"), ("b", "n")])
            guards = [self.test(parameters)] if self.chance(0.7) else []
            self.step(parameters, guards, [self.pick(EFFECTS, parameters)], 0.45)

    def fairness(self) -> list[str]:
        """Declare fairness for most steps, alone or in groups, and return its names."""
        names = []
        for step in self.steps:
            if names and self.chance(0.85 if step.kind in FAULTS else 0.1):
                continue
            group = [one for one in self.steps if one is step or self.chance(0.1)]
            words = [repr(one.name) for one in group]
            if self.chance(0.2):
                group = [one for one in self.steps if one.kind == step.kind]
                words = [step.kind]
            shared = [p for p in step.parameters if all(p in one.parameters for one in group)]
            if self.nameless:
                words += ['per="b"'] if "b" in shared else []
            elif shared and self.chance(0.5):
                per = self.random.choice([*shared, tuple(shared)])
                words.append(f"per={per!r}")
            elif self.chance(0.55):
                words.append("each=True")
            names.append(f"fair_{len(names)}")
            strength = "strong" if self.chance(0.6 if self.family == "graph" else 0.4) else "weak"
            self.lines += [f"    {names[-1]} = {strength}_fairness({', '.join(words)})", ""]
        return names

    def claim(self, number: int, assuming: list[str] | None) -> None:
        kind = self.random.choice(CLAIMS)
        plain = self.nameless or self.family == "graph"
        of_nodes = [] if plain else [("n",), ("n",), ("n",), ("n", "m")]
        parameters = self.random.choice([(), (), (), ("b",), *of_nodes])
        options = [] if assuming is None else [f"assuming={tuple(assuming)}"]
        if kind == "leads_to":
            options.append(f'when="when_{number}"')
            self.method("", f"when_{number}", parameters, [f"return {self.test(parameters)}"])
        if self.chance(0.35):
            options.append("faults_stop=True")
        if self.chance(0.2):
            options.append(f'once="once_{number}"')
            self.method("", f"once_{number}", (), [f"return {self.test()}"])
        tests = [f"({self.test(parameters)})" for _ in range(self.random.choice([1, 1, 2]))]
        goal = (" and " if kind == "eventually" else " or ").join(tests)
        mark = f"@{kind}({', '.join(options)})" if options else f"@{kind}"
        self.method(mark, f"claim_{number}", parameters, [f"return {goal}"])
