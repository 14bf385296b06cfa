"""The crashes and overlaps of a program, and the findings for its panics, hangs and deaths."""

import platform
import shutil
import sys
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import EXAMPLES
from quorate.checkers.code.conformance.plan.rounds import Amount
from quorate.checkers.code.conformance.programs.overlaps import OverlapTrials
from quorate.harness.programs import session
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, quick_cases, when_deep
from quorate.tests.harness.programs.driving import HERE as PROGRAMS

__all__ = ["own_imports", "quorate"]
pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has seccomp")


@pytest.fixture
def run(quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=400,schedules=60")
    shutil.copytree(EXAMPLES / "names/spec", ".", dirs_exist_ok=True)
    manifest = Path("manifest.toml")
    manifest.write_text(manifest.read_text().partition("[[implementations]]")[0])
    shutil.copy(Path(__file__).with_name("registry.py"), ".")
    shutil.copy(PROGRAMS / "steps_library.py", ".")

    def against(words, *command):
        return quorate(*command, "--against", f"exec:{sys.executable} -S registry.py {words}")

    return against


@pytest.fixture
def conform(run):
    def in_stage(words, stage, *options):
        limits = "--time-limit", 900, "--workers", 1, "--fail-fast"
        return run(words, "conform", "Names.tla", "--stages", stage, *limits, *options)

    return in_stage


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", ["clean_shutdown", "sqlite wal", *when_deep("", "sqlite", "no_sync keeps_power")]
)
def test_right_code_survives_each_crash(conform, monkeypatch, words):
    monkeypatch.setenv("QUORATE_COUNTS", by_depth("runs=0,crashes=100", "runs=0"))
    ran = conform(words, "crashes", "--json", "-")
    assert ran.status == 0, ran
    assert {"answer", "write"} <= ran.json["crash_points"].keys()
    assert ran.json["doubts"] == []


@quick_cases("logs_first-after the refusal of Register")
@pytest.mark.parametrize(
    ("mistake", "reason"),
    [
        ("no_sync", "the file was not synced"),
        ("late_sync", "after the answer to Register"),
        ("in_place", "in the middle of Compact"),
        ("no_folder_sync", "the folder was not synced"),
        ("torn_record", "is torn after"),
        ("logs_first", "after the refusal of Register"),
        *when_deep(("sqlite no_sync", "was not synced")),
    ],
)
def test_a_mistake_of_durability_is_found_and_replayed(run, conform, mistake, reason):
    ran = conform(mistake, "crashes", "--json", "-")
    assert ran.status == 1, ran
    (group,) = ran.json["groups"]
    assert reason in group["reason"]
    assert run(mistake, "replay", group["trace"]).status == 1
    assert run("", "replay", group["trace"]).status == 0


@pytest.mark.slow
def test_code_that_repeated_restarts_spoil_is_a_doubt(conform):
    ran = conform("keeps_power two_starts", "crashes", "--json", "-")
    remedies = {x["remedy"] for x in ran.json["doubts"] if x["kind"] == "unjudged_fault"}
    assert (ran.status, remedies) == (3, {"repair the code, or give each node a folder of its own"})


