"""Generated specs whose nodes are interchangeable, with claims and fairness that name them.

Classes are those of `ir/progress.py`, with formulas too. Modules are written here. In a template,
`#` is a digit below 3, and `n` and `m` are nodes.
"""

import re
from pathlib import Path
from random import Random

from quorate.language.instance import Instance
from quorate.tests.generated.ir.progress import ProgressWriter
from quorate.tests.generated.sources import instance_of

FORMULAS = (
    "always(eventually(P)) | eventually(always(Q))",
    "implies(always(eventually(P)), always(eventually(Q)))",
    "always(implies(P, eventually(Q | always(R))))",
    "always(implies(P, always(Q)))",
    "eventually(P & eventually(Q)) | always(R)",
    "implies(eventually(always(P)), always(eventually(S)))",
    "always(implies(P, eventually(S)))",
    "eventually(always(~S)) | always(eventually(P))",
)


class _ClassWriter(ProgressWriter):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.family = ("phases", "phases", "mail")[seed % 3]
        self.lines.insert(0, "from quorate.language.formulas import *")

    def fairness(self) -> list[str]:
        """Mostly a fairness for each node and step, under which a verdict turns on few loops."""
        if self.chance(0.4):
            return super().fairness()
        for step in self.steps[:3]:
            strength = self.random.choice(["weak", "weak", "strong"])
            self.lines += [
                f"    {step.name}_fair = {strength}_fairness({step.name}, each=True)",
                "",
            ]
        return [f"{step.name}_fair" for step in self.steps[:3]]

    def moves_on(self, number: int) -> None:
        """The claim that no node stays in some phase."""
        phase = self.random.randrange(3)
        self.method("", f"when_{number}", ("n",), [f"return self.at[n] == {phase}"])
        goal = self.random.choice([f"!= {phase}", f"== {(phase + 1) % 3}"])
        mark = f"@leads_to(when=when_{number}, faults_stop={self.chance(0.5)})"
        self.method(mark, f"claim_{number}", ("n",), [f"return self.at[n] {goal}"])

    def claim(self, number: int, assuming: list[str] | None) -> None:
        if number < 2:
            self.moves_on(number)
            return
        if self.chance(0.5):
            super().claim(number, assuming)
            return
        nodes = self.random.choice([("n",), ("n",), ("n", "m")])
        formula = self.random.choice(FORMULAS)
        for letter in "PQR":
            name = f"{letter.lower()}_{number}"
            own = self.random.choice([nodes, nodes, ("n",), ()])
            self.method("", name, own, [f"return {self.test(own)}"])
            formula = formula.replace(letter, f"self.{name}({', '.join(own)})")
        step = self.random.choice([step for step in self.steps if "n" in step.parameters])
        formula = formula.replace("S", f"taken(self.{step.name}, n={nodes[-1]})")
        loops = " ".join(f"for {node} in self.nodes" for node in nodes)
        parameters, body = self.random.choice([
            (nodes, [f"return {formula}"]),
            (nodes, [f"return {formula}"]),
            ((), [f"return all_of({formula} {loops})"]),
            ((), ["n, m, *_ = self.nodes", f"return {formula}"]),
            ((), ["m, *_ = self.nodes", f"return any_of({formula} for n in [m, *_][:2])"]),
        ])  # fmt: skip
        mark = "@temporal" if assuming is None else f"@temporal(assuming={tuple(assuming)})"
        typed = "".join(f", {node}: Node" for node in parameters)
        self.lines += [f"    {mark}", f"    def claim_{number}(self{typed}) -> Formula:"]
        self.lines += [*(f"        {line}" for line in body), ""]


def symmetric_instance(seed: int, claims: int = 8) -> Instance:
    """An instance with two to four nodes."""
    return instance_of(_ClassWriter(seed).source(claims), nodes={1: 4, 4: 2}.get(seed % 6, 3))


HEAD = r"""---- MODULE Generated ---- EXTENDS Naturals, FiniteSets, TLC
CONSTANTS N, First, None
VARIABLES at, owner, mail, flips
vars == <<at, owner, mail, flips>>
Notes == [to : N, number : 0..1]
Same == Permutations(N)
Seen == <<at, owner, mail>>
Few == Cardinality({n \in N : at[n] = 2}) < 2
"""
TESTS = {
    "": ("owner = None", "owner /= None", r"\E k \in N : at[k] = #", r"\A k \in N : at[k] /= #"),
    "n": ("at[n] = #", "at[n] /= #", "owner = n", "owner /= n", r"\A note \in mail : note.to /= n"),
    "m": (r"(n = m \/ at[m] /= #)", "at[n] <= at[m]", "owner /= m"),
}  # fmt: skip
STEPS = {
    "n": (
        {"at": "[at EXCEPT ![n] = #]"},
        {"owner": "n"},
        {"owner": "None"},
        {"": "Cardinality(mail) < 2", "mail": r"mail \cup {[to |-> n, number |-> at[n] % 2]}"},
    ),
    "n, m": (
        {"": "owner = n", "owner": "m"},
        {"at": "[at EXCEPT ![n] = at[m], ![m] = at[n]]"},
    ),
}
DOMAINS = {"n": "N", "n, m": "N", "note": "Notes"}
CLAIMS = (
    "at[n] = 1 ~> at[n] /= 1", "at[n] = 1 ~> at[n] = 2", "[]<>(at[n] /= #)",
    "<>P", "[]<>P", "<>[]P", "P ~> Q", "P ~> Q", r"[]<>P \/ <>[]Q", "[]<>P => []<>Q",
    r"[](P => <>(Q \/ []R))", "[](P => []Q)", "<>[]P => []<><<S>>_vars", "WF_vars(S)", "SF_vars(S)",
)  # fmt: skip


