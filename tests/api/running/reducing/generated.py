"""Small specs with parts that may or may not matter, each as a module and as a class.

A phrase is a pair of texts with the same meaning. Many are near misses: they read a history, tell
nodes apart, or depend on the identity of a message.
"""

import random
from typing import NamedTuple

GUARDS = [
    ("TRUE", "True"),
    ("x[n] = 0", "self.x[n] == 0"),
    ("x[n] < 2", "self.x[n] < 2"),
    (r"\E m \in msgs : m.to = n", "any(m.to == n for m in self.msgs)"),
    (r"\A m \in msgs : m.to # n", "all(m.to != n for m in self.msgs)"),
    (r"\E k \in Node : x[k] > x[n]", "any(self.x[k] > self.x[n] for k in self.nodes)"),
    ("log = <<>>", "len(self.log) == 0"),
    ("last # None", "self.last is not None"),
]
RARE_GUARDS = [
    ("count = 1", "self.count == 1"),
    ("count < 2", "self.count < 2"),
    ("Cardinality(msgs) < 2", "len(self.msgs) < 2"),
    (r"\E m \in msgs : m.time = 1", "any(m.time == 1 for m in self.msgs)"),
    (
        r"\E m \in msgs : m.time = 1 /\ m.to = n",
        "any(m.time == 1 and m.to == n for m in self.msgs)",
    ),
    (r"[to |-> n, time |-> 0] \in msgs", "Note(n, 0) in self.msgs"),
    (r"log # <<>> /\ Head(log).time = 0", "len(self.log) > 0 and self.log[0].time == 0"),
    (r"log # <<>> /\ log[Len(log)].to = n", "len(self.log) > 0 and self.log[-1].to == n"),
    (r"last # None /\ last.to = n", "self.last is not None and self.last.to == n"),
    (r"last # None /\ Time(last) = 1", "self.last is not None and self.last.time == 1"),
    (r"{m.time : m \in msgs} = {1}", "{m.time for m in self.msgs} == {1}"),
    (r"{m \in msgs : m.time = 0} = {}", "not any(m.time == 0 for m in self.msgs)"),
    (r"n = CHOOSE k \in Node : x[k] >= x[n]", None),
    (r"n = CHOOSE k \in Node : k = n", None),
    (r"n # CHOOSE k \in Node : TRUE", None),
    (r"x[n] = CHOOSE v \in {x[k] : k \in Node} : TRUE", None),
    (r"msgs # {} /\ (CHOOSE m \in msgs : TRUE).to = n", None),
    (r"n = SetToSeq({k \in Node : x[k] <= x[n]})[1]", None),
    (r"n \in Busy", None),
    (r"ToString(n) # ToString(CHOOSE k \in Node : TRUE)", None),
    (r"Len(SelectSeq(log, LAMBDA m : m.time = 1)) = 0", None),
    (r"Total(log) < 1", None),
    (r"ENABLED (count = 1 /\ count' = 0)", None),
    (r"Assert(count < 2 \/ x[n] < 2, 1)", None),
    (None, "self.last != Note(n, 1)"),
    (None, "Note(n, 0) not in self.log"),
    (None, "sum(1 for m in self.msgs if m.to == n) < 2"),
    (None, "len(self.log) < 2 or self.log[0] == self.log[1]"),
]
UPDATES = {
    "x": [
        ("[x EXCEPT ![n] = (@ + 1) % 3]", "self.x[n] = (self.x[n] + 1) % 3"),
        ("[x EXCEPT ![n] = 1]", "self.x[n] = 1"),
        ("[x EXCEPT ![n] = 2]", "self.x[n] = 2"),
        ("[x EXCEPT ![n] = t]", "self.x[n] = t"),
    ],
    "count": [
        ("(count + 1) % 3", "self.count = (self.count + 1) % 3"),
        ("x[n]", "self.count = self.x[n]"),
        (
            "IF count = 0 THEN t ELSE 2",
            "if self.count == 0:\n self.count = t\nelse:\n self.count = 2",
        ),
    ],
    "msgs": [
        (r"msgs \cup {Note(n, t)}", "self.msgs.add(Note(n, t))"),
        (r"msgs \cup {Note(n, count % 2)}", "self.msgs.add(Note(n, self.count % 2))"),
        (r"{m \in msgs : m.to # n}", "self.msgs = {m for m in self.msgs if m.to != n}"),
    ],
    "log": [
        (
            "IF Len(log) < 2 THEN Append(log, Note(n, t)) ELSE Tail(log)",
            "if len(self.log) < 2:\n self.log.append(Note(n, t))\nelse:\n self.log.pop(0)",
        ),
        ("<<Note(n, count % 2)>>", "self.log = [Note(n, self.count % 2)]"),
    ],
    "last": [
        ("Note(n, t)", "self.last = Note(n, t)"),
        ("IF log = <<>> THEN None ELSE Head(log)", "self.last = self.log[0] if self.log else None"),
    ],
}
RARE_UPDATES = {
    "x": [
        ("[x EXCEPT ![n] = count]", "self.x[n] = self.count"),
        ("[x EXCEPT ![n] = Len(log)]", "self.x[n] = len(self.log)"),
        ("IF count = 2 THEN [x EXCEPT ![n] = 2] ELSE x", "if self.count == 2:\n self.x[n] = 2"),
        ("[x EXCEPT ![n] = 1]", "assert self.count < 2\nself.x[n] = 1"),
        (r"[k \in Node |-> IF last = None THEN 0 ELSE last.time]", None),
    ],
    "count": [
        (r"t /\ count' = count", None),
        (r"t /\ x[n] = count'", None),
        (r"IF count = 2 THEN Assert(x[n] < 2, 1) /\ FALSE ELSE 2 * t", None),
    ],
    "msgs": [
        (r"msgs \ {Note(n, t)}", "self.msgs.discard(Note(n, t))"),
        (r"{[m EXCEPT !.time = 1 - @] : m \in msgs}", None),
        (r"msgs \cup {log[at] : at \in DOMAIN log}", "self.msgs |= set(self.log)"),
    ],
    "log": [
        (r"IF log = <<>> THEN log ELSE [log EXCEPT ![1].time = t]", None),
        (r"IF Len(log) = 2 THEN <<log[2], log[1]>> ELSE log", None),
        (r"SubSeq(<<Note(n, t)>> \o log, 1, IF log = <<>> THEN 1 ELSE 2)", None),
    ],
    "last": [
        (r"IF last = None THEN last ELSE [last EXCEPT !.to = n]", None),
        (r"IF last = None THEN last ELSE ([time |-> t] @@ last)", None),
    ],
}
CLAIMS = [
    (r"\E n \in Node : x[n] < 2", "any(self.x[n] < 2 for n in self.nodes)"),
    (r"\A n \in Node : x[n] < 2", "all(self.x[n] < 2 for n in self.nodes)"),
    (r"\A n \in Node : x[n] < 3", "all(self.x[n] < 3 for n in self.nodes)"),
    (r"\A m \in msgs : x[m.to] < 2", "all(self.x[m.to] < 2 for m in self.msgs)"),
    (r"last = None \/ x[last.to] # 2", "self.last is None or self.x[self.last.to] != 2"),
    (r"count \in 0..2", "0 <= self.count <= 2"),
    (r"count < 2 \/ log = <<>>", "self.count < 2 or len(self.log) == 0"),
    ("Cardinality(msgs) < 3", "len(self.msgs) < 3"),
    (r"\A n \in Busy : x[n] < 2 \/ \E k \in Node \ Busy : x[k] > 0", None),
]
PROPERTIES = [
    r"[][\A n \in Node : x'[n] >= x[n]]_x",
    r"[][count' = count \/ x' # x]_<<count, x>>",
    r"[][x' # x]_vars",
    r"<>(\E n \in Node : x[n] > 0)",
    r"[]<>(\A n \in Node : x[n] < 2)",
]
STEP_PROPERTIES = [
    "all(after.x[n] >= self.x[n] for n in self.nodes)",
    "after.x != self.x or len(self.log) < 2",
    "after.count >= self.count",
]

