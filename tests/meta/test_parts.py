"""Each tier holds its tests once, divides them by their durations, and says what has not run."""

import subprocess
import sys
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import known_misses, project_named
from quorate.support.errors import UsageError
from quorate.support.limits import Deadline
from quorate.tests import parts as runner
from quorate.tests.harness.servers import fixtures
from quorate.tests.parts import INTERPRETER, PARTS, files_by_part, jobs_for, selection
from quorate.tests.tiers import deep, durations, needs, quick, timing
from quorate.tests.tiers.durations import ROOT
from quorate.tests.tiers.jobs import Job, pytest_job, run_jobs

FILES = durations.files_of_tests(ROOT)
SECONDS = durations.estimates(FILES, durations.read(durations.SHALLOW))
PASSING = "def test_it(): pass\n"


@pytest.fixture
def suite(tmp_path, monkeypatch):
    """Writes files of tests below `tmp_path`, and gives each the same estimate."""
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)

    def write(texts):
        for name, text in texts.items():
            file = tmp_path / "tests" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        (tmp_path / "pytest.ini").touch()
        return durations.estimates(durations.files_of_tests(tmp_path), {})

    return write


@pytest.mark.parametrize("parts", [PARTS, INTERPRETER], ids=["all", "interpreter"])
def test_the_folders_of_a_part_name_its_files(parts):
    def below(paths):
        return {file for file in FILES if any(map(Path(file).is_relative_to, paths))}

    for part, files in files_by_part(parts, SECONDS).items():
        words = selection(part, parts)
        assert all((ROOT / word.removeprefix("--ignore=")).exists() for word in words)
        ignored = [word.removeprefix("--ignore=") for word in words if word.startswith("--")]
        assert files, part
        assert below([word for word in words if not word.startswith("--")]) - below(ignored) == {
            *files
        }


@pytest.mark.parametrize("processes", [1, 3, 17, 65])
def test_every_file_is_in_one_job(processes):
    jobs = jobs_for(PARTS, SECONDS, [], processes)
    assert sorted(unit for job in jobs for unit in job.units) == sorted(FILES)


@pytest.fixture
def shallow_run(tmp_path, monkeypatch, capsys):
    """Calls the runner on a copy of the record. Files do not run, but take `measured` seconds."""
    record = tmp_path / "durations.txt"
    record.write_bytes(durations.SHALLOW.read_bytes())
    monkeypatch.setattr(durations, "SHALLOW", record)
    monkeypatch.setattr(runner, "LAST_JOURNAL", tmp_path / "out" / "journal.jsonl")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)

    def run(*arguments, measured=()):
        started = []

        def pretend(_, jobs, journal):
            started.extend(jobs)
            for file, seconds in dict(measured).items():
                timing.append(journal, timing.Entry(file, seconds))
            return 0

        monkeypatch.setattr(runner, "run_jobs", pretend)
        assert runner.main(arguments) == 0
        return started, capsys.readouterr().out

    return run


def test_shards_on_different_machines_hold_every_file_once(shallow_run, monkeypatch):
    shards = []
    for shard, processes in ("1/2", 3), ("2/2", 65):
        monkeypatch.setattr(runner, "workers", lambda processes=processes: processes)
        shards.append(shallow_run(f"--shard={shard}")[0])
    assert sorted(unit for jobs in shards for job in jobs for unit in job.units) == sorted(FILES)
    first, second = (sum(job.seconds for job in jobs) for jobs in shards)
    assert first == pytest.approx(second, rel=0.1)


@pytest.mark.parametrize("wrong", ["--shard=3/2", "--shard=99/99", "--record-from=nowhere"])
def test_a_shard_or_journal_of_nothing_is_refused(shallow_run, wrong):
    with pytest.raises(SystemExit, match="2"):
        shallow_run(wrong)


def test_a_slower_machine_or_a_small_excess_is_no_growth():
    recorded = {"a": 10, "b": 20, "c": 30, "d": 40, "e": 50, "tiny": 0.1, "grown": 10, "failed": 1}
    measured = {name: 2 * seconds for name, seconds in recorded.items()}
    measured |= {"tiny": 3, "grown": 50, "new": 60, "new and cheap": 3, "failed": 99}
    entries = [timing.Entry(name, own, name != "failed") for name, own in measured.items()]
    assert durations.outgrown(entries, recorded) == [("new", 60, 0), ("grown", 50, 20)]


