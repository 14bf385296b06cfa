"""The opening of a page: the typical run, the state machines and the commit."""

from __future__ import annotations

import contextlib
import subprocess
from dataclasses import replace
from functools import partial
from itertools import combinations
from pathlib import Path
from random import Random

import pytest

from quorate import api
from quorate.api.catalog.registry import find
from quorate.api.judging.opening import pictures
from quorate.api.judging.opening.commits import commit_with
from quorate.api.running.instances import runnable
from quorate.checkers.result import PYTHON, Verdict
from quorate.checkers.specs.sampling.machines import Cell, StateMachine
from quorate.reports.contents import DesignCommit, ProtocolReport, ReportedInstance
from quorate.reports.html import render
from quorate.reports.judged import PropertySource
from quorate.reports.pictures.layout import machine_layout
from quorate.reports.problems import WRONG, ReportedProblem, assurance
from quorate.tests.cli.specs import edited, write
from quorate.tests.reports.pages import Page, contents, job_result, pictured

ORDERS = """
from typing import Literal
from enum import Enum
from quorate.language import *

class Status(Enum):
    NEW = 1
    PAID = 2
    SENT = 3
    LOST = 4

@record
class Receipt:
    price: int

class Orders(Spec):
    clerks: Nodes
    status: dict[Node, Status] = each(Status.NEW)
    diary: list[Status] = []
    colour: str = "red"
    receipt: Receipt | None = None

    @action
    def pay(self, clerk: Node, colour: Literal["red", "blue"]) -> None:
        "A clerk takes the money."
        require(self.status[clerk] is Status.NEW)
        self.status[clerk] = Status.PAID
        self.diary.append(Status.PAID)
        self.colour = colour
        self.receipt = Receipt(1)

    @action
    def send(self, clerk: Node) -> None:
        require(self.status[clerk] is Status.PAID)
        self.status[clerk] = Status.SENT

    @crash
    def burn(self, clerk: Node) -> None:
        self.status[clerk] = Status.LOST

    @witness
    def lost(self) -> bool:
        return any(self.status[clerk] is Status.LOST for clerk in self.clerks)

    @witness
    def paid(self) -> bool:
        return any(self.status[clerk] is Status.PAID for clerk in self.clerks)

    @witness
    def sent(self) -> bool:
        return any(self.status[clerk] is Status.SENT for clerk in self.clerks)
"""

DOOR = r"""---- MODULE Door ----
(* A guest knocks, and the $host$ answers. *)
(* Nobody leaves.                          *)
CONSTANT Guests
VARIABLES pc, mail
Init == pc = [p \in Guests \cup {"host"} |-> IF p = "host" THEN "asleep" ELSE "out"] /\ mail = {}
Knock(g) == /\ pc[g] = "out"
            /\ pc' = [pc EXCEPT ![g] = "waiting"]
            /\ mail' = mail \cup {[type |-> "Knock", who |-> g]}
Leave(g) == pc[g] = "out" /\ pc' = [pc EXCEPT ![g] = "gone"] /\ UNCHANGED mail
Open(g) == /\ [type |-> "Knock", who |-> g] \in mail /\ pc["host"] = "asleep"
           /\ pc' = [pc EXCEPT !["host"] = "awake"]
           /\ mail' = mail \cup {[type |-> "Welcome"]}
Enter(g) == /\ [type |-> "Welcome"] \in mail /\ pc[g] = "waiting"
            /\ pc' = [pc EXCEPT ![g] = "in"] /\ UNCHANGED mail
Next == \E g \in Guests : Leave(g) \/ Knock(g) \/ Open(g) \/ Enter(g)
\* The host never goes out.
Home == pc["host"] # "out"
====
"""


def project(folder: Path, file: str, text: str, spec: str, instance: str) -> str:
    model = f'[model]\nname = "design"\ntitle = "A design"\nspec = "{spec}"\n'
    write(folder, "manifest.toml", f'{model}[[instances]]\nname = "small"\n{instance}\n')
    return str(write(folder, file, text))


