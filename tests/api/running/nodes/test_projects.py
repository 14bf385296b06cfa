"""Free nodes and programs in a manifest: `ci`, its outputs, the report and the fixtures."""

import json
import re
import shutil
import sys
import threading
import time
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree

import pytest

from quorate import api
from quorate.api.catalog import registry
from quorate.api.catalog.registry import find
from quorate.api.judging.report_data import _of_nodes
from quorate.api.running.replay import files_of
from quorate.support.errors import UsageError
from quorate.tests.api.running.nodes.conftest import extend_manifest
from quorate.tests.depth import by_depth

PROGRAM = f"""
[[implementations]]
name = "piped"
build = ["sh", "-c", "cp source step && echo >> builds"]
command = [{json.dumps(sys.executable)}, "-S", "program.py"]
"""
UNREPORTED = """
[[accepted_doubts]]
kind = "unreported_variable"
because = "The nodes report only a part of their state."
"""
FLAWED = """
[[instances]]
name = "expires"
parameters = {}
flaws = ["expires"]
properties = ["grows"]
expected = "violated"
violates = "grows"
"""
USURPER = """
class Usurper(Server):
    def state(self):
        return super().state() | {"role": "leader", "current_term": 1}
"""
SLEEPER = """
import asyncio, time
from quorate.harness.nodes import SocketNode

class Sleeper(SocketNode):
    {define} start(self):
        self.count = 1
        {sleep}(0.1)
        self.count = -1

    def request(self, request):
        request.refuse()

    def state(self):
        return dict(count=self.count)
"""
ATTACHED = '[model]\nname = "mine"\nextends = "raft"\n'


def entry(code, more=""):
    return f'\n[[implementations]]\nname = "{code.lower()}"\nadapter = "glue:{code}"\n{more}\n'


@pytest.mark.slow
def test_every_output_has_the_failure_and_the_doubts(project):
    extend_manifest(entry("Right") + entry("Overwrites"))
    forms = ["json", "junit", "sarif", "markdown"]
    ran = project("ci", *(f"--{form}={form}.out" for form in forms))
    assert ran.status == 1
    assert "replay: quorate replay" in ran.out
    report = api.report(out=None, trials=0)
    page = report.page()
    for text in (ran.out, page, *(Path(f"{form}.out").read_text() for form in forms)):
        assert "is broken in the code" in text
        assert "(needs spare)" in text.replace("\\", "")
    assert len(ElementTree.parse("junit.out").findall(".//failure")) == 1
    assert 'id="tally/code/overwrites"' in page
    assert "<script>[red]" not in page
    assert api.replay(report, against="overwrites").outcome == "reproduced"


@pytest.mark.slow
def test_known_bugs_and_counterexamples_are_compared_with_the_manifest(project):
    known = 'expected = "diverges"\nbecause = "it is known"\ndivergences = ["grows"]'
    extend_manifest(FLAWED + "".join(entry(x, known) for x in ("Right", "Expires", "Panics")))
    jobs = [job for job in api.ci().evidence if job.implementation]
    assert {(job.implementation, job.engine): job.ci_verdict.value for job in jobs} == {
        ("right", "conform"): "surprising",
        ("right", "replay"): "expected",
        ("expires", "conform"): "expected",
        ("expires", "replay"): "expected",
        ("panics", "conform"): "surprising",
        ("panics", "replay"): "surprising",
    }


@pytest.mark.slow
def test_a_program_is_never_cached_and_runs_only_if_it_is_named(project):
    extend_manifest(PROGRAM + UNREPORTED)
    Path("source").write_text("1")
    assert project("ci").status == 0
    Path("source").write_text("-1")
    assert project("ci").status == 1
    Path("builds").unlink()
    assert "add --against piped" in project("replay", "quorate-traces", "--fixed").err
    assert not Path("builds").exists()
    assert project("replay", "quorate-traces", "quorate-traces", "--against", "piped").status == 1
    assert Path("builds").read_text() == "\n"


