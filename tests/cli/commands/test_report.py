"""`quorate report`: from models or a configuration to a page and an exit status."""

from __future__ import annotations

import html
import re
import subprocess
from pathlib import Path

import pytest

from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, MANIFEST, edited, write

QUICK = ("--workers", "1", "--trials", "0")


def test_a_report_tells_what_is_not_as_expected(quorate: Quorate, lock: str) -> None:
    folder = Path(lock.partition(":")[0]).parent
    write(folder, "manifest.toml", MANIFEST.replace("length = 3", "length = 4"))
    ran = quorate("report", lock, "--out", "page.html", "--no-cache", *QUICK)
    assert ran.status == 1
    verdict, page = ran.out.splitlines()
    assert verdict.endswith("for stolen: exclusive: expected 3 steps (length = 4), got 2.")
    assert page == "page.html"
    page = Path("page.html").read_text(encoding="utf-8")
    assert "exclusive: expected 3 steps (length = 4), got 2" in page


@pytest.mark.slow
def test_what_cannot_be_loaded_is_on_the_page_too(
    quorate: Quorate, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    write(tmp_path, "lock.py", LOCK.replace("sum(1 for", "hash(1 for"))
    write(tmp_path, "manifest.toml", MANIFEST)
    config = write(tmp_path, "ci.toml", 'manifests = ["manifest.toml"]')
    ran = quorate("report", "--config", str(config), "--out", "page.html", *QUICK)
    assert ran.status == 2
    assert 'class="problems missing"' in Path("page.html").read_text()


@pytest.mark.slow
def test_on_stdout_there_is_the_page_and_nothing_else(quorate: Quorate, lock: str) -> None:
    folder = Path(lock.partition(":")[0]).parent
    write(folder, "manifest.toml", MANIFEST.replace("length = 3", "length = 4"))
    ran = quorate("report", lock, "--out", "-", *QUICK)
    assert ran.out.startswith("<!doctype html>")
    assert ran.out.rstrip().endswith("</html>")
    assert ran.err.startswith("The design ")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "problem"),
    [
        (["two-phase"], "unknown model 'two-phase'"),
        (["two-phase-commit", "--out", "."], "--out .: is a folder"),
        (["two-phase-commit", "--out", "not/there.html"], "does not exist"),
        (["two-phase-commit", "--since", "HEAD"], "--since: not a git repository"),
        (["quorate.tests.cli.specs:Lock"], "Lock"),
    ],
)
def test_what_is_wrong_is_said_before_anything_is_judged(
    quorate: Quorate, words: list[str], problem: str
) -> None:
    ran = quorate("report", *words)
    assert ran.status == 2
    assert problem in ran.err


def rows(page: str, table: str) -> list[str]:
    """The text of each row of a table."""
    body = page[page.index(f'class="data {table}"') :].partition("</table>")[0]
    texts = (re.sub(r"<[^>]*>", " ", "<" + row) for row in body.split("<tr")[2:])
    return [" ".join(html.unescape(text).split()) for text in texts]


def git(*words: str) -> str:
    command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *words]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


@pytest.mark.slow
def test_since_shows_what_a_change_did_and_leaves_the_tree_alone(quorate: Quorate) -> None:
    here = Path()
    manifest = MANIFEST.partition('[[instances]]\nname = "stolen"')[0]
    write(here, "pyproject.toml", '[tool.quorate]\nmanifests = ["specs"]')
    write(here, "specs/lock.py", LOCK)
    write(here, "specs/manifest.toml", manifest)
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "A <lock>")
    broken = edited(LOCK, ("self.steal or", "self.limit > 0 or"), ("def held", "def taken"))
    write(here, "specs/lock.py", broken)
    git("add", "specs/lock.py")
    index = Path(".git/index").read_bytes()
    assert "no revision '--all'" in quorate("report", "--since=--all").err
    ran = quorate("report", "--since", "HEAD", "--out", "-", *QUICK)
    assert ran.status == 1
    assert "A &lt;lock&gt;</h2>" in ran.out
    found = rows(ran.out, "changes")
    assert "Verdict: exclusive changed holds violated" in found
    for start in (
        "Counterexample: three new",
        "Claim: held gone",
        "Claim: taken new",
        "States: three changed 4",
    ):
        assert any(row.startswith(start) for row in found), start
    assert not any(row.startswith("Claim: exclusive") for row in found)
    assert (Path("specs/lock.py").read_text(), Path(".git/index").read_bytes()) == (broken, index)