def orders(folder: Path, text: str = ORDERS) -> str:
    return project(folder, "orders.py", text, "orders:Orders", "parameters = { clerks = 2 }")


def door(folder: Path, text: str = DOOR) -> str:
    write(folder, "Door.cfg", "INIT Init NEXT Next CONSTANT Guests = {a, b} INVARIANT Home")
    return project(folder, "Door.tla", text, "Door.tla", 'cfg = "Door.cfg"')


def plain_transitions(name: str, parameters: dict, variable: str) -> set[tuple[str, str, str]]:
    """The dumb twin: each change of an entry of a map, on each step of the whole graph."""
    instance = runnable(find(name), parameters, ())
    semantics = instance.evaluator()
    index = [variable.name for variable in instance.ir.variables].index(variable)
    states = list(semantics.initial_states())
    found = set()
    for state in states:
        for step in semantics.successors(state):
            if step.target not in states:
                states.append(step.target)
            for key, old in state[index].items():
                new = step.target[index][key]
                if old != new:
                    names = (getattr(value, "name", None) or str(value) for value in (old, new))
                    found.add((*names, step.label.action))
    return found


def drawn_transitions(*machines: StateMachine) -> set[tuple[str, str, str]]:
    return {
        (*pair, action)
        for machine in machines
        for pair, actions in machine.transitions.items()
        for action in actions
    }


@pytest.mark.slow
def test_the_run_is_that_of_the_witness_with_the_most_actions_and_no_fault(tmp_path: Path) -> None:
    run = pictured(orders(tmp_path)).pictures.run
    assert run.witness == "sent"
    assert [(row.action, row.enters) for row in run.rows] == [("pay", "PAID"), ("send", "SENT")]
    assert run.lanes == ("clerk1", "clerk2")
    assert "`receipt = Receipt(price=1)`" in run.rows[0].changes


def test_a_class_has_the_machine_of_a_plain_search_and_none_for_data(tmp_path: Path) -> None:
    name = orders(tmp_path)
    found = pictured(name).pictures
    (machine,) = found.machines
    assert drawn_transitions(machine) == plain_transitions(name, {"clerks": 2}, "status")
    assert (found.is_complete, machine.initial) == (True, ("NEW",))
    assert {target for _, target in machine.of_faults} == {"LOST"}


@pytest.mark.slow
def test_a_module_has_a_machine_for_each_role_and_a_run_of_its_main_actions(tmp_path: Path) -> None:
    name = door(tmp_path)
    protocol = pictured(name)
    guests, host = protocol.pictures.machines
    assert drawn_transitions(guests, host) == plain_transitions(name, {}, "pc")
    assert host.states == ("asleep", "awake")
    run = protocol.pictures.run
    arrows = [
        (run.lanes[row.source], row.text, run.lanes[row.target])
        for row in run.rows
        if row.source is not None
    ]
    guest = arrows[0][0]
    assert arrows == [(guest, "Knock", "system"), ("system", "Welcome", guest)]
    page = render(contents(protocol))
    assert "A short run that takes the main actions" in page
    assert "The arrows are all transitions" in page


def test_a_module_is_described_by_its_comments(tmp_path: Path) -> None:
    model = find(door(tmp_path))
    texts = model.texts(runnable(model, {}, ()))
    assert texts.about == ("A guest knocks, and the `host` answers. Nobody leaves.",)
    assert texts.comments == {"Home": "The host never goes out."}


@pytest.mark.slow
def test_a_partial_search_says_so_and_invents_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(pictures, "MOST_STEPS", 8)
    name = door(tmp_path)
    protocol = pictured(name)
    assert drawn_transitions(*protocol.pictures.machines) < plain_transitions(name, {}, "pc")
    assert "come from a partial search" in render(contents(protocol))


