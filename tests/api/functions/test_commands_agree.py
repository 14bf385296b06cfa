"""A command and its function give the same verdict, on one table of cases."""

from __future__ import annotations

import inspect
import json
import re
import shlex
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import pytest

from quorate import api
from quorate.cli.commands.table import COMMANDS, load_command
from quorate.tests.cli import specs
from quorate.tests.cli.terminal.project import FILES
from quorate.tests.depth import quick_cases
from quorate.tests.imports import forgetting

pytestmark = pytest.mark.usefixtures("shared_interception")
MIRROR = """\
from quorate.language import Spec, action, invariant, require


class Mirror(Spec):
    log: list[int] = []
    snapshot: list[int] = []
    phase: int = 0

    @action
    def take_snapshot(self) -> None:
        require(self.phase == 0)
        self.snapshot = self.log
        self.phase = 1

    @action
    def write(self) -> None:
        require(self.phase == 1)
        self.log.append(1)
        self.phase = 2

    @invariant
    def snapshot_stays(self) -> bool:
        return len(self.snapshot) == 0
"""
KEEPS_HOLDERS = "server.py", "self.holders.discard(client)", "pass"
OVERFLOWS = "lease.py", "between(0, 2)", "between(0, 1)"
LENDS_TWICE = "server.py", "return False", "pass"
STAYS_FREE = "turns.py", "self.free = False", "pass"
LEASE_RATES = "rates.toml", 'enter = "1 / 2 h"\nleave', 'lend = "1 h"\ngive_up = "never"\ngive_back'
PLAYS_GIVE_UP = "adapter.py", "class Adapter:", 'class Adapter:\n    plays = ("give_up",)'
READS_LAST = "stale.jsonl", '"read", "value": 1', '"read", "value": 2'
ACCEPTED = """accepted_doubts = [
    { kind = "hidden_state", because = "The server has no tokens." },
    { kind = "uncleared_trace", because = "The server never gives up." },
]
"""
ACCEPTS = "manifest.toml", "[model]", f"{ACCEPTED}[model]"
SAVE_TRACE = "check lease --flaw impatient"


class Case(NamedTuple):
    """`edit` changes a file of the project, and the command `before` runs first."""

    command: str
    call: Callable[[], api.Result]
    status: int
    edit: tuple[str, str, str] | None = None
    before: str = ""