def test_a_run_names_outgrown_files_and_its_journal_renews_the_record(shallow_run):
    *others, grown = FILES[:4]
    durations.SHALLOW.write_text("".join(f"2.0 {file}\n" for file in FILES))
    measured = dict.fromkeys(others, 2) | {grown: 30}
    _, output = shallow_run(measured=measured)
    assert output.splitlines()[1:] == [f"   30 processor seconds, 2 expected: {grown}"]
    shallow_run("-k", "some", measured={grown: 1})  # Its times are not those of whole files.
    assert shallow_run("--record-from", str(runner.LAST_JOURNAL)) == ([], "")
    assert durations.read(durations.SHALLOW)[grown] == 30
    assert shallow_run(measured=measured)[1] == ""


def test_only_a_part_that_would_hold_up_the_others_is_cut():
    seconds = {f"tests/a/test_{number}.py": 10 for number in range(4)} | {"tests/test_b.py": 20}
    jobs = jobs_for(("a", "."), seconds, [], 3)
    assert [job.title for job in jobs] == [
        "pytest tests/a/test_0.py tests/a/test_1.py",
        "pytest tests/a/test_2.py tests/a/test_3.py",
        "pytest tests --ignore=tests/a",
    ]


def test_the_totals_and_the_status_are_of_all_parts(suite, tmp_path, capsys):
    failing = "def test_it(): assert 0\n"
    seconds = suite({"test_a.py": PASSING, "inner/test_b.py": PASSING, "inner/test_c.py": failing})
    journal = tmp_path / "journal"
    assert run_jobs(tmp_path, jobs_for(("inner", "."), seconds, [], 1), journal) == 1
    *_, part, failure, totals = capsys.readouterr().out.splitlines()
    assert part == "exit status 1: pytest tests/inner"
    assert failure.startswith("FAILED tests/inner/test_c.py::test_it")
    assert totals.startswith("===== 1 failed, 2 passed in ")
    assert totals.endswith(" processor seconds =====")
    passed = {name for name, entry in timing.read(journal).items() if entry.has_passed}
    assert passed == {"tests/test_a.py", "tests/inner/test_b.py"}


BUSY_CHILD = """
import subprocess, sys
def test_it():
    busy = "import time\\nwhile time.process_time() < 0.2: pass"
    subprocess.run([sys.executable, "-c", busy], check=True)
"""


def test_a_file_counts_with_its_children_and_only_if_all_of_it_has_run(suite, tmp_path):
    seconds = suite(
        {
            "test_a.py": BUSY_CHILD,
            "test_b.py": "import pytest\npytest.importorskip('no_such_module')",
            "test_c.py": "import os\ndef test_first(): pass\ndef test_second(): os._exit(9)",
        }
    )
    journal = tmp_path / "journal"
    assert run_jobs(tmp_path, [pytest_job(seconds, [])], journal) == 1
    entries = timing.read(journal)
    assert entries.keys() == {"tests/test_a.py", "tests/test_b.py"}
    assert entries["tests/test_a.py"].cases["test_it"] >= 0.2
    assert entries["tests/test_b.py"].skipped == 1


def test_files_have_not_passed_if_their_process_fails_afterwards(suite, tmp_path):
    failing_late = "import atexit, os\natexit.register(os._exit, 5)\ndef test_it(): pass"
    job = pytest_job(suite({"test_a.py": failing_late}), [])
    assert run_jobs(tmp_path, [job], tmp_path / "journal") == 1
    assert not timing.read(tmp_path / "journal")["tests/test_a.py"].has_passed


@pytest.mark.parametrize("ending", ["os._exit(0)", "pytest.exit('enough', returncode=0)"])
@pytest.mark.parametrize("options", [[], ["-k", "test"]], ids=["plain", "chosen"])
def test_a_process_that_ends_early_has_failed_whatever_its_status(
    suite, tmp_path, capsys, ending, options
):
    leaving = f"import os, pytest\ndef test_first(): {ending}\ndef test_second(): assert 0"
    seconds = suite({"test_a.py": PASSING, "test_b.py": leaving, "test_c.py": PASSING})
    assert run_jobs(tmp_path, [pytest_job(seconds, options)], tmp_path / "journal") == 1
    *_, first, second, totals = capsys.readouterr().out.splitlines()
    assert [first, second] == ["UNFINISHED tests/test_b.py", "UNFINISHED tests/test_c.py"]
    assert "2 unfinished files in " in totals
    assert timing.read(tmp_path / "journal").keys() == {"tests/test_a.py"}