COUNT = """
from quorate.language import *

MOST = 2

class Count(Spec):
    top: int
    n: int = 0

    @action
    def up(self) -> None:
        require(self.n < self.top)
        self.n += 1

    def level(self) -> int:
        return self.n

    @invariant
    def low(self) -> bool:
        return self.level() <= MOST

    @invariant
    def natural(self) -> bool:
        return self.n >= 0
"""
COUNTS = """
[model]
name = "count"
title = "A count"
spec = "count:Count"

[[instances]]
name = "one"
parameters = { top = 1 }
"""


@pytest.mark.slow
def test_since_shows_a_promise_that_got_weaker_and_still_holds(quorate: Quorate) -> None:
    here = Path()
    write(here, "count.py", COUNT)
    write(here, "manifest.toml", COUNTS)
    git("init", "-q")
    git("add", ".")
    git("commit", "-qm", "A count")
    write(here, "count.py", edited(COUNT, ("return self.n\n", "return 0\n"), ("T = 2", "T = 9")))
    write(here, "manifest.toml", COUNTS.replace("top = 1 }", 'top = 2 }\nproperties = ["low"]'))
    ran = quorate("report", "count.py", "--since", "HEAD", "--out", "-", *QUICK)
    assert set(rows(ran.out, "changes")) >= {
        (
            "Claim: Count.level, which a claim uses changed "
            "def level(self) -> int: return self.n def level(self) -> int: return 0"
        ),
        "Claim: MOST, which a claim uses changed 2 9",
        "Claim: checked in one changed low, natural low",
        "Assumption: parameters of one changed top=1 top=2",
    }


@pytest.mark.slow
def test_a_known_problem_is_in_the_verdict(quorate: Quorate) -> None:
    three = 'name = "three"\nparameters = { top = 3 }\nexpected = "violated"\nviolates = "low"'
    write(Path(), "count.py", COUNT)
    write(Path(), "manifest.toml", f"{COUNTS}[[instances]]\n{three}")
    ran = quorate("report", "count.py", "--out", "page.html", *QUICK)
    assert "1 more fails where that is expected;" in " ".join(ran.out.split())


MAIL = """
from quorate.language import *

class Mail(Spec):
    twice: bool = parameter(False)  # it may come again
    got: int = 0
    waves: bool = False

    arrives = weak_fairness("arrive")
    greets = weak_fairness("wave")

    @action
    def arrive(self) -> None:
        require(self.got < (2 if self.twice else 1))
        self.got += 1

    @action
    def wave(self) -> None:
        self.waves = True

    @invariant
    def once(self) -> bool:
        return self.got <= 1

    @eventually
    def delivered(self) -> bool:
        return self.got > 0
"""


@pytest.mark.slow
def test_each_assumption_stands_once_with_what_breaks_without_it(quorate: Quorate) -> None:
    write(Path(), "mail.py", MAIL)
    instances = '[[instances]]\nname = "a"\nparameters = {}\n'
    model = '[model]\nname = "mail"\ntitle = "Mail"\nspec = "mail:Mail"\n'
    write(Path(), "manifest.toml", model + instances + instances.replace('"a"', '"b"'))
    ran = quorate("report", "mail.py", "--out", "-", "--workers", "1", "--trials", "600")
    assert ran.status == 0
    told = [one.replace(" the instance", "") for one in rows(ran.out, "assumptions")[:3]]
    harmless = "In a, nothing breaks. In b, nothing breaks."
    meaning = "twice means: it may come again"
    assert [one.removesuffix(". See how") for one in told] == [
        "arrives for delivered weak fairness of arrive In a, the design breaks delivered",
        f"twice=false {meaning} In a with twice=true, the design breaks once",
        f"greets for delivered weak fairness of wave {harmless}",
    ]
    assert ran.out.count("weak fairness of wave") == 1
    assert 'id="mail/without/2"' in ran.out