def test_pictures_are_cached_until_the_spec_changes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = door(tmp_path)
    first = pictured(name).pictures
    with monkeypatch.context() as patch:
        patch.delattr(pictures, "SampledGraph")
        assert pictured(name).pictures == first
    door(tmp_path, edited(DOOR, ('"awake"', '"up"')))
    assert pictured(name).pictures.machines[1].states == ("asleep", "up")


def test_the_words_in_pictures_stay_text(tmp_path: Path) -> None:
    hostile = "<img src=x>'"
    text = DOOR.replace('"waiting"', f'"{hostile}"').replace('"Welcome"', f'"{hostile}\\""')
    page = render(contents(pictured(door(tmp_path, text))))
    assert page.count("&lt;img src=x&gt;") >= 3
    assert "img" not in {tag for tag, _ in Page(page).elements}


@pytest.mark.parametrize("seed", range(12))
def test_no_box_of_a_machine_covers_another_or_leaves_the_picture(seed: int) -> None:
    random = Random(seed)
    states = [f"state{'e' * random.randrange(30)}{n}" for n in range(random.randint(2, 10))]
    pairs = [tuple(random.sample(states, 2)) for _ in range(random.randint(1, 16))]
    transitions = {pair: ("act" * random.randint(1, 12),) * random.randint(1, 6) for pair in pairs}
    machine = StateMachine((Cell("x"),), True, tuple(states[:2]), transitions)
    layout = machine_layout(machine)
    assert len(layout.boxes) == len(machine.states) + len(transitions)
    for box in layout.boxes:
        assert box.width / 2 <= box.x <= layout.width - box.width / 2
        assert box.height / 2 <= box.y <= layout.height - box.height / 2
    for box, other in combinations(layout.boxes, 2):
        is_beside = 2 * abs(box.x - other.x) >= box.width + other.width
        assert is_beside or 2 * abs(box.y - other.y) >= box.height + other.height


def git_in(folder: Path, *words: str) -> str:
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True).stdout.decode()


@pytest.mark.slow
def test_the_commit_is_named_only_for_files_that_it_has(tmp_path: Path) -> None:
    git = partial(git_in, tmp_path)
    spec = write(tmp_path, "spec.py", "")
    assert commit_with(spec) is None
    git("init", "-q")
    git("add", ".")
    assert commit_with(spec) is None
    git("commit", "-qm", "A <design>")
    code = write(tmp_path, "code.py", "")
    clean = DesignCommit(git("rev-parse", "--short", "HEAD").strip(), "A <design>")
    assert commit_with(spec, [spec, tmp_path.parent / "outside.py"]) == clean
    assert commit_with(code) is None
    assert commit_with(spec, [code]).has_changes
    spec.write_text("changed")
    changed = commit_with(spec)
    assert changed == replace(clean, has_changes=True)

    protocol = pictured(door(tmp_path))
    assert "no git commit was found" in render(contents(protocol))
    page = render(contents(replace(protocol, commit=changed)))
    assert f"<code>{clean.name}</code> “A &lt;design&gt;”" in page
    assert "with uncommitted changes" in page


@pytest.mark.slow
@pytest.mark.parametrize("ignored", ["", "prices.py"])
def test_a_module_that_the_spec_imports_has_to_be_committed(tmp_path: Path, ignored: str) -> None:
    def has_changes() -> bool:
        return api.report(name, out=None, trials=0).evidence.protocols[0].commit.has_changes

    name = orders(tmp_path, f"from prices import PRICE\n{edited(ORDERS, ('t(1)', 't(PRICE)'))}")
    write(tmp_path, ".gitignore", ignored)
    git_in(tmp_path, "init", "-q")
    git_in(tmp_path, "add", ".")
    git_in(tmp_path, "commit", "-qm", "Without the prices")
    write(tmp_path, "prices.py", "PRICE = 1")
    write(tmp_path, "scratch.py", "")
    with contextlib.chdir(tmp_path):
        assert has_changes()
        git_in(tmp_path, "add", "-f", "prices.py")
        git_in(tmp_path, "commit", "-qm", "With them")
        assert not has_changes()


