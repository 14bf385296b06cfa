"""What a default output has and lacks. Its sentences are in the golden files."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from quorate.api.judging import protocols
from quorate.cli.terminal.screen import present
from quorate.support.omissions import OmissionKind, Variant
from quorate.support.omissions.interfaces import Interface
from quorate.support.results import CommandResult, Status
from quorate.tests.cli import specs
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.cli.terminal.test_interrupts import PROGRAM, interrupted

pytestmark = pytest.mark.usefixtures("shared_interception")
LEND = "        self.owner = client\n"
LOGGED = "lend to a client"
CHATTY = (
    LEND,
    (
        f"{LEND}        __import__('logging').getLogger('server').info('{LOGGED}')\n"
        "        __import__('os').write(1, f'lent to {client}\\n'.encode())\n"
    ),
)
WRONG = ("self.holders.discard(client)", "pass")
RACY = (LEND, f"        print('lending to', client)\n        await asyncio.sleep(0.1)\n{LEND}")


def write_lease(*edits, folder=Path()):
    for name, text in FILES.items():
        specs.write(folder, name, specs.edited(text, *edits) if name == "server.py" else text)


@pytest.mark.slow
def test_a_pass_on_the_starter_has_eight_lines_and_none_of_its_limits(quorate, monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    monkeypatch.setenv("QUORATE_COUNTS", "runs=4,crashes=10,schedules=20,steps=300")
    quorate("init")
    ran = quorate("ci", "--workers", 1, "--json", "result.json")
    assert (ran.status, len(ran.out.splitlines())) == (0, 8), ran.out
    monkeypatch.setenv("COLUMNS", "1000")
    limits = [limit["text"] for limit in quorate("ci", "--json", "-").json["limits"]]
    sleeps = OmissionKind.FIXED_SLEEPS.template
    assert any(sleeps in text for text in limits)
    assert (sleeps in quorate("ci").out, sleeps in quorate("ci", "-v").out) == (False, True)


@pytest.mark.slow
def test_the_first_failure_is_as_short_as_the_shortest(quorate):
    quorate("init")
    server = Path("specs/server.py")
    server.write_text(re.sub(".*await self.save.*\n", "", server.read_text()))
    found = quorate("conform", "election", "--fail-fast", "--workers", 1, "--json", "-").json
    assert found["groups"][0]["length"] == 4  # states: stand, answer, reboot


@pytest.mark.parametrize(
    "words", ["conform lease", pytest.param("report --trials 0", marks=pytest.mark.slow)]
)
def test_without_a_failure_nothing_is_shown_that_the_code_prints(quorate, words, capfd):
    write_lease(CHATTY)
    ran = quorate(*words.split())
    assert ran.status in (0, 3)
    assert "lent to" not in "".join((ran.out, ran.err, *capfd.readouterr()))


@pytest.mark.slow
def test_a_search_through_schedules_shows_what_its_failing_run_prints(quorate):
    write_lease(RACY)
    ran = quorate("interleave", "server.py:two_clients", "--schedules", 5, "--workers", 1)
    assert (ran.status, re.findall(r"\| lending to (.*)", ran.out)) == (1, ["a", "b"])


@pytest.mark.slow
@pytest.mark.parametrize(("edits", "status"), [([WRONG], 1), ([], 3)])
def test_a_report_that_is_interrupted_late_keeps_its_verdicts(quorate, monkeypatch, edits, status):
    def interrupt(*_):
        raise KeyboardInterrupt

    write_lease(*edits)
    monkeypatch.setattr(protocols, "apart", interrupt)
    assert quorate("report", "--trials", 0).status == status
    assert "exclusive" in Path("quorate-report.html").read_text()


@pytest.mark.parametrize(
    ("status", "shown"),
    [(Status.HOLDS, ["second", "third"]), (Status.VIOLATED, ["third"])],
)
def test_only_the_limits_that_ask_for_it_are_shown(status, shown, capsys):
    limits = (
        OmissionKind.SAMPLE.of("first"),
        OmissionKind.HALF_STEP.of("second"),
        OmissionKind.KEPT_DATABASE.of("third"),
    )
    present(CommandResult(status, "verdict", "", (), omissions=limits), list)
    assert re.findall("first|second|third", capsys.readouterr().out) == shown


@pytest.mark.slow
@pytest.mark.parametrize(
    "words", ["conform lease", "conform lease -v", "ci --no-cache", "replay quorate-traces --fixed"]
)
def test_a_failure_shows_what_the_code_prints_in_its_run_alone(quorate, words, capfd):
    write_lease(CHATTY, WRONG)
    if "replay" in words:
        quorate("conform", "lease")
    ran = quorate(*words.split())
    text = "".join((ran.out, ran.err, *capfd.readouterr()))
    assert (ran.status, re.findall("len[dt] to .*", text)) == (1, [LOGGED, "lent to client1"])


@pytest.mark.slow
def test_a_race_shows_what_both_steps_print(quorate):
    write_lease(RACY)
    specs.write(Path(), "adapter.py", FILES["adapter.py"].replace("IN_PROCESS", "SCHEDULED"))
    ran = quorate("conform", "lease", "--schedules", 40, "--workers", 1)
    printed = re.findall(r"\| lending to (.*)", ran.out + ran.err)
    assert (ran.status, sorted(printed)) == (1, ["client1", "client2"])


@pytest.mark.slow
def test_files_for_pipelines_have_nothing_that_the_code_prints(quorate):
    write_lease(CHATTY, WRONG)
    files = {"--json": "a.json", "--junit": "a.xml", "--sarif": "a.sarif", "--markdown": "a.md"}
    assert quorate("ci", *(word for pair in files.items() for word in pair)).status == 1
    assert [name for name in files.values() if "lent to client" in Path(name).read_text()] == []


@pytest.mark.slow
def test_an_interrupted_ci_keeps_the_figures_of_its_campaign(tmp_path):
    waits = (
        "        if str(client) == 'client2':\n"
        "            open('ready', 'w').close()\n"
        "            __import__('time').sleep(0.3)\n"
    )
    write_lease((LEND, LEND + waits), folder=tmp_path)
    status, out, _ = interrupted(tmp_path, "ci", "--no-cache")
    assert (status, bool(re.search(r"steps +[1-7] of 8\b", out))) == (3, True), out


@pytest.mark.slow
@pytest.mark.parametrize("ending", ["abort()", "_exit(3)"])
def test_code_that_ends_the_process_keeps_its_last_words(tmp_path, ending):
    dies = f"        print('disk is full', flush=True)\n        __import__('os').{ending}\n"
    write_lease((LEND, LEND + dies), folder=tmp_path)
    ran = subprocess.run(
        [PROGRAM, "conform", "lease"], cwd=tmp_path, capture_output=True, check=False
    )
    assert (ran.returncode, b"disk is full" in ran.stdout + ran.stderr) == (3, True)


@pytest.mark.slow
@pytest.mark.parametrize("words", ["conform lease", "ci"])
def test_the_way_in_which_code_prints_changes_no_verdict(tmp_path, words):
    wraps = "import io, os, sys\nsys.stdout = io.TextIOWrapper(sys.stdout.buffer)\n"
    prints = "        print(os.fsdecode(b'caf\\xe9'), file=sys.stderr)\n"
    write_lease(
        ("import asyncio\n", f"import asyncio\n{wraps}"), (LEND, LEND + prints), folder=tmp_path
    )
    command = [PROGRAM, *words.split(), "--json", "-"]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, check=False)
    assert b'"verdict": "conforms"' in ran.stdout, ran


@pytest.mark.slow
def test_a_misspelt_claim_in_the_manifest_is_an_error_and_no_verdict(quorate):
    write_lease()
    misspelt = ('violates = "exclusive"', 'violates = "exclusiv"')
    specs.write(Path(), "manifest.toml", specs.edited(FILES["manifest.toml"], misspelt))
    found = quorate("ci", "--json", "-").json
    standings = [instance["standing"] for instance in found["instances"]]
    assert (found["status"], standings) == (2, ["expected", "failed"])


@pytest.mark.parametrize("interface", Interface)
def test_a_remedy_names_only_what_the_interface_has(interface):
    foreign = "" if interface is Interface.SESSION else r"|`apply`|crash\(\)|`effects`|session"
    remedies = [interface.worded(kind.remedy_template) for kind in (*OmissionKind, *Variant)]
    if interface is Interface.PROGRAM:  # It never gets those about hosts in this process.
        remedies = [text for text in remedies if not re.search("[Hh]ost|`close`|select_key", text)]
    assert [text for text in remedies if re.search(rf"\${foreign}", text)] == []


@pytest.mark.slow
def test_a_system_gets_the_remedies_of_a_system(quorate):
    quorate("init")
    found = quorate("conform", "election", "--quick", "--workers", 1, "--json", "-").json
    (effects,) = (limit for limit in found["limits"] if limit["kind"] == "effects")
    assert effects["remedy"] == Interface.SYSTEM.worded(OmissionKind.EFFECTS.remedy_template)
    assert effects["remedy"] != OmissionKind.EFFECTS.remedy
