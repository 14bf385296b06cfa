"""An option that only a layer has selects that layer."""

from __future__ import annotations

import shlex
from pathlib import Path

import pytest

from quorate.api.catalog.layers import select_layer
from quorate.api.catalog.registry import find
from quorate.api.catalog.settings import non_defaults, typed_parameters
from quorate.api.observer import Observer, observed_by
from quorate.cli.testing import checked
from quorate.language.schema.shape import shape_of
from quorate.tests.cli.conftest import Quorate
from quorate.tests.cli.specs import LOCK, write
from quorate.traces.itf.document import read_document

TIMED = '''
    timed: bool = parameter(False)
    ticks: int = parameter(0)
    retries: int = parameter(0)
    late: bool = flaw("a holder does not notice that its time is over")

    @assume
    def time_passes(self) -> bool:
        """Timeouts need ticks."""
        return not self.timed or self.ticks > 0

    @action
    def expire(self, client: Node) -> None:
        require(self.timed and self.late)
        self.holds[client] = True
'''
LATE = """
[[instances]]
name = "late"
parameters = { timed = true, ticks = 1 }
flaws = ["late"]
expected = "violated"
violates = "exclusive"
"""


def manifest(name: str, parameters: str, more: str = "") -> None:
    model = f'[model]\nname = "{name}"\nspec = "{name}:{name.title()}"\ntitle = ""\n'
    first = f'[[instances]]\nname = "first-{name}"\nparameters = {{ {parameters} }}\n'
    write(Path(), f"{name}.manifest.toml", model + first + more)


def layer(name: str, body: str, parameters: str = "", more: str = "") -> None:
    head = f"from quorate.language import *\nfrom lock import Lock\nclass {name.title()}(Lock):\n"
    write(Path(), f"{name}.py", head + body)
    manifest(name, parameters, more)


@pytest.fixture(autouse=True)
def folder(quorate: Quorate) -> None:
    write(Path(), "lock.py", LOCK)
    manifest("lock", "clients = 2, limit = 5")
    layer(
        "timed", TIMED, "clients = 3, timed = true, ticks = 2, retries = 1, reentrant = true", LATE
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "name", "also"),
    [
        ("max_term=1", "raft", ""),
        ("pre_vote=true", "raft-prevote", "max_pre_votes"),
        ("membership=single_server", "raft-membership", ""),
        ("pre_vote=true membership=joint", "raft-full", "max_pre_votes"),
        ("pre_vote=true max_compacted=1", "raft-full", "max_pre_votes max_transfers"),
        ("reads=lease max_executions=2", "raft-full", "max_calls election_timeout max_time"),
    ],
)
def test_raft_gets_the_given_options_and_no_others(options: str, name: str, also: str) -> None:
    raft = find("raft")
    model, settings = select_layer(raft, None, options.split())
    assert model.name == name
    on = non_defaults(model, settings.parameters).keys() - settings.given.parameters.keys()
    assert on - raft.parameters.keys() == set(also.split())
    assert not on & {"check_quorum", "crash_stop", "lossy"}
    shape_of(
        model.spec, typed_parameters(model, settings.parameters)
    )  # raises if an assumption fails


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "changed"),
    [
        ("--set timed=true", {"clients": 3, "ticks": 2}),
        ("--set timed=true --set ticks=1 --set clients=2", {"ticks": 1}),
        ("--set timed=true --instance first-lock", {"limit": 5, "ticks": 2}),
        ("--flaw late", {"ticks": 1}),
        ("--set ticks=2 --instance late", {"ticks": 2}),
    ],
)
def test_the_printed_command_checks_the_same(
    quorate: Quorate, words: str, changed: dict[str, int]
) -> None:
    ran = quorate("check", "lock", *words.split(), "--json", "-")
    assert "note: using timed, the smallest layer of lock with " in ran.err
    assert non_defaults(find("timed"), ran.json["parameters"]) == {"timed": True, **changed}
    again = quorate(*shlex.split(ran.json["command"])[1:], "--json", "-")
    assert (ran.json["model"], again.err) == ("timed", "")
    for key in ("model", "parameters", "properties", "distinct_states"):
        assert again.json[key] == ran.json[key]


@pytest.mark.slow
def test_the_trace_of_a_flaw_names_the_layer(quorate: Quorate) -> None:
    ran = quorate("check", "lock.py:Lock", "--flaw", "late", "--json", "-")
    assert "parameters from instance late; also set: timed=true ticks=1" in ran.err
    trace = Path(ran.json["violations"][0]["trace"])
    assert read_document(trace).required_header().model == "timed"
    assert quorate("replay", trace).status == 0
    assert (
        quorate("export", trace, "--to", "tlc", "--model", "timed", "--out", "t.json").status == 0
    )
    assert "steps of timed" in quorate("import", "t.json", "--model", "lock", "--flaw", "late").out


def test_flaws_of_two_layers_get_room_for_both() -> None:
    model, settings = select_layer(
        find("raft"), None, (), ["leader_grants_prevote", "no_client_dedup"]
    )
    shape = shape_of(model.spec, typed_parameters(model, settings.parameters))
    assert [shape.parameters[n] for n in ("pre_vote", "max_executions", "max_compacted")] == [
        1,
        2,
        0,
    ]


def test_properties_that_the_layer_lacks_are_named() -> None:
    observer = Observer()
    with observed_by(observer):
        select_layer(find("raft"), None, ["max_executions=1"])
    lacking = observer.notes[-1].partition("not checked, as raft-sessions lacks them:")[2]
    assert "OneVotePerTerm" in lacking
    assert "ElectionSafety" not in lacking


@pytest.mark.slow
def test_other_commands_select_it_too(quorate: Quorate) -> None:
    timed = ("lock", "--set", "timed=true")
    assert "Timed.tla" in quorate("export", *timed, "--to", "tla").out
    assert "using timed" in quorate("infer", *timed, "--out", "not-python").err
    write(Path(), "log", "")
    assert "of timed" in quorate("validate", "log", "--model", *timed).err
    checked(
        "lock",
        instance=None,
        parameters={},
        flaws=["late"],
        properties=(),
        violates="exclusive",
        time_limit=None,
        trace_dir=Path(),
    )


@pytest.mark.slow
def test_the_implementation_follows_the_model(quorate: Quorate) -> None:
    words = "conform raft --against raft --flaw leader_grants_prevote --max-states 5 --json -"
    found = quorate(*words.split()).json
    assert found["model"] == found["against"] == "raft-prevote"
    assert found["parameters"]["pre_vote"]


@pytest.mark.parametrize("name", ["lock_proof", "calibration"])
def test_auxiliary_specs_are_not_layers(name: str) -> None:
    layer(name, "    timed: bool = parameter(False)\n")
    assert select_layer(find("lock"), None, ["timed=true"])[0].name == "timed"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "words", "message"),
    [
        (TIMED, "", "several layers of lock have timed: name one of second, timed"),
        ("    x: int = parameter(0)", "--set x=1", "timed has timed; second has x"),
        ("    pass", "--set tiks=1", "did you mean 'ticks'"),
        ("    pass", "--set ticks=0", "Timeouts need ticks"),
        ("    1 / 0", "--set x=1", "warning: skipping second.manifest.toml"),
    ],
)
def test_impossible_options(quorate: Quorate, body: str, words: str, message: str) -> None:
    layer("second", body)
    ran = quorate("check", "lock", "--set", "timed=true", *words.split())
    assert ran.status == 2
    assert message in ran.err