@pytest.mark.slow
def test_code_is_attached_to_a_built_in_model(project):
    own = Path(__file__).parents[2] / "judging" / "own-raft"
    shutil.copy(own / "nodes.py", "glue.py")
    shutil.copy(own / "peer.py", ".")
    runs = by_depth(2, 100)
    manifest = f"{ATTACHED}[nodes]\nruns = {runs}\n{entry('plain')}"
    Path("manifest.toml").write_text(manifest + UNREPORTED)
    result = api.ci()
    assert result, result
    (job,) = result.evidence
    assert job.document["steered"][0]["name"] == "R01-vote-not-persisted"
    assert find("mine").properties == find("raft").properties
    corpus = list(files_of([Path("corpus:mine")]))
    assert corpus == list(files_of([Path("corpus:raft")]))
    words = by_depth([corpus[0], "--model", "mine"], ["corpus:mine"])
    assert project("replay", *words, "--fixed").status == 0


@pytest.mark.parametrize(
    ("text", "words"),
    [
        (ATTACHED.replace("raft", "rafft"), "extends: unknown built-in model 'rafft'"),
        (ATTACHED + 'spec = "a:B"', "`extends` cannot be combined"),
        (ATTACHED + "[nodes]\ntik = 3", "manifest.toml:5: unknown key 'tik'"),
        (ATTACHED + "[nodes]\ntick = 0", "manifest.toml:5: nodes.tick"),
        (ATTACHED + "[nodes]\nruns = 0", "runs = 0"),
        (ATTACHED + entry("Right", 'command = ["x"]'), "`command` cannot be combined"),
        (ATTACHED + entry("Right", 'build = ["x"]'), "`build` needs the `command`"),
    ],
)
def test_a_wrong_manifest_gets_one_message(project, text, words):
    Path("manifest.toml").write_text(text)
    ran = project("conform", "manifest.toml")
    assert (ran.status, words in ran.err) == (2, True), ran


@pytest.mark.slow
def test_the_fixtures_take_nodes(project, check_code, replay_corpus, tmp_path):
    extend_manifest(UNREPORTED)
    glue = Path("glue.py").absolute()
    assert check_code("tally", against=f"{glue}:Right", runs=3).runs == 3
    with pytest.raises(pytest.fail.Exception, match=r"(?s)grows is broken.*timeout.*replay: "):
        check_code("tally", against=f"{glue}:Expires")
    with pytest.raises(pytest.fail.Exception, match="reproduced: grows is broken"):
        replay_corpus(tmp_path, against=f"{glue}:Expires")
    assert replay_corpus(tmp_path, against=f"{glue}:Right") == 1


@pytest.mark.slow
def test_bisect_refuses_nodes_at_the_first_version(project, monkeypatch):
    extend_manifest(entry("Expires", 'package = "counts"'))
    monkeypatch.setattr("quorate.api.functions.bisect.versions", lambda _: ["1", "2", "3"])
    monkeypatch.setattr("quorate.api.catalog.model.installed", lambda *_: Path.cwd())
    (found,) = api.check("tally", flaws=["expires"]).counterexamples
    with pytest.raises(UsageError, match="has free nodes, but `bisect`"):
        api.bisect(found, package="counts")


def test_the_report_shows_the_run_of_the_code_for_a_failed_replay(project):
    extend_manifest(FLAWED + entry("Overwrites"))
    page = api.report(out=None, trials=0).page()
    assert 'href="#tally/code/overwrites/expires">See it step by step' in page
    assert page.count('id="tally/code/overwrites/expires"') == 1
    assert 'data-truth=""' not in page  # The stepper would show no state for such a row.


