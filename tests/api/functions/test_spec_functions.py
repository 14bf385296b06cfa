"""`review`, `mutate`, `infer`, `measure`, `bisect` and `report`, given classes and objects."""

import asyncio
import importlib
import inspect
import subprocess
import sys
import textwrap
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from pathlib import Path

import pytest

from quorate import api
from quorate.language import Spec, action, invariant, require
from quorate.tests.api.functions.test_commands_agree import ACCEPTED
from quorate.tests.cli.commands.test_bisect import cache, trace  # noqa: F401
from quorate.tests.cli.specs import write
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import shallow_cases

pytestmark = pytest.mark.slow

RATES = {"enter": timedelta(minutes=3), "leave": "1 min"}


def door(most=1):
    class Door(Spec):
        free: bool = True
        inside: int = 0

        @action
        def enter(self) -> None:
            require(self.free)
            self.free = False
            self.inside += 1

        @action
        def leave(self) -> None:
            require(not self.free)
            self.free = True
            self.inside = 0

        def idle(self) -> bool:
            return self.free

        @invariant
        def not_crowded(self) -> bool:
            return self.inside <= most

    return Door


@pytest.fixture
def member(quorate, monkeypatch):
    """Write a project, and return a function that imports a name from it."""
    for file, text in FILES.items():
        write(Path(), file, text)
    monkeypatch.syspath_prepend(Path.cwd())
    return lambda module, name: getattr(importlib.import_module(module), name)


def extended(base):
    class Local(base):
        @action
        def forget(self) -> None:
            require(self.owner is None)
            self.holders = set()

    return Local


def in_thread(call):
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(call).result()


def in_event_loop(call):
    async def main():
        return call()

    return asyncio.run(main())


@pytest.mark.parametrize("run", [in_thread, in_event_loop])
@pytest.mark.parametrize(
    ("function", "options", "is_right"),
    [
        ("review", {}, lambda found: found.ratings[0].claim == "not_crowded"),
        ("infer", {}, lambda found: "inside == 0" in found.source),
        ("measure", {"rates": RATES, "share": "idle"}, lambda found: "75" in found[0].answer),
        ("report", {"trials": 0}, lambda found: found.protocols[0].listing.states == 2),
    ],
)
def test_a_local_class_is_judged_silently(function, options, is_right, run, quorate, capfd):
    messages = []
    result = run(lambda: getattr(api, function)(door(), progress=messages.append, **options))
    assert result
    assert is_right(result.evidence)
    assert {message.kind for message in messages} & {"stage", "status"}
    assert capfd.readouterr() == ("", "")


@pytest.mark.parametrize("run", [in_thread, in_event_loop])
def test_a_local_class_is_mutated_in_the_instances_of_its_base(member, run, capfd):
    spec = extended(member("lease", "Lease"))
    messages = []
    result = run(lambda: api.mutate(spec, instances=["two-clients"], progress=messages.append))
    assert [mutant.place.text for mutant in result.evidence.score.left] == ["self.holders = set()"]
    assert messages
    assert capfd.readouterr() == ("", "")


def test_an_exception_of_the_callback_is_not_taken_for_an_interrupt(member):
    def stop(message):
        if message.kind == "status":
            raise LookupError

    with pytest.raises(LookupError):
        api.mutate("lease", progress=stop)


@shallow_cases("adapter-server")
@pytest.mark.parametrize(("module", "name"), [("adapter", "server"), ("other", "other.py:Adapter")])
def test_the_class_of_an_adapter_runs_the_mutated_code(member, module, name):
    write(Path(), "other.py", FILES["adapter.py"])
    result = api.mutate(member("lease", "Lease"), against=member(module, "Adapter"), most=6)
    assert result.evidence.against == name
    assert result.evidence.score.noticed


def test_an_adapter_that_cannot_be_imported_again_is_refused(member):
    with pytest.raises(api.UsageError, match="Adapter cannot be imported again"):
        api.mutate("lease", against=member("adapter", "Adapter")())


def test_code_that_the_module_of_the_spec_keeps_from_mutation_is_named(member):
    write(Path(), "lease.py", FILES["lease.py"] + "import adapter\n")
    write(Path(), "server.py", FILES["server.py"] + "class Pair(tuple): ...\n")
    (note,) = api.mutate("lease", most=1).notes
    assert "not mutated, since the spec's module imports it: server" in note