CASES = [
    Case("check lease", lambda: api.check("lease"), 0),
    Case(
        "check lease.py --set clients=3 --flaw impatient",
        lambda: api.check(Path("lease.py"), {"clients": 3}, flaws=["impatient"]),
        1,
    ),
    Case("check mirror.py --confirm all", lambda: api.check("mirror.py", confirm="all"), 1),
    Case("check mirror.py --confirm none", lambda: api.check("mirror.py", confirm="none"), 3),
    Case("check lease --max-depth 1", lambda: api.check("lease", max_depth=1), 3),
    Case("check turns.py --engine python", lambda: api.check("turns.py", engine="python"), 0),
    Case("check lease", lambda: api.check("lease"), 2, edit=OVERFLOWS),
    Case("check lease --flaw patient", lambda: api.check("lease", flaws=["patient"]), 2),
    Case("check lease --runs 3", lambda: api.check("lease", runs=3), 2),
    Case("replay quorate-traces", lambda: api.replay("quorate-traces"), 0, before=SAVE_TRACE),
    Case(
        "replay quorate-traces --against server",
        lambda: api.replay("quorate-traces", against="server"),
        1,
        before=SAVE_TRACE,
    ),
    Case(
        "replay quorate-traces --fixed",
        lambda: api.replay("quorate-traces", fixed=True),
        0,
        edit=PLAYS_GIVE_UP,
        before=SAVE_TRACE,
    ),
    Case(
        "replay lease.py quorate-traces",
        lambda: api.replay(["lease.py", Path("quorate-traces")]),
        2,
        before=SAVE_TRACE,
    ),
    Case("validate good.ndjson --model lease", lambda: api.validate("good.ndjson", "lease"), 0),
    Case("validate bad.ndjson --model lease", lambda: api.validate(Path("bad.ndjson"), "lease"), 1),
    Case("validate none.ndjson --model lease", lambda: api.validate("none.ndjson", "lease"), 2),
    Case(
        "histories fresh.jsonl --model register",
        lambda: api.histories("fresh.jsonl", "register"),
        3,
    ),
    Case(
        "histories stale.jsonl --model register",
        lambda: api.histories("stale.jsonl", "register"),
        0,
        edit=READS_LAST,
    ),
    Case(
        "histories fresh.jsonl stale.jsonl --model register",
        lambda: api.histories(["fresh.jsonl", Path("stale.jsonl")], "register"),
        1,
    ),
    Case(
        "histories none.jsonl stale.jsonl --model register",
        lambda: api.histories(["none.jsonl", "stale.jsonl"], "register"),
        2,
    ),
    Case("histories fresh.jsonl --order any", lambda: api.histories("fresh.jsonl", order="any"), 2),
    Case(
        "interleave server.py:two_clients --schedules 3",
        lambda: api.interleave("server.py:two_clients", schedules=3),
        3,
    ),
    Case(
        "interleave server.py:two_clients",
        lambda: api.interleave("server.py:two_clients"),
        1,
        edit=LENDS_TWICE,
    ),
    Case("interleave server.py:Server", lambda: api.interleave("server.py:Server"), 2),
    Case("stress raft --faults flood", lambda: api.stress("raft", faults=["flood"]), 2),
    Case("translate None.tla", lambda: api.translate("None.tla"), 2),
    Case("resolve --database none --data none", lambda: api.resolve("none", data="none"), 2),
    Case(
        "import foreign.json --model turns.py",
        lambda: api.import_trace("foreign.json", "turns.py", out="result.json"),
        0,
    ),
    Case("import foreign.json --model lease", lambda: api.import_trace("foreign.json", "lease"), 2),
    Case("conform lease", lambda: api.conform("lease"), 0),
    Case("conform lease", lambda: api.conform("lease"), 1, edit=KEEPS_HOLDERS),
    Case("conform turns.py", lambda: api.conform("turns.py"), 2),
    Case("ci --no-cache", lambda: api.ci(cache=False), 3),
    Case("ci --no-cache", lambda: api.ci(cache=False), 0, edit=ACCEPTS),
    Case("ci --no-cache", lambda: api.ci(".", cache=False), 1, edit=KEEPS_HOLDERS),
    Case("ci --part 3/2", lambda: api.ci(part="3/2"), 2),
    Case("review turns.py", lambda: api.review("turns.py"), 0),
    Case("review turns.py --set workers=1", lambda: api.review("turns.py", {"workers": 1}), 1),
    Case(
        "review lease --instance impatient", lambda: api.review("lease", instances="impatient"), 2
    ),
    Case("mutate lease", lambda: api.mutate("lease"), 1),
    Case("mutate consensus", lambda: api.mutate("consensus"), 0),
    Case("mutate lease --workers 1", lambda: api.mutate("lease", workers=1), 2),
    Case("infer turns.py", lambda: api.infer("turns.py"), 0),
    Case("infer turns.py", lambda: api.infer("turns.py"), 1, edit=STAYS_FREE),
    Case("infer turns.py --out lease.py", lambda: api.infer("turns.py", out="lease.py"), 2),
    Case(
        "measure turns.py --rates rates.toml --share idle",
        lambda: api.measure("turns.py", rates={"enter": "1 / 2 h", "leave": "1 min"}, share="idle"),
        0,
    ),
    Case(
        "measure lease --rates rates.toml --share lent",
        lambda: api.measure("lease", rates="rates.toml", share="lent"),
        3,
        edit=LEASE_RATES,
    ),
    Case("measure", lambda: api.measure(), 2),
    Case("bisect lease.py --package a", lambda: api.bisect("lease.py", package="a"), 2),
    Case("report turns.py --trials 0", lambda: api.report("turns.py", trials=0), 0),
    Case("report --trials 0", lambda: api.report(config=".", trials=0), 1, edit=KEEPS_HOLDERS),
    Case("report lease --set clients=3", lambda: api.report("lease", {"clients": 3}), 2),
]