@pytest.mark.slow
def test_code_that_its_fifth_start_spoils_fails_in_longer_runs(conform, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=20")
    ran = conform("keeps_power five_starts", "larger")
    assert ran.status == 1, ran


POST = """
from quorate.language import Spec, action, crash, drop, invariant, require

class Post(Spec):
    lossy: bool
    is_debited: bool = False
    network: set[int] = set()

    @action
    def debit(self) -> None:
        require(not self.is_debited)
        self.is_debited = True
        self.network.add(1)

    @drop
    def lose(self) -> None:
        require(self.lossy)
        self.network.clear()

    @crash
    def reboot(self) -> None:
        pass

    @invariant
    def is_conserved(self) -> bool:
        return self.is_debited == (1 in self.network)
"""
BANK = """
import os, sys
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.folder = folder

    def apply(self, action):
        for name in sys.argv[1:] if action == "debit" else ():
            open(f"{self.folder}/{name}", "w").close()
            os.sync()

    def project(self):
        names = " ".join(os.listdir(self.folder))
        return {"is_debited": "debit" in names, "network": [1] * ("outbox" in names)}

serve(Glue, 600, plain=True, message_variables=["network"])
"""


@pytest.mark.slow
@pytest.mark.parametrize(("files", "is_broken"), [("debit outbox", True), ("debit+outbox", False)])
def test_a_claim_that_a_lost_message_breaks_is_a_doubt(run, monkeypatch, files, is_broken):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=20")
    Path("post.py").write_text(POST)
    Path("registry.py").write_text(BANK)
    options = "--set", "lossy=false", "--stages", "crashes"
    ran = run(files, "conform", "post.py", *options, "--json", "-")
    assert ran.status == (3 if is_broken else 0), ran
    undecided = ran.omissions("undecided_step")
    assert any("is_conserved" in subject for subject in undecided) is is_broken
    assert ran.omissions("unsent_message") == ["lossy"] * is_broken


SAVED = {
    "Saved.tla": "---- MODULE Saved ----\nVARIABLE saved\nInit == saved = FALSE\n"
    "Save == saved' = TRUE\nRestart == UNCHANGED saved\nNext == Save \\/ Restart\n====\n",
    "Saved.cfg": "INIT Init NEXT Next\n",
    "Saved.manifest.toml": '[model]\nname = "saved"\nspec = "Saved.tla"\ntitle = "Saved"\n'
    '[kinds]\nSave = "request"\nRestart = "restart"\n',
    "saved.py": """
from quorate.language import Spec, request, restart

class Saved(Spec):
    saved: bool = False

    @request
    def save(self) -> None:
        self.saved = True

    @restart
    def reopen(self) -> None:
        pass
""",
}
UNSYNCED = """
import os
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.file = folder + "/saved"

    def apply(self, action):
        if action.lower() == "save":
            open(self.file, "w").close()

    def project(self):
        return {"saved": os.path.exists(self.file)}

serve(Glue, 600, plain=True)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("spec", "status"), [("Saved.tla", 1), ("saved.py", 3)])
def test_a_restart_without_a_crash_does_not_pass_code_that_never_syncs(run, spec, status):
    Path("manifest.toml").unlink()
    Path("registry.py").write_text(UNSYNCED)
    for name, text in SAVED.items():
        if name.startswith(spec[0]):
            Path(name).write_text(text)
    ran = run("", "conform", spec, "--stages", "transitions,crashes", "--fail-fast")
    assert ran.status == status, ran


JOURNAL = """
from quorate.language import Spec, action, crash, require

class Journal(Spec):
    journal: bool = False
    table: bool = False

    @action
    def deposit(self) -> None:
        require(not (self.journal or self.table))
        self.journal = True

    @crash
    def reboot(self) -> None:
        self.table = self.table or self.journal
        self.journal = False
"""
RECOVERY = """
import os, sys
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.folder = folder

    def apply(self, action):
        if action == "deposit":
            self.change("journal")
        elif self.project()["journal"]:
            for name in sys.argv[1:]:
                self.change(name)

    def change(self, name):
        if name == "clear":
            os.remove(f"{self.folder}/journal")
        else:
            open(f"{self.folder}/{name}", "w").close()
        os.sync()

    def project(self):
        return {name: name in os.listdir(self.folder) for name in ("journal", "table")}

serve(Glue, 600, plain=True)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("order", "doubts"), [("clear table", 1), ("table clear", 0)])
def test_a_restart_must_complete_an_interrupted_one(run, monkeypatch, order, doubts):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0,crashes=40")
    Path("journal.py").write_text(JOURNAL)
    Path("registry.py").write_text(RECOVERY)
    ran = run(order, "conform", "journal.py", "--stages", "crashes", "--json", "-")
    assert [doubt["subject"] for doubt in ran.json["doubts"]] == ["`table` in reboot"] * doubts


def test_right_code_survives_each_overlap(conform):
    ran = conform("", "overlaps", "--json", "-")
    assert "steps that reach the code during Recover" in ran.omissions("out_of_scope")
    assert ran.status == 0, ran
    assert ran.json["overlaps"]["cases"] > 5
    assert any("without a file call" in subject for subject in ran.omissions("sample"))


@pytest.mark.slow
def test_a_race_is_found_while_a_step_is_held_and_says_how_often_it_repeats(run, conform):
    ran = conform("race", "overlaps", "--json", "-")
    assert ran.status == 1, ran
    (group,) = ran.json["groups"]
    assert "is held before" in group["reason"]
    assert " of 10 runs" in group["reason"]
    assert run("race", "replay", group["trace"]).status == 1
    assert run("", "replay", group["trace"]).status == 0


