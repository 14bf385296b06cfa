"""Specs of loosely coupled processes, on which partial order reduction has something to skip.

Each process runs a short program over shared variables of a few kinds. In the templates, `#` is a
small number, `@` a node, and `$` the process's own register.
"""

from __future__ import annotations

import random
import re

HEADER = """
from dataclasses import dataclass
from typing import Annotated
from quorate.language import *

Small = Annotated[int, between(0, 2)]

@record
class Ask:
    n: Small

@record
class Tell:
    n: Small
    to: Node

@dataclass
class Box:
    n: Small = 0
    full: bool = False

class Generated(Spec):
    nodes: Nodes
"""

_QUEUE = (
    "V|not V|len(V) < 2|len(V) == #|V and V[0] == #|V and V[-1] == #|# in V|sum(V) > #",
    (
        "require(len(V) < 2); V.append(#)|within(len(V) < 2, 'more'); V.append($)|V.append(#)"
        "|require(V); $ = V.pop(0)|require(V); V.pop(0)|require(V); $ = V.pop()|V.clear()"
        "|require(V); V[0] = #|V = V[1:]|require(V); V.append(V.pop(0))|$ = V.pop(0)"
    ),
)
_SET = (
    (
        "# in V|# not in V|$ in V|len(V) > #|len(V) < 2|not V|V == {#}|any(e > # for e in V)"
        "|max(V, default=0) == #|V <= {#, #}"
    ),
    (
        "V.add(#)|V.add($)|V.discard(#)|V.discard($)|V.clear()|$ = choose(V); V.remove($)"
        "|V = V - {#}|V.update({#, $})|V = V & {#, #}|within(len(V) < 2, 'more'); V.add(#)"
    ),
)
_NUMBER = (
    "V == #|V != #|V < 2|V > #|V == $",
    "V = #|V = $|$ = V % 3|require(V < 2); V += 1|V = max(V, #)|require(V > 0); V -= 1|V += 1",
)
KINDS = [
    ("bool = False", "V", "V|not V", "V = True|V = False|V = not V"),
    ("Small = 0", "V", *_NUMBER),
    ("int = 0", "V", _NUMBER[0] + "|V > 20", _NUMBER[1] + "|V += 12|V -= 2"),
    ("Map[Node, Small] = each(0)", "V[@]", *_NUMBER),
    ("dict[Node, int] = each(0)", "V[@]", *_NUMBER),
    ("list[Small] = [0, 1, 0]", "V[#]", *_NUMBER),
    ("Annotated[list[Small], at_most(2)] = []", "V", *_QUEUE),
    ("Annotated[list[Small], at_most(3)] = [1]", "V", *_QUEUE),
    ("list[int] = [2, 0]", "V", *_QUEUE),
    ("dict[Node, list[Small]] = each([])", "V[@]", *_QUEUE),
    ("set[Small] = set()", "V", *_SET),
    ("set[int] = {1}", "V", *_SET),
    ("Annotated[set[Annotated[int, between(0, 20)]], at_most(2)] = set()", "V", *_SET),
    ("dict[Node, set[Small]] = each(set())", "V[@]", *_SET),
    (
        "set[Node] = set()",
        "V",
        "@ in V|is_quorum(V, self.nodes)|V == self.nodes|not V",
        "V.add(@)|V.discard(@)|V = {@}|for e in self.nodes: V.add(e)",
    ),
    (
        "set[Ask | Tell] = set()",
        "V",
        "Ask(#) in V|Tell(#, @) not in V|any(isinstance(e, Tell) and e.n == # for e in V)",
        "V.add(Ask($))|V.add(Tell(#, @))|m = choose(V); $ = m.n; V.remove(m)|V.discard(Ask(#))",
    ),
    (
        "Ask | Tell | None = None",
        "V",
        "V is None|V == Ask(#)|isinstance(V, Tell)|V is not None and V.n == #",
        "V = None|V = Ask($)|V = Tell(#, @)|require(V is not None); $ = V.n",
    ),
    (
        "dict[Small, Box] = {0: Box()}",
        "V",
        "# in V|len(V) > 1|any(e.full for e in V.values())|0 in V and V[0].n == #",
        "V[#] = Box($)|V.pop(#, None)|require(0 in V); V[0].full = True|V[0].n = #",
    ),
    (
        "Annotated[Bag[Small], at_most(copies=2)] = empty()",
        "V",
        "# in V|V.count(#) < 2|len(V) > 1",
        "V.add(#)|V.discard(#)|$ = choose(V); V.remove($)",
    ),
]