@pytest.mark.slow
def test_a_broken_claim_names_the_code_of_the_last_step(project):
    extend_manifest(entry("Overwrites"))
    tracer = sys.gettrace()
    (job,) = (job for job in api.ci().evidence if job.implementation)
    lines = ["", *map(str.strip, Path("glue.py").read_text().splitlines())]
    call = lines.index("self.keep(-1)")
    write = lines.index("self.count = count")
    places = f"glue.py:{call} (receive), glue.py:{write}-{write + 1} (keep)"
    assert f"the last step ran {places}" in job.details
    assert sys.gettrace() is tracer


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "verdicts"),
    [
        ("plain", {"ElectionSafety": "✓ passed", "NextAboveMatch": "not checked"}),
        ("Usurper", {"ElectionSafety": "violated", "LogTermsMonotonic": "inconclusive"}),
    ],
)
def test_without_instances_the_claims_have_the_verdicts_on_the_code(project, code, verdicts):
    own = Path(__file__).parents[2] / "judging" / "own-raft"
    Path("glue.py").write_text((own / "nodes.py").read_text() + USURPER)
    shutil.copy(own / "peer.py", ".")
    Path("manifest.toml").write_text(f"{ATTACHED}[nodes]\nruns = 2\n{entry(code)}")
    page = api.report(out=None, trials=0).page()
    table = page.partition("Verdict on the code")[2].partition("</table>")[0]
    for claim, verdict in verdicts.items():
        assert verdict in table.partition(f"<code>{claim}</code>")[2].partition("<tr>")[0]
    assert 'data-of="design">\n<li data-kind="all">' in page
    assert "Every instance has" not in page
    assert "0 instances" not in page
    assert '<th scope="row"><code>' not in table  # Each claim begins with its description.
    assert '<th scope="row"><small>' not in table
    assert re.search(r"Events and faults: [^<]*\d starts", page)
    assert project("ci", "--json", "-").json["instances"] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("define", "sleep"), [("def", "time.sleep"), ("async def", "await asyncio.sleep")]
)
def test_a_node_with_sockets_names_the_function_that_has_woken(project, define, sleep):
    Path("sleeper.py").write_text(SLEEPER.format(define=define, sleep=sleep))
    before = sys.gettrace(), threading.gettrace(), time.sleep
    found = api.conform("tally", against="sleeper.py:Sleeper")
    assert "the last step ran sleeper.py:9 (start)" in found.evidence.summary.failures[0].details
    assert (sys.gettrace(), threading.gettrace(), time.sleep) == before


@pytest.mark.slow
def test_an_exception_that_a_node_never_retrieves_is_a_doubt(project):
    ran = project("conform", "tally", "--against", "glue:DropsAJob", "--runs", 3, "--json", "-")
    doubts = {doubt["kind"]: doubt["subject"] for doubt in json.loads(ran.out)["doubts"]}
    assert doubts["stored_exception"].startswith("RuntimeError (glue.py:")


@pytest.mark.slow
@pytest.mark.parametrize("command", ["ci", "conform tally"])
def test_a_pass_names_its_claims_only_under_v(project, command):
    extend_manifest(entry("Right") + UNREPORTED)
    brief = project(*command.split()).out
    assert "grows" not in brief
    assert "guided by 1 run of the spec" in " ".join(brief.split())
    whole = project(*command.split(), "-v").out
    assert ("grows" in whole, "no_spare" in whole) == (True, True)


def test_a_replay_counts_the_claims_and_not_the_undrawn_steps(project):
    project("conform", "tally", "--against", "glue.py:Overwrites", "--fail-fast")
    said = project("replay", "quorate-traces", "--against", "glue.py:Right").out
    assert "the saved run" in said
    assert re.search(r"judged: \d+ claims", said)


@pytest.mark.slow
def test_the_report_has_all_sizes_of_the_cluster(project):
    extend_manifest(entry("Right"))
    (job,) = (job for job in api.ci().evidence if job.engine == "conform")
    assert _of_nodes(job, job.evidence).instance == "2 nodes"
    assert _of_nodes(job, replace(job.evidence, sizes=(2, 3, 5))).instance == "2 to 5 nodes"


@pytest.mark.slow
def test_released_members_that_no_output_reads_still_work(project):
    Path("sleeper.py").write_text(SLEEPER.format(define="def", sleep="time.sleep"))
    summary = api.conform("tally", against="sleeper.py:Sleeper").evidence.summary
    assert summary.not_checked.startswith("not checked: ")
    assert summary.remarks == (summary.claims_judged(brief=False), summary.not_checked)
    assert summary.brief_remarks == (summary.claims_judged(brief=True), summary.not_checked)
    assert registry.find("raft").program_files("raft") == []