@quick_cases("n1-log-was not synced")
@pytest.mark.parametrize(
    ("folder", "said"), [("n1-log", "was not synced"), ("log", "no crash of the spec names log")]
)
def test_a_crash_strikes_the_folders_of_its_node_and_names_others(conform, folder, said):
    with_a_node(folder)
    assert said in conform("no_sync", "crashes").out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("folders", "status", "said"),
    [
        ('Crash = "{n}, log"', 1, "was not synced"),
        ('Crash = "{n}, logs"', 2, "did you mean"),
        ('Crash = "{m}"', 2, "unknown parameter"),
        ('Recover = "log"', 2, "unknown crash"),
    ],
)
def test_the_manifest_declares_the_folders_of_a_crash(run, quorate, folders, status, said):
    with_a_node("log")
    command = f'command = ["{sys.executable}", "-S", "registry.py", "no_sync"]'
    with Path("manifest.toml").open("a") as manifest:
        manifest.write(f'[[implementations]]\nname = "code"\n{command}\nfolders = {{ {folders} }}')
    ran = quorate("conform", "Names.tla", "--stages", "crashes", "--workers", 1, "--fail-fast")
    assert (ran.status, said in " ".join(f"{ran.out} {ran.err}".split())) == (status, True), ran


def with_a_node(folder):
    """Gives the crash the node n1, and the code a further folder for its files."""
    spec = Path("Names.tla")
    text = spec.read_text().replace("Crash ==", "Crash(n) ==")
    spec.write_text(text.replace("Crash \\/", '(\\E n \\in {"n1"} : Crash(n)) \\/'))
    code = Path("registry.py")
    folders = f'self.folder = folder + "/{folder}"; os.mkdir(folder + "/n1"); os.mkdir(self.folder)'
    code.write_text(
        code.read_text().replace(
            "self.folder = folder\n        self.names", f"{folders}; self.names"
        )
    )


@pytest.mark.slow
def test_a_set_of_strings_grows(conform, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=6")
    model = Path("Names.cfg")
    model.write_text(model.read_text().replace("n1, n2", '"n1", "n2"'))
    ran = conform("", "larger", "--json", "-")
    assert ran.status == 0, ran
    assert ran.json["larger"]["reached"]["Name"] >= 3


@pytest.mark.slow
def test_a_system_without_the_watcher_is_a_doubt(conform, monkeypatch):
    monkeypatch.setattr(platform, "release", lambda: "4.19.0")
    ran = conform("no_sync", "crashes", "--json", "-")
    assert ran.doubts == {"unjudged_fault": ["any step"]}
    assert "Linux 5.5" in ran.omissions("unjudged_fault", "text")[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mistake", "reason"),
    [
        ("panic", "LookupError('no release') (registry.py:{line})"),
        ("death", "ended by signal 6"),
        ("hang", "no answer within"),
    ],
)
def test_a_failure_of_the_process_is_a_finding_with_its_steps(
    conform, monkeypatch, mistake, reason
):
    monkeypatch.setattr(session, "GRACE", 0)
    line = Path("registry.py").read_text().partition("# the panic")[0].count("\n") + 1
    ran = conform(mistake, "transitions")
    assert ran.status == 1, ran
    assert reason.format(line=line) in ran.out
    assert ran.out.index("Register(") < ran.out.rindex("Release(")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "said"),
    [("leak locked_state", "in `project`: no answer"), ("leak", "it has just refused")],
)
def test_a_lock_that_a_refusal_keeps_fails(conform, monkeypatch, words, said):
    monkeypatch.setattr(session, "GRACE", 0)
    ran = conform(words, "guards")
    assert (ran.status, said in ran.out) == (1, True), ran


SEATS = r"""---- MODULE Seats ----
EXTENDS Naturals, Sequences
VARIABLE taken
Init == taken = <<>>
Book(s) == Len(taken) < 3 /\ taken' = Append(taken, s)
Next == \E s \in {"a", "b"} : Book(s)
===="""
BOOKING = """
import os
from steps_library import serve

class Glue:
    def __init__(self, folder, constants):
        self.taken = []

    def apply(self, action, seat):
        os.sync()
        self.taken.append(seat)

    def project(self):
        return {"taken": self.taken}

serve(Glue, 600, plain=True, concurrent=True)
"""


@pytest.mark.slow
def test_the_plan_has_two_steps_that_compete_for_the_last_place(run, quorate, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "runs=0")
    planned = []
    monkeypatch.setattr(Amount, "take", lambda _, rounds, *rest: planned.extend(rounds.first))
    monkeypatch.setattr(OverlapTrials, "failure", lambda _: None)
    Path("Seats.tla").write_text(SEATS)
    Path("Seats.cfg").write_text("INIT Init NEXT Next")
    Path("booking.py").write_text(BOOKING)
    options = "--stages", "transitions,overlaps", "--against", f"exec:{sys.executable} booking.py"
    quorate("conform", "Seats.tla", *options)
    pairs = [case for case in planned if len(case.steps) == 2]
    assert any(len(case.labels) == 2 for case in pairs)