MODULE = r"""---- MODULE Drawn ----
EXTENDS Integers, Sequences, FiniteSets, TLC, SequencesExt
CONSTANTS Node, Busy, None
VARIABLES x, count, msgs, log, last
vars == <<x, count, msgs, log, last>>
Note(n, t) == [to |-> n, time |-> t]
Time(m) == m.time
RECURSIVE Total(_)
Total(s) == IF s = <<>> THEN 0 ELSE Head(s).time + Total(Tail(s))
Init == x = [n \in Node |-> 0] /\ count = 0 /\ msgs = {} /\ log = <<>> /\ last = None
"""
CLASS = """from quorate.language import *


@record
class Note:
    to: Node
    time: int


class Drawn(Spec):
    nodes: Nodes
    x: dict[Node, int]
    count: int
    msgs: set[Note]
    log: list[Note]
    last: Note | None

    def init(self) -> None:
        self.x = {n: 0 for n in self.nodes}
        self.count = 0
        self.msgs = set()
        self.log = []
        self.last = None
"""


class Step(NamedTuple):
    guard: tuple
    updates: dict


def _drawn(chance, language):
    def one(usual, rare=()):
        pool = rare if rare and chance.random() < 0.2 else usual
        return chance.choice([phrase[language] for phrase in pool if phrase[language]] or [None])

    def step():
        names = sorted({chance.choice(["x", *UPDATES]) for _ in range(2)})
        drawn = {name: one(UPDATES[name], RARE_UPDATES[name]) for name in names}
        return Step(one(GUARDS, RARE_GUARDS), {name: it for name, it in drawn.items() if it})

    return [step() for _ in range(3)], [one(CLAIMS) for _ in range(2)]