def test_a_source_in_another_repository_has_to_be_committed_there(tmp_path: Path) -> None:
    manifest, spec = (write(tmp_path / name, name, "") for name in ("manifest", "spec"))
    for file in manifest, spec:
        git_in(file.parent, "init", "-q")
        git_in(file.parent, "add", ".")
        git_in(file.parent, "commit", "-qm", "First")
    assert not commit_with(manifest, sources=[spec]).has_changes
    spec.write_text("changed")
    assert commit_with(manifest, sources=[spec]).has_changes


HUGE = """
from enum import Enum
from quorate.language import *

class Size(Enum):
    SMALL = 1
    LARGE = 2
    HUGE = 3

class Orders(Spec):
    clerks: Nodes
    size: Size = Size.SMALL
    amount: int = 1

    @action
    def grow(self) -> None:
        require(self.size is not Size.HUGE)
        self.amount *= 2**40
        self.size = Size.LARGE if self.size is Size.SMALL else Size.HUGE

    @invariant
    def is_positive(self) -> bool:
        return self.amount > 0
"""


def test_a_step_that_compiled_code_cannot_take_is_drawn_or_said_to_be_missing(
    tmp_path: Path,
) -> None:
    name = orders(tmp_path, HUGE)
    assert not pictured(name).pictures.is_complete
    found = pictures.pictures_of(find(name), [holding("small", engine=PYTHON)], 600, cache=True)
    assert (found.is_complete, found.machines[0].states) == (True, ("SMALL", "LARGE", "HUGE"))


def module(folder: Path, body: str, cfg: str = "") -> str:
    write(folder, "M.cfg", f"INIT Init NEXT Next CONSTANT Procs = {{a, b}} {cfg}")
    text = f"---- MODULE M ----\nEXTENDS Naturals\nCONSTANT Procs\n{body}\n====\n"
    return project(folder, "M.tla", text, "M.tla", 'cfg = "M.cfg"')


def test_a_step_says_what_a_set_gains(tmp_path: Path) -> None:
    body = r"""VARIABLE seen
Init == seen = {}
See == seen = {} /\ seen' = {1}
Swap == seen = {1} /\ seen' = {2}
Next == See \/ Swap"""
    rows = pictured(module(tmp_path, body)).pictures.run.rows
    assert [row.changes for row in rows] == [("`seen gains 1`",), ("`seen loses 1, gains 2`",)]


def test_a_run_takes_no_step_that_the_action_constraint_forbids(tmp_path: Path) -> None:
    body = r"""VARIABLES n, done
Init == n = 0 /\ done = FALSE
Count == n < 2 /\ n' = n + 1 /\ UNCHANGED done
Finish == ~done /\ done' = TRUE /\ UNCHANGED n
Next == Count \/ Finish
Late == done' # done => n = 2"""
    run = pictured(module(tmp_path, body, "ACTION_CONSTRAINT Late")).pictures.run
    assert [row.action for row in run.rows] == ["Count", "Count", "Finish"]


@pytest.mark.parametrize("value", ["[why |-> 1]", "None"])
def test_no_machine_is_drawn_if_a_value_has_no_name_of_its_own(tmp_path: Path, value: str) -> None:
    body = rf"""CONSTANT None VARIABLE x
Init == x = [p \in Procs |-> "idle"]
Start(p) == x' = [x EXCEPT ![p] = "None"]
Fail(p) == x' = [x EXCEPT ![p] = {value}]
Next == \E p \in Procs : Start(p) \/ Fail(p)"""
    assert not pictured(module(tmp_path, body, "None = None")).pictures.machines