class _ModuleWriter:
    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.lines = [HEAD]
        self.steps: dict[str, str] = {}

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def test(self, nodes: str) -> str:
        about = self.random.choice(["", *(name for name in "nm" * 3 if name in nodes.split(", "))])
        return f"({self.random.choice(TESTS[about])})"

    def step(self, parameters: str, changes: dict[str, str]) -> None:
        changes = {**changes, "flips": "1 - flips" if self.chance(0.2) else "flips"}
        parts = [changes.get("", "TRUE"), *([self.test(parameters)] if self.chance(0.25) else [])]
        parts += [f"{it}' = {changes.get(it, it)}" for it in ("at", "owner", "mail", "flips")]
        name = f"Step{len(self.steps)}"
        self.steps[name] = parameters
        self.lines.append(f"{name}({parameters}) == " + r" /\ ".join(parts))

    def actions(self) -> None:
        is_locked = self.chance(0.5)
        for phase in range(3):
            changes = {"": f"at[n] = {phase}", "at": f"[at EXCEPT ![n] = {(phase + 1) % 3}]"}
            if is_locked and phase:
                changes[""] += r" /\ owner = None" if phase == 1 else ""
                changes["owner"] = "n" if phase == 1 else "None"
            self.step("n", changes)
        for parameters in self.random.choices(list(STEPS), k=self.random.randint(0, 3)):
            self.step(parameters, self.random.choice(STEPS[parameters]))
        if any("number" in line for line in self.lines[1:]):
            read = {"": r"note \in mail", "mail": r"mail \ {note}"}
            self.step("note", {**read, "at": "[at EXCEPT ![note.to] = note.number]"})

    def some(self, name: str) -> str:
        parameters = self.steps[name]
        return rf"(\E {parameters} \in {DOMAINS[parameters]} : {name}({parameters}))"

    def fairness(self, name: str) -> str:
        kind = self.random.choice(["WF", "WF", "SF"])
        parameters = self.steps[name]
        if self.chance(0.2):
            return f"{kind}_vars({self.some(name)})"
        return rf"(\A {parameters} \in {DOMAINS[parameters]} : {kind}_vars({name}({parameters})))"

    def claim(self) -> str:
        nodes = self.random.choice(["n", "n", "n", "n, m"])
        formula = self.random.choice(CLAIMS).replace("SF_", "sf_")
        parts = {letter: self.test(nodes) for letter in "PQR"}
        parts["S"] = f"Step{self.random.randrange(3)}(n)"
        formula = re.sub("[PQRS]", lambda found: parts[found[0]], formula).replace("sf_", "SF_")
        if nodes == "n" and self.chance(0.2):
            singled = rf"\A n \in {{First}} : {formula}", rf"\E n \in N : {formula}"
            return self.random.choices(singled, [1, 3])[0]
        return rf"\A {nodes} \in N : {formula}"

    def module(self, claims: int) -> str:
        self.actions()
        owner = self.random.choice(["owner = None", "owner = First", r"owner \in N"])
        start = rf"at = [n \in N |-> 0] /\ {owner} /\ mail = {{}} /\ flips = 0"
        steps = r" \/ ".join(map(self.some, self.steps))
        fair = [self.fairness(name) for name in self.steps if self.chance(0.8)]
        self.lines.append(r" /\ ".join([f"Spec == {start}", f"[][{steps}]_vars", *fair]))
        self.lines += [f"Claim{number} == {self.claim()}" for number in range(claims)]
        text = "\n".join([*self.lines, "===="])
        return re.sub("#", lambda _: str(self.random.randrange(3)), text)


def write_symmetric_module(folder: Path, seed: int, claims: int = 6) -> Path:
    """Write a module with its configuration, which declares the symmetry of three or four nodes."""
    writer = _ModuleWriter(seed)
    path = folder / "Generated.tla"
    path.write_text(writer.module(claims))
    nodes = "a, b, c, d" if seed % 6 == 1 else "a, b, c"
    lines = [
        f"SPECIFICATION Spec CONSTANTS N = {{{nodes}}} First = b None = None SYMMETRY Same",
        "CHECK_DEADLOCK FALSE",
        *(f"PROPERTY Claim{number}" for number in range(claims)),
        *(["CONSTRAINT Few"] if writer.chance(0.1) else []),
        *(["VIEW Seen"] if writer.chance(0.15) else []),
    ]
    path.with_suffix(".cfg").write_text("\n".join(lines))
    return path