class _Writer:
    def __init__(self, seed: int) -> None:
        self.chance = random.Random(seed)
        self.kinds = self.chance.choices(KINDS, k=self.chance.randint(1, 3))
        self.lengths = [self.chance.randint(1, 3) for _ in range(3)]
        self.replicated = self.chance.random() < 0.4  # the first process runs on every node

    def own(self, name: str, process: int) -> str:
        return f"self.{name}{process}" + ("[n]" if self.replicated and not process else "")

    def filled(self, column: int, process: int) -> str:
        number = self.chance.randrange(len(self.kinds))
        kind = self.kinds[number]
        place = self.numbered(kind[1].replace("V", f"self.v{number}"))
        text = self.numbered(self.chance.choice(kind[column].split("|")))
        return text.replace("V", place).replace("@", "n").replace("$", self.own("r", process))

    def numbered(self, text: str) -> str:
        return re.sub("#", lambda _: str(self.chance.randrange(3)), text)

    def step(self, process: int, at: int) -> list[str]:
        pc = self.own("pc", process)
        roll = self.chance.random()
        test = self.filled(2, process)
        effect = self.filled(3, process)
        body = [effect]
        if roll < 0.15:
            body = [f"require({test})", effect]
        elif roll < 0.3:
            body = [f"if {test}:", f"    {effect}"]
        elif roll < 0.4:
            body = [f"{self.own('r', process)} = 1 if {test} else 2"]
        elif roll < 0.43:
            body.append(f"assert {test}")
        following = 0 if self.chance.random() < 0.08 else at + 1
        body = [f"require({pc} == {at})", *body, f"{pc} = {following}"]
        node = ", n: Node" if re.search(r"(?<![.\w])n\b", " ".join(body)) else ""
        return ["@action", f"def step{process}{at}(self{node}):", *(f"    {s}" for s in body)]

    def goal(self) -> str:
        process = self.chance.randrange(3)
        parts = [f"{self.own('pc', process)} == {self.chance.randint(1, self.lengths[process])}"]
        for other in self.chance.choices(range(3), k=self.chance.randint(1, 2)):
            register = self.numbered(f"{self.own('r', other)} == #")
            parts.append(self.chance.choice([register, f"bool({self.filled(2, other)})"]))
        self.chance.shuffle(parts)
        return f"any({' and '.join(parts)} for n in self.nodes)"

    def lines(self) -> list[str]:
        lines = [f"v{number}: {kind[0]}" for number, kind in enumerate(self.kinds)]
        for process, length in enumerate(self.lengths):
            form = "Map[Node, {}] = each(0)" if self.replicated and not process else "{} = 0"
            lines.append(f"pc{process}: {form.format('Annotated[int, between(0, 3)]')}")
            lines.append(f"r{process}: {form.format('Small')}")
            for at in range(length):
                lines += self.step(process, at)
        for kind, odds in (("invariant", 0.8), ("witness", 0.3), ("constraint", 0.2)):
            if self.chance.random() < odds:
                answer = ("" if kind == "witness" else "not ") + self.goal()
                lines += [f"@{kind}", f"def the_{kind}(self) -> bool:", f"    return {answer}"]
        return lines


def process_source(seed: int) -> str:
    """A module with the class `Generated`."""
    return HEADER + "".join(f"    {line}\n" for line in _Writer(seed).lines())
