"""Commands as on macOS, where a framework crashes in the fork of a process that has used it."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

QUORATE = "-m", "quorate.cli.main"
FRAMEWORK = "__import__('sys').audit('apple.framework')"
OBSTACLE = "needs a fork, but this process has used Apple's frameworks"
SURVIVED = "showed nothing: the same schedule in all 3 runs"


def run(folder, *words, **settings):
    folders = Path(__file__).with_name("without_linux"), os.environ.get("PYTHONPATH", "")
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, filter(None, folders)))}
    done = subprocess.run(
        [sys.executable, *words], capture_output=True, cwd=folder, env=environment | settings
    )
    return done.returncode, " ".join((done.stdout + done.stderr).decode().split())


@pytest.fixture
def project(tmp_path):
    assert run(tmp_path, *QUORATE, "init", ".")[0] == 0
    return tmp_path


def test_code_is_tested_without_the_calls_that_only_linux_has(project):
    status, said = run(project, *QUORATE, "ci")
    assert status == 0, said


def test_a_campaign_names_the_stages_for_which_it_made_no_fork(project):
    adapter = project / "specs/adapter.py"
    adapter.write_text(
        adapter.read_text().replace("self.disks = {}", f"self.disks = {FRAMEWORK} or {{}}")
    )
    words = "conform", "election", "--quick", "--workers", "1", "--stages", "crashes"
    status, said = run(project, *QUORATE, *words)
    assert status == 3, said
    assert f"stage crashes: this test {OBSTACLE}" in said
    assert "SIGSEGV" not in said


def edit(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))


def test_a_saved_failure_that_needs_a_fork_hides_no_other_and_is_not_called_damaged(project):
    server = project / "specs/server.py"
    save = "await self.save(candidate)"
    edit(server, '            self.send("vote", candidate)', "            pass")
    edit(server, save, f"self.send('vote', candidate) if candidate != self.name else None; {save}")
    words = "conform", "election", "--quick", "--workers", "1", "--stages"
    status, said = run(project, *QUORATE, *words, "crashes")
    assert status == 1, said
    (saved,) = project.glob("quorate-traces/*.itf.json")

    edit(server, "class Server:", f"{FRAMEWORK}\nclass Server:")
    status, said = run(project, *QUORATE, "replay", saved, "--against", "server")
    assert status == 3, said
    assert OBSTACLE in said

    edit(server, "self.votes.add(voter)", "pass")
    status, said = run(project, *QUORATE, *words, "transitions,crashes")
    assert status == 1, said


def test_the_lack_of_a_fork_is_not_blamed_on_the_size_of_the_instance(project):
    edit(project / "specs/server.py", "class Server:", f"{FRAMEWORK}\nclass Server:")
    status, said = run(project, *QUORATE, "ci", "--quick", "--stages", "transitions,crashes")
    assert status == 3, said
    assert OBSTACLE in said
    assert "may help" not in said


def test_a_spec_that_has_used_a_framework_is_not_mutated(project):
    edit(project / "specs/election.py", "class Election(", f"{FRAMEWORK}\nclass Election(")
    status, said = run(project, *QUORATE, "mutate", "election")
    assert status == 2, said
    assert OBSTACLE in said


@pytest.mark.parametrize(
    ("on_import", "in_run", "settings", "expected"),
    [
        (FRAMEWORK, FRAMEWORK, {}, OBSTACLE),
        ("", FRAMEWORK, {}, SURVIVED),
        (FRAMEWORK, "pass", {"QUORATE_ALWAYS_FORK": "1"}, SURVIVED),
    ],
    ids=["used-before-the-fork", "used-only-in-the-fork", "forced"],
)
def test_a_program_runs_only_in_a_fork_that_can_survive(
    tmp_path, on_import, in_run, settings, expected
):
    (tmp_path / "client.py").write_text(f"{on_import}\ndef main():\n    {in_run}\n")
    words = "interleave", "client.py:main", "--schedules", "3"
    assert expected in run(tmp_path, *QUORATE, *words, **settings)[1]


def test_a_script_that_has_used_a_framework_has_its_specs_judged(project):
    script = f"{FRAMEWORK}; from quorate import api; print(api.ci(workers=2).document())"
    status, said = run(project, "-c", script)
    assert status == 0, said
    assert f"a test of code {OBSTACLE}" in said
    assert said.count("'verdict': 'holds'") == 2


def test_a_script_that_has_used_a_framework_learns_why_it_cannot_mutate(project):
    script = f"{FRAMEWORK}; from quorate import api; api.mutate('election')"
    assert f"this test {OBSTACLE}" in run(project, "-c", script)[1]


def test_a_command_lets_objective_c_run_in_its_forks(tmp_path):
    check = "assert os.environ['OBJC_DISABLE_INITIALIZE_FORK_SAFETY'] == 'YES'"
    (tmp_path / "client.py").write_text(f"import os\ndef main():\n    {check}\n")
    words = "interleave", "client.py:main", "--schedules", "3"
    assert SURVIVED in run(tmp_path, *QUORATE, *words, PYTHONHASHSEED="")[1]