WITHOUT_VERDICT = {"init", "manual", "list", "explore", "export", "serve", "cluster", "tlc"}
FUNCTIONS = {name: name for name in COMMANDS if name not in WITHOUT_VERDICT}
FUNCTIONS["import"] = "import_trace"
OF_THE_OUTPUT = {"json", "junit", "sarif", "markdown", "html", "verbose", "quiet", "watch"}
RENAMED = {
    "library": "libraries",
    "set": "parameters",
    "property": "properties",
    "map": "log_map",
    "with": "releases",
}


@pytest.mark.parametrize("command", FUNCTIONS)
def test_a_command_with_a_verdict_has_cases_and_a_function_with_its_options(command):
    assert any(case.command.split()[0] == command for case in CASES)
    keywords = inspect.signature(getattr(api, FUNCTIONS[command])).parameters
    assert keywords["progress"].kind is inspect.Parameter.KEYWORD_ONLY
    for option in load_command(command).params:
        name = option.name.rstrip("_")
        if option.param_type_name == "option" and name not in OF_THE_OUTPUT:
            keyword = keywords.get(RENAMED.get(name, name)) or keywords[f"{name}s"]
            assert option.default in (None, keyword.default), name


def timeless(value):
    """A document or a text without what two runs measure differently."""
    if isinstance(value, dict):
        keys = [key for key in value if not re.search("second(s|$)|memory", key)]
        return {key: timeless(value[key]) for key in keys}
    if isinstance(value, list):
        return [timeless(item) for item in value]
    return re.sub(r"[\d.]+ s\b", "some time", value) if isinstance(value, str) else value


@quick_cases("infer turns.py: 1", "translate *", "measure: 2")
@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.command}: {case.status}")
def test_a_function_gives_the_verdict_of_its_command(case, quorate, capfd):
    for file, text in {**FILES, "mirror.py": MIRROR}.items():
        specs.write(Path(), file, text)
    if case.edit:
        file, old, new = case.edit
        specs.write(Path(), file, specs.edited(FILES[file], (old, new)))
    if case.before:
        quorate(*shlex.split(case.before))
    written = Path("result.json")
    has_json = not case.command.startswith(("report", "import"))
    with forgetting(Path.cwd()):  # as if the command had a process of its own
        ran = quorate(*shlex.split(case.command), "--json" if has_json else "--out", written)
    assert ran.status == case.status, ran.out + ran.err
    capfd.readouterr()
    if written.exists():
        if not case.before:  # The function would begin with the failures that the command saved.
            shutil.rmtree("quorate-traces", ignore_errors=True)
        result = case.call()
        assert (result.status, bool(result)) == (case.status, case.status == 0)
        if has_json:
            assert timeless(result.document()) == timeless(json.loads(written.read_text()))
        assert timeless(str(result)).splitlines()[0] == timeless(ran.out).splitlines()[0]
    else:
        with pytest.raises(api.UsageError) as refused:
            case.call()
        assert ran.err == f"error: {refused.value}\n"
    assert capfd.readouterr() == ("", "")


@pytest.mark.slow
def test_export_gives_the_text_that_its_command_writes(quorate, capfd):
    specs.write(Path(), "turns.py", FILES["turns.py"])
    ran = quorate("export", "turns.py", "--to", "tla", "--out", "theirs")
    capfd.readouterr()
    report = api.export("turns.py", to="tla", out="ours").evidence
    assert [path.name for path in report.files] == [Path(line).name for line in ran.out.split()]
    assert report.text == report.files[0].read_text() == Path(ran.out.split()[0]).read_text()
    assert capfd.readouterr() == ("", "")