@pytest.mark.slow
def test_a_spec_without_a_manifest_is_tried_with_its_flaws(quorate: Quorate, lock: str) -> None:
    own = Path(lock.partition(":")[0])
    own.write_text(edited(LOCK, ("    reentrant: bool = parameter(False)\n", "")))
    ran = quorate("report", lock, "--set", "clients=3", "--out", "-", "--trials", "600")
    assert ran.status == 0
    first = rows(ran.out, "assumptions")[0]
    assert first.startswith("The mistake steal is not made a client takes the lock while")
    assert "In the instance clients-3 with this mistake, the design breaks" in first
    command = re.search("quorate (check .*?)</code>", re.sub("</?span>", "", ran.out))
    assert quorate(*command[1].split()).status == 1


@pytest.mark.slow
def test_the_parameter_that_matters_is_told_apart_from_the_others(quorate: Quorate) -> None:
    write(Path(), "mail.py", edited(MAIL, ("    got:", "    stamps: int = parameter(1)\n    got:")))
    manifest = """
        model = { name = "mail", title = "Mail", spec = "mail:Mail" }
        [[instances]]
        name = "a"
        parameters = {}
        properties = ["once"]
        [[instances]]
        name = "b"
        parameters = { twice = true, stamps = 2 }
        properties = ["once"]
        expected = "violated"
        violates = "once"
    """
    write(Path(), "manifest.toml", manifest)
    ran = quorate("report", "mail.py", "--out", "-", "--workers", "1", "--trials", "600")
    assert [one.split()[0] for one in rows(ran.out, "assumptions")] == ["twice=false", "Only"]


QUORUMS = """
from quorate.language import *

class Quorums(Spec):
    servers: Nodes = parameter(3)
    size: int = parameter(2)
    patience: int = parameter(1)
    votes: Map[Node, int] = each(0)

    @assume
    def majority(self) -> bool:
        "A quorum is a majority."
        return 2 * self.size > len(self.servers)

    @assume
    def patient(self) -> bool:
        "Servers wait."
        return self.patience > 0

    @action
    def vote(self, server: Node) -> None:
        require(self.votes[server] == 0)
        self.votes[server] = choose([1, 2])

    def wins(self, value: int) -> bool:
        return sum(1 for one in self.servers if self.votes[one] == value) >= self.size

    @invariant
    def one_winner(self) -> bool:
        return not (self.wins(1) and self.wins(2))
"""


@pytest.mark.slow
def test_a_condition_on_the_parameters_is_tried_where_it_is_false(quorate):
    write(Path(), "quorums.py", QUORUMS)
    page = quorate("report", "quorums.py", "--out", "-", "--workers", "1", "--trials", "600").out
    majority, patient, _ = rows(page, "assumptions")
    assert majority.startswith("A quorum is a majority")
    assert "with servers=4, the design breaks one_winner" in majority
    assert "with patience=0, nothing breaks" in patient
    assert quorate("check", "quorums.py", "--set", "servers=4").status == 2


@pytest.mark.slow
def test_a_quiet_verdict_has_no_full_stop_before_its_doubts(quorate: Quorate) -> None:
    module = "---- MODULE M ---- VARIABLE x\nInit == x = 0\nNext == x' = x\nZero == x = 0\n===="
    write(Path(), "M.tla", module)
    write(Path(), "M.cfg", "INIT Init NEXT Next INVARIANT Zero")
    assert "(no_step); doubt: " in quorate("report", "M.tla", "-q", *QUICK).out