def test_tables_of_rates_mean_what_their_file_means(quorate):
    write(Path(), "rates.toml", '[rates]\nenter = "180 s"\nleave = "1 min"\n')
    chains = []
    stored = api.measure(door(), rates="rates.toml", reach="not idle", by="1 h", export="chain.sm")
    given = api.measure(
        door(),
        rates={"rates": RATES},
        reach="not idle",
        by=timedelta(hours=1),
        export=chains.append,
    )
    assert given.document() == stored.document()
    assert chains == [Path("chain.sm").read_text()]


def test_a_report_tells_classes_of_one_name_apart(quorate):
    broken = door(most=0)
    result = api.report([door(), broken], trials=0)
    assert [protocol.ci_verdict.status for protocol in result.evidence.protocols] == [0, 1]
    assert result.evidence.protocols[1].cases[0].shown.property == "not_crowded"
    assert [found.model.spec for found in result.counterexamples] == [broken]
    assert Path("quorate-report.html").read_text(encoding="utf-8") == result.page()


def test_a_report_does_not_recall_the_verdict_of_another_class(quorate):
    imports = "from quorate.language import Spec, action, invariant, require\n"
    source = textwrap.dedent(inspect.getsource(door()))
    closed = source.replace("Door", "Closed").replace("most", "0")
    write(Path(), "doors.py", imports + source.replace("most", "1") + closed)
    assert api.report("doors.py:Door", out=None, trials=0)
    result = api.report(["doors.py:Door", "doors.py:Closed"], out=None, trials=0)
    assert result.status is api.Status.VIOLATED
    assert not list(Path().glob("*.html"))


def commit():
    author = ["-c", "user.name=test", "-c", "user.email=test@example.invalid"]
    for words in (["init"], ["add", "."], [*author, "commit", "-m", "First"]):
        subprocess.run(["git", *words], check=True, capture_output=True)


def test_a_class_is_compared_with_a_revision_without_the_command_line(member):
    guard = "import sys\nassert not {'quorate.cli', 'typer', 'rich'} & sys.modules.keys()\n"
    write(Path(), "lease.py", FILES["lease.py"] + guard)
    write(Path(), "manifest.toml", ACCEPTED + FILES["manifest.toml"])
    commit()
    script = (
        "from quorate import api\nfrom lease import Lease\n"
        "result = api.report(Lease, since='HEAD', trials=0)\n"
        "assert result, result\nassert not result.evidence.changes, result.evidence.changes\n"
    )
    ran = subprocess.run([sys.executable, "-c", script + guard], capture_output=True, text=True)
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, "", "")


def test_the_error_of_a_revision_is_given_whole(member):
    write(Path(), "manifest.toml", '"error: odd" = 1\n' + FILES["manifest.toml"])
    commit()
    write(Path(), "manifest.toml", FILES["manifest.toml"].partition("[[implementations]]")[0])
    with pytest.raises(api.UsageError, match=r"cannot be judged: manifest\.toml:1: .*error: odd"):
        api.report(since="HEAD", trials=0)


def test_a_counterexample_is_bisected_as_its_file_is(trace, quorate):  # noqa: F811
    (found,) = api.check("tally_spec.py:Tally", flaws=["skips"], engine="python").counterexamples
    options = ["--package", "tally", "--bad", "1.2", "--good", "1.10", "--json", "-"]
    expected = quorate("bisect", found.path, *options).json
    found.path.unlink()
    messages = []
    result = in_thread(
        lambda: api.bisect(found, package="tally", bad="1.2", good="1.10", progress=messages.append)
    )
    assert (result.evidence.introduced, result.evidence.fixed) == ("1.2", "1.10")
    assert result.document() == expected
    assert "trying tally 1.2" in map(str, messages)


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda: api.review(door(), workers=65), "workers is 65"),
        (lambda: api.mutate(door()), "lists no instance"),
        (lambda: api.mutate(door(), tests=[3]), "tests is 3"),
        (lambda: api.infer(door(), literals=0), "literals is 0"),
        (lambda: api.measure(door(), rates={"enter": 3}, share="idle"), "rates.enter: .* no unit"),
        (lambda: api.measure(door(), rates={**RATES, "choices": {}}), "a dict of tables"),
        (lambda: api.measure(door(), rates=RATES, reach="idle", by=60), "by is 60"),
        (lambda: api.bisect("a.json", package="door", good=1.1), "good is 1.1"),
        (lambda: api.bisect(api.check(door(0)).counterexamples[0], package="door"), "import Door"),
        (lambda: api.report(door(), since="HEAD"), "door has no manifest"),
        (lambda: api.report(door(), out="."), "is a folder"),
    ],
)
def test_a_wrong_call_is_refused(call, words, quorate):
    with pytest.raises(api.UsageError, match=words):
        call()
