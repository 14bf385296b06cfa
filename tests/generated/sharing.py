"""Specs whose steps share objects, and change them in later steps."""

import random

HEAD = """from dataclasses import dataclass, field
from quorate.language import *

@dataclass
class Job:
    tries: int = 0
    notes: list[int] = field(default_factory=list)

class Generated(Spec):
    nodes: Nodes
    left: int = 3
    log: dict[Node, list[int]] = each([])
    last: list[int] = []
    rows: list[list[int]] = {rows}
    job: Job = Job()
    jobs: list[Job] = [Job()]
    table: dict[int, Job] = {{}}
"""
LISTS = [
    "self.log[a]",
    "self.log[b]",
    "self.last",
    "self.rows[0]",
    "self.rows[-1]",
    "self.job.notes",
]
JOBS = ["self.job", "self.jobs[0]", "self.jobs[-1]", "choose(self.jobs)"]
STORES = [
    "{P} = {L}",
    "{P} = list({L})",
    "self.rows.append({L})",
    "self.rows = self.rows[::-1]",
    "self.job = {J}",
    "self.jobs.append({J})",
    "self.jobs = list(self.jobs) + [Job(0, {L})]",
    "self.table[len(self.last)] = {J}",
    "self.job = self.table.get(0, self.job)",
]
CHANGES = ["{P}.append(1)", "{P}.clear()", "{P} += [2]", "{J}.tries += 1", "{J}.notes.append(3)"]
CLAIMS = [
    "sum(map(len, self.rows)) + len(self.last) <= {N}",
    "sum(len(self.log[n]) for n in self.nodes) + len(self.job.notes) <= {N}",
    "sum(j.tries + len(j.notes) for j in self.jobs) + self.job.tries <= {N}",
    "sum(j.tries for j in self.table.values()) + len(self.last) < {N}",
]


def sharing_source(seed: int) -> str:
    """A module with a class `Generated`, whose runs have three steps."""
    chance = random.Random(seed)

    def filled(text: str) -> str:
        place, other = chance.sample(LISTS, 2)
        return text.format(P=place, L=other, J=chance.choice(JOBS), N=chance.choice([2, 3, 3]))

    lines = [HEAD.format(rows=chance.choice(["[[]]", "[[], []]", "[[]] * 2"]))]
    for number, text in enumerate([*chance.sample(STORES, 2), *chance.sample(CHANGES, 2)]):
        lines += ["    @action", f"    def step{number}(self, a: Node, b: Node):"]
        lines += ["        require(self.left and a != b)", "        self.left -= 1"]
        lines += [f"        {filled(text)}"]
    lines += [
        "    @invariant",
        "    def small(self):",
        f"        return {filled(chance.choice(CLAIMS))}",
    ]
    return "\n".join(lines) + "\n"
