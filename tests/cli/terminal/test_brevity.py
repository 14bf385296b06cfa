"""What a default output has and lacks. Its sentences are in the golden files."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from quorate.support.omissions import OmissionKind, Variant
from quorate.support.omissions.interfaces import Interface
from quorate.tests.cli import specs
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.cli.terminal.test_interrupts import interrupted

pytestmark = pytest.mark.usefixtures("shared_interception")
LEND = "        self.owner = client\n"
CHATTY = (LEND, f"{LEND}        print('lent to', client)\n")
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


def test_a_pass_shows_nothing_that_the_code_prints(quorate):
    write_lease(CHATTY)
    ran = quorate("conform", "lease")
    assert (ran.status, "lent to" in ran.out + ran.err) == (0, False)


@pytest.mark.slow
@pytest.mark.parametrize("words", ["conform lease", "conform lease -v", "ci --no-cache"])
def test_a_failure_shows_what_the_code_prints_in_its_run_alone(quorate, words):
    write_lease(CHATTY, WRONG)
    ran = quorate(*words.split())
    assert (ran.status, re.findall("lent to .*", ran.out + ran.err)) == (1, ["lent to client1"])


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