def test_a_failed_case_does_not_explain_a_later_crash(suite, tmp_path):
    crashing = f"import atexit, os\natexit.register(os._exit, 9)\n{PASSING}"
    job = pytest_job(suite({"test_a.py": crashing, "test_b.py": "def test_it(): assert 0"}), [])
    assert run_jobs(tmp_path, [job], tmp_path / "journal") == 1
    assert not timing.read(tmp_path / "journal")["tests/test_a.py"].has_passed


def test_a_choice_of_cases_fails_only_if_no_part_has_any(suite, tmp_path, capsys):
    seconds = suite({"test_a.py": PASSING, "test_b.py": PASSING, "inner/test_c.py": PASSING})
    jobs = jobs_for(("inner", "."), seconds, ["-v", "-k", "test_a"], 1)
    assert run_jobs(tmp_path, jobs, tmp_path / "journal") == 0
    assert "===== 2 deselected, 1 passed in " in capsys.readouterr().out
    assert run_jobs(tmp_path, jobs[:1], tmp_path / "other") == 1


def test_a_skipped_file_counts_alone_as_it_does_beside_others(suite, tmp_path):
    job = pytest_job(suite({"test_a.py": "import pytest\npytest.importorskip('no_such')"}), [])
    assert run_jobs(tmp_path, [job], tmp_path / "journal") == 0
    assert timing.read(tmp_path / "journal")["tests/test_a.py"].skipped == 1


def test_the_files_are_those_that_pytest_collects(suite):
    seconds = suite({"a_test.py": PASSING, "test_b_test.py": PASSING, "helper.py": PASSING})
    assert list(seconds) == ["tests/a_test.py", "tests/test_b_test.py"]


def test_a_torn_line_spoils_no_other(tmp_path):
    journal = tmp_path / "journal"
    journal.write_text('{"name": "torn", "seconds": 1.0, "has_pa')
    assert not timing.read(journal)
    timing.append(journal, timing.Entry("next", has_passed=False))
    assert timing.read(journal) == {"next": timing.Entry("next", has_passed=False)}


def test_an_interrupted_program_has_neither_passed_nor_failed(tmp_path):
    job = Job("a", ("sh", "-c", "kill -INT $$"), ("a",), 1)
    assert run_jobs(tmp_path, [job], tmp_path / "journal") == 1
    assert not timing.read(tmp_path / "journal")


def test_a_record_keeps_what_did_not_pass_and_drops_what_is_gone(tmp_path):
    record = tmp_path / "durations.txt"
    record.write_text("1.0 gone\n2.0 failed\n3.0 passed\n")
    entries = [timing.Entry("failed", 0.1, has_passed=False), timing.Entry("passed", 4.04)]
    durations.renew(record, entries, ["passed", "failed", "new"])
    assert durations.read(record) == {"failed": 2, "passed": 4}
    assert durations.estimates(["new"], durations.read(record)) == {"new": 3}


def test_the_quick_tier_takes_from_every_folder_and_says_what_it_left_out():
    seconds = {
        "tests/a/test_1.py": 1,
        "tests/a/test_2.py": 1,
        "tests/a/test_3.py": 1,
        "tests/b/test_1.py": 2,
        "tests/b/test_2.py": 9,
        "tests/meta/test_1.py": 50,
    }
    taken = quick.chosen(seconds, 4 + 3.1 * quick.COLD_START)
    assert seconds.keys() - taken == {"tests/a/test_3.py", "tests/b/test_2.py"}
    assert quick.left_out(seconds, taken).splitlines()[:3] == [
        "Left out: mypy, and 2 of 6 files of tests.",
        "    1 of   3 in tests/a",
        "    1 of   2 in tests/b",
    ]


def test_the_quick_tier_runs_a_file_whose_duration_is_not_recorded(monkeypatch):
    run = []
    monkeypatch.setattr(durations, "files_of_tests", lambda _: [*FILES, "tests/cli/test_new.py"])
    monkeypatch.setattr(quick, "run_jobs", lambda _, jobs, __: run.extend(jobs))
    quick.main([])
    assert any("tests/cli/test_new.py" in job.units for job in run)


def test_the_quick_tier_says_that_options_may_leave_out_more(monkeypatch, capsys):
    monkeypatch.setenv("PYTEST_ADDOPTS", "--lf")
    monkeypatch.setattr(quick, "run_jobs", lambda *_: 0)
    assert quick.main(["-k", "raft"]) == 0
    assert capsys.readouterr().out.endswith("may have left out more: --lf -k raft\n")