def write_module(folder, seed):
    chance = random.Random(seed)
    steps, claims = _drawn(chance, 0)
    lines = [MODULE]
    for number, (guard, updates) in enumerate(steps):
        kept = ", ".join(name for name in UPDATES if name not in updates)
        parts = [
            guard,
            *(f"{name}' = {it}" for name, it in updates.items()),
            f"UNCHANGED <<{kept}>>",
        ]
        lines.append(f"Step{number}(n, t) == " + r" /\ ".join(f"({part})" for part in parts))
    lines.append(r"Next == \E n \in Node, t \in 0..1 : Step0(n, t) \/ Step1(n, t) \/ Step2(n, t)")
    lines.append(r"Spec == Init /\ [][Next]_vars /\ WF_vars(\E n \in Node : Step0(n, 1))")
    lines += [f"Claim{number} == {claim}" for number, claim in enumerate(claims)]
    lines += [f"Temporal == {chance.choice(PROPERTIES)}", "===="]
    members = chance.choice([["a", "b"], ["a", "b", "c"], ['"a"', '"b"'], ['"a"', '"b"', '"to"']])
    cfg = [
        f"CONSTANTS Node = {{{', '.join(members)}}} Busy = {{{members[-1]}}} None = None",
        "SPECIFICATION Spec INVARIANTS Claim0 Claim1",
        f"CHECK_DEADLOCK {chance.choice(['TRUE', 'FALSE'])}",
        "PROPERTY Temporal" if chance.random() < 0.25 else "",
        "CONSTRAINT Claim1" if chance.random() < 0.1 else "",
    ]
    (folder / "Drawn.cfg").write_text("\n".join(cfg))
    (folder / "Drawn.tla").write_text("\n".join(lines))
    return folder / "Drawn.tla"


def write_class(folder, seed):
    steps, claims = _drawn(random.Random(seed), 1)
    lines = [CLASS]
    for number, (guard, updates) in enumerate(steps):
        body = [
            f"require({guard})",
            "t = 1 if late else 0",
            *"\n".join(updates.values()).split("\n"),
        ]
        lines += ["    @action", f"    def step{number}(self, n: Node, late: bool) -> None:"]
        lines += [f"        {line}" for line in body]
    for number, claim in enumerate(claims):
        lines += [
            "    @invariant",
            f"    def claim{number}(self) -> bool:",
            f"        return {claim}",
        ]
    if seed % 3 == 0:
        claim = STEP_PROPERTIES[seed // 3 % len(STEP_PROPERTIES)]
        lines += [
            "    @step_property",
            "    def moves(self, after) -> bool:",
            f"        return {claim}",
        ]
    path = folder / f"drawn_{seed}.py"
    path.write_text("\n".join(lines))
    return path