def test_a_lane_does_not_enter_the_state_of_another(tmp_path: Path) -> None:
    body = r"""VARIABLES x, seen
Init == x = [p \in Procs |-> "up"] /\ seen = [p \in Procs |-> 0]
Evict(p, q) == p # q /\ x' = [x EXCEPT ![q] = "out"] /\ seen' = [seen EXCEPT ![p] = 1]
Next == \E p, q \in Procs : Evict(p, q)"""
    (row,) = pictured(module(tmp_path, body)).pictures.run.rows
    assert not row.enters
    assert '`x[b] = "out"`' in row.changes


@pytest.mark.slow
@pytest.mark.parametrize(("other", "text"), [("p", "Stop"), ("q", "mail")])
def test_an_inferred_arrow_says_so_and_names_no_other_record(
    tmp_path: Path, other: str, text: str
) -> None:
    body = rf"""VARIABLES mail, done
Init == mail = {{}} /\ done = {{}}
Send(p, q) == /\ p # q /\ mail = {{}} /\ UNCHANGED done
              /\ mail' = {{[type |-> "Go", to |-> {other}], [type |-> "Stop", to |-> q]}}
Take(q) == /\ \E m \in mail : m.type = "Stop" /\ m.to = q
           /\ done' = {{q}} /\ UNCHANGED mail
Next == \E q \in Procs : Take(q) \/ \E p \in Procs : Send(p, q)"""
    protocol = pictured(module(tmp_path, body))
    assert protocol.pictures.run.rows[-1].text == text
    assert "A dashed arrow is inferred" in render(contents(protocol))


@pytest.mark.slow
def test_data_gets_no_idle_lane(tmp_path: Path) -> None:
    files = "clerks: Nodes\n    files: Nodes = parameter(2, data=True)"
    run = pictured(orders(tmp_path, edited(ORDERS, ("clerks: Nodes", files)))).pictures.run
    assert run.lanes == ("clerk1", "clerk2")


def judged_design(*cases: ReportedInstance) -> ProtocolReport:
    declared = tuple(PropertySource(name, "always", "", "", 0) for name in "ab")
    return ProtocolReport("design", "", "", (), cases, declared=declared)


def holding(
    instance: str, *, engine: str = "explore", is_proof: bool = False, **answers: str
) -> ReportedInstance:
    job = job_result("design", instance, Verdict.HOLDS, answers)
    proof = replace(job.result.proof, obligations=("one",) * is_proof)
    result = replace(job.result, engine=engine, proof=proof)
    return ReportedInstance(replace(job, evidence=replace(job.evidence, result=result)))


@pytest.mark.parametrize(
    ("cases", "told"),
    [
        (
            [holding("small", a="holds", b="holds"), holding("small", is_proof=True, a="holds")],
            "2 claims in 1 small instance,",
        ),
        (
            [holding("small", a="holds"), holding("small", is_proof=True, b="holds")],
            "1 claim in 1 small instance; 1 more is proved;",
        ),
        ([holding("small", is_proof=True, a="holds", b="holds")], "2 claims by a proof,"),
        (
            [holding("small", a="holds", b="inconclusive")],
            "1 claim in 1 small instance; 1 more is not decided;",
        ),
    ],
)
def test_the_first_sentence_counts_each_claim_and_no_proof_as_an_instance(cases, told) -> None:
    assert assurance([judged_design(*cases)]).startswith(f"The design satisfies {told}")


def test_the_index_is_no_greener_than_the_page_of_a_design(monkeypatch: pytest.MonkeyPatch) -> None:
    design = judged_design(holding("small", a="holds", b="holds"))
    empty = ReportedProblem(WRONG, "The claim a says nothing.", "design/review")
    monkeypatch.setattr("quorate.reports.html.problems", lambda _: [empty])
    page = render(contents(design, replace(design, name="other")))
    index = page.partition('class="data index"')[2].partition("</table>")[0]
    assert ("symbol good" in index, "1 wrong" in index) == (False, True)