def test_the_deep_shards_hold_every_file_project_and_mistake_once():
    jobs = deep.jobs_of_tests(deep.seconds_of_files()) + deep.jobs_of_projects()
    jobs += deep.jobs_of_generated_code()
    shards = durations.deal(jobs, 8)
    projects = [*ROOT.glob("benchmarks/projects/*/"), *ROOT.glob("examples/*/")]
    patches = [patch for project in projects for patch in project.glob("mistakes/*.patch")]
    expected = [*FILES, *(path.relative_to(ROOT).as_posix() for path in projects + patches)]
    expected += (f"tests/checkers/code/generated/seeds/{x:04}" for x in range(0, 9_100, 100))
    expected += (f"tests/checkers/code/generated/seeds/{x}" for x in range(20_000, 20_500, 100))
    expected += (f"tests/checkers/code/generated/seeds/{x}" for x in range(30_000, 30_300, 100))
    expected += (f"tests/checkers/code/generated/renamed/{x:04}" for x in range(0, 9_100, 1_300))
    units = [unit for shard in shards for job in shard for unit in job.units]
    assert sorted(units) == sorted(expected)
    loads = [sum(job.seconds for job in shard) for shard in shards]
    assert max(loads) - min(loads) <= max(job.seconds for job in jobs)


def test_every_known_miss_is_a_planted_mistake():
    assert known_misses()
    for name in known_misses():
        project, _, mistake = name.partition("/")
        assert (project_named(project) / "mistakes" / f"{mistake}.patch").is_file()


@pytest.fixture
def sitting(tmp_path, monkeypatch, capsys):
    """Runs a deep suite of two units. Each leaves a mark, and `b` fails while `broken` exists."""
    scripts = {"a": "echo a >> ran", "b": "echo b >> ran; test ! -e broken"}
    jobs = [Job(unit, ("sh", "-c", script), (unit,), 60) for unit, script in scripts.items()]
    monkeypatch.setattr(deep, "ROOT", tmp_path)
    monkeypatch.setattr(deep, "JOURNALS", tmp_path / "deep")
    monkeypatch.setattr(deep, "seconds_of_files", dict)
    monkeypatch.setattr(deep, "jobs_of_projects", lambda: jobs)
    monkeypatch.setattr(deep, "jobs_of_generated_code", list)

    def run(*arguments):
        (tmp_path / "ran").write_text("")
        status = deep.main(arguments)
        return status, sorted((tmp_path / "ran").read_text().split()), capsys.readouterr().out

    return run


def test_a_sitting_goes_on_where_the_last_one_stopped(sitting, tmp_path):
    (tmp_path / "broken").touch()
    status, ran, output = sitting()
    assert (status, ran) == (1, ["a", "b"])
    assert "\nStill to run" in output
    assert output.endswith(":\n    1 in b (1)\nFailed: b\n")
    assert sitting("--list")[:2] == (0, [])
    (tmp_path / "broken").unlink()
    status, ran, output = sitting()
    assert (status, ran) == (0, ["b"])
    assert "has passed whole" in output
    assert sitting()[:2] == (0, ["a", "b"])


def test_a_shard_passes_alone_and_a_restart_forgets_it(sitting):
    status, ran, output = sitting("--shard=1/2")
    assert (status, ran) == (0, ["a"])
    assert "1 of 2 units" in output
    assert sitting("--only", "a")[:2] == (0, [])
    assert sitting("--only", "a", "--restart")[:2] == (0, ["a"])


def test_a_sitting_that_runs_out_of_time_is_no_pass(sitting, tmp_path):
    assert sitting("--minutes=0")[:2] == (3, [])
    job = Job("late", ("false",), ("late",), 1)
    assert run_jobs(tmp_path, [job], tmp_path / "journal", Deadline(0)) == 3
    assert not timing.read(tmp_path / "journal")


def test_a_list_of_some_units_does_not_speak_of_the_whole_suite(sitting):
    sitting("--only", "a")
    assert sitting("--list", "--only", "a")[2].startswith("1 of 1 chosen units have passed")


def test_a_pass_at_the_second_attempt_is_named_unless_the_code_has_changed(
    sitting, tmp_path, monkeypatch
):
    for commit, is_named in ("abc", True), ("def", False):
        monkeypatch.setattr(deep, "_commit", lambda: "abc")
        (tmp_path / "broken").touch()
        sitting()
        (tmp_path / "broken").unlink()
        monkeypatch.setattr(deep, "_commit", lambda commit=commit: commit)
        output = sitting()[2]
        assert ("Failed, and then passed at the same commit: b\n" in output) == is_named
        assert ("passed whole. " in output) != is_named


@pytest.mark.parametrize(
    ("file", "again"),
    [("a", ["a"]), ("a/code/store.py", ["a"]), ("a/mistakes/x.patch", []), ("a/.quorate/x", [])],
)
def test_a_unit_that_has_changed_since_its_pass_runs_again(sitting, tmp_path, file, again):
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).write_text("old")
    assert sitting("--only", "a")[:2] == (0, ["a"])
    assert sitting("--only", str(tmp_path / "a"))[:2] == (0, [])
    (tmp_path / file).write_text("new")
    assert sitting("--only", "a")[:2] == (0, again)


@pytest.fixture
def deep_files(sitting, suite, monkeypatch):
    """Adds files of tests to the suite of `sitting`."""

    def add(texts):
        options = "def pytest_addoption(parser): parser.addoption('--deep', action='store_true')"
        seconds = suite(texts | {"conftest.py": options})
        monkeypatch.setattr(deep, "seconds_of_files", lambda: seconds)

    return add


def test_options_in_the_environment_take_no_case_from_a_round(sitting, deep_files, monkeypatch):
    deep_files({"test_a.py": f"{PASSING}def test_broken(): assert 0"})
    monkeypatch.setenv("PYTEST_ADDOPTS", "-k test_it")
    status, _, output = sitting()
    assert status == 1
    assert "\nFailed: tests/test_a.py\n" in output


def test_a_round_names_what_it_has_skipped(sitting, deep_files):
    some = f"import pytest\n{PASSING}def test_other(): pytest.skip()"
    deep_files({"test_a.py": some, "test_b.py": "import pytest\npytest.importorskip('no_such')"})
    status, _, output = sitting()
    assert status == 0
    assert "\nSkipped, 1 of 2 cases: tests/test_a.py\n" in output
    assert "\nSkipped, all cases: tests/test_b.py\n" in output
    assert "passed whole. " not in output


def test_a_run_with_options_is_no_pass_if_nothing_runs(sitting, deep_files):
    deep_files({"test_a.py": PASSING})
    assert sitting("--minutes=0", "-x")[0] == 3
    with pytest.raises(SystemExit, match="2"):
        sitting("--only=a", "-x")


@pytest.mark.parametrize(
    "wrong",
    [
        *("--shard=3/2", "--shard=0/2", "--shard=1", "--only=nowhere", "--only=a --shard=2/2"),
        *("--minutes=-5", "--list --restart"),
    ],
)
def test_a_choice_of_nothing_is_refused(sitting, wrong):
    with pytest.raises(SystemExit, match="2"):
        sitting(*wrong.split())


SKIPS = """
import pytest
def test_called(): pytest.skip("Redis is not installed")
@pytest.mark.skipif(True, reason="no Node.js")
def test_marked(): pass
def test_other(): pytest.importorskip("no_such_fakeredis")
"""


def test_a_needed_program_cannot_be_skipped(suite, tmp_path, monkeypatch):
    whole = "import pytest\npytest.skip('no redis-server', allow_module_level=True)"
    suite({"test_a.py": SKIPS, "test_b.py": whole})
    monkeypatch.setenv(needs.VARIABLE, "Redis,Node.js")
    command = [sys.executable, "-m", "pytest", "-q", "-p", needs.__name__]
    command.append("--continue-on-collection-errors")
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert "1 failed, 1 skipped, 2 errors in" in ran.stdout


@pytest.mark.parametrize("server", [fixtures.claimed_throwaway, fixtures.throwaway.redis_server])
@pytest.mark.parametrize("program", [None, "/bin/server"])
def test_only_a_server_that_is_not_installed_is_a_reason_to_skip(server, program, monkeypatch):
    def refuse(*_, **__):
        raise UsageError("it has not started")

    monkeypatch.setattr(fixtures, "kept", refuse)
    monkeypatch.setattr(fixtures.throwaway, "postgres_programs", lambda: program)
    monkeypatch.setattr("shutil.which", lambda _: program)
    with pytest.raises((UsageError, pytest.skip.Exception)) as raised:
        fixtures._started.__wrapped__(server)
    assert raised.type is (UsageError if program else pytest.skip.Exception)
