"""`ci` and the random engines say the same on a cluster that cannot see the user's files."""

import json
import re
import shutil
from contextlib import chdir, contextmanager
from pathlib import Path

import pytest
from typer.testing import CliRunner

from quorate.cli.commands.table import app
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, write
from quorate.tests.cli.tla_project import write_project
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.imports import forgetting
from quorate.tests.support.ray.isolated import ROOT, on_two_nodes, private_folder

CODE = '\n[[implementations]]\nname = "real"\nadapter = "real.adapter:Adapter"\n'
MEASURED = re.compile(r"seconds|bytes|per_second|created|time$")


@contextmanager
def project():
    folder = private_folder()
    write(folder, "pyproject.toml", '[tool.quorate]\nmanifests = ["specs"]\n')
    write(folder, "specs/lock.py", LOCK)
    write(folder, "specs/manifest.toml", MANIFEST + CODE)
    write(folder, "src/real/adapter.py", ADAPTER)
    with chdir(folder), forgetting(folder):
        yield folder


def outcome(*words):
    """The status, the JSON and the traces of a command, without what is measured."""

    def steady(text):
        return json.loads(
            text, object_hook=lambda keys: {k: v for k, v in keys.items() if not MEASURED.search(k)}
        )

    ran = CliRunner().invoke(app, [*map(str, words), "--json", "-"], catch_exceptions=False)
    assert ran.stdout, ran.stderr
    traces = {one.name: steady(one.read_text()) for one in Path("quorate-traces").glob("*")}
    shutil.rmtree("quorate-traces", ignore_errors=True)
    return ran.exit_code, steady(ran.stdout), traces


def same_on_the_cluster(*words):
    there = outcome(*words, "--cluster", "local")
    assert there == outcome(*words)
    return there


@pytest.mark.slow
@pytest.mark.parametrize("absolute", [True, *when_deep(False)])
@on_two_nodes
def test_ci_gives_the_same_verdicts_traces_and_places(absolute):
    with project() as folder:
        # The code has no switch for the flaw, so that its replay is a finding with a place.
        write(folder, "src/real/adapter.py", ADAPTER.replace('"steal" in flaws', "True"))
        config = ["--config", folder / "pyproject.toml"] if absolute else []
        words = ["ci", "--no-cache", *config, "--sarif", "places.json"]
        there = outcome(*words, "--cluster", "local"), Path("places.json").read_text()
        assert there == (outcome(*words), Path("places.json").read_text())
    (status, document, traces), places = there
    assert status == 1
    assert [one["standing"] for one in document["instances"]] == ["expected"] * 2
    assert [one["standing"] for one in document["implementations"]] == ["expected", "surprising"]
    assert len(traces) == 1
    assert "specs/lock.py" in places


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "status"),
    [
        ("ci --no-cache", 0),
        *when_deep(("check Lock.tla --cfg Hasty.cfg --engine swarm --runs 20 --seeds 2", 1)),
    ],
)
@on_two_nodes
def test_workers_get_the_files_of_a_module(words, status):
    with chdir(private_folder()):
        write_project()
        assert same_on_the_cluster(*words.split())[0] == status


@pytest.mark.slow
@on_two_nodes
def test_ci_replays_a_trace_that_cannot_be_saved():
    with project():
        Path("quorate-traces").touch()
        status, document, _ = outcome("ci", "--no-cache", "--cluster", "local")
    assert status == 0
    assert document["instances"][1]["result"]["violations"][0]["trace"] is None
    assert [one["engine"] for one in document["implementations"]] == ["conform", "replay"]


@pytest.mark.slow
@on_two_nodes
def test_ci_finds_built_in_models_in_the_installation_of_the_worker():
    with project() as folder:
        (folder / "models").symlink_to(ROOT / "models")
        write(
            folder,
            "pyproject.toml",
            '[tool.quorate]\nmanifests = ["models/counters/shared.manifest.toml"]\n',
        )
        status, document, _ = same_on_the_cluster("ci", "--no-cache", "--part", "2/99")
    assert (status, len(document["instances"])) == (0, 1)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("words", "status"), [(("--against", "real"), 3), *when_deep((("--flaw", "steal"), 1))]
)
@on_two_nodes
def test_stateful_searches_the_same_with_each_seed(words, status):
    runs = by_depth(4, 20)
    check = "check", "lock", "--engine", "stateful", "--runs", runs, "--seed", 4, "--seeds", 2
    with project():
        found, document, traces = same_on_the_cluster(*check, *words)
    assert found == status
    assert len(traces) == 1 if status == 1 else document["reach"]["runs"] == 2 * runs


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "words", "status"),
    [
        ("counters.adapters.gossip", "gossip-counter --seeds 12 --max-depth 20", 3),
        *when_deep(("raft.adapter", "raft --instance crash --flaw no_uptodate_check", 1)),
    ],
)
@on_two_nodes
def test_simulations_are_the_same_for_the_same_seeds(code, words, status):
    with project() as folder:
        own = write(folder, "own.py", f"from quorate.implementations.{code} import adapter")
        found, document, traces = same_on_the_cluster(
            "check", *words.split(), "--engine", "simulate", "--against", f"{own}:adapter"
        )
    assert found == status
    assert len(traces) == 1 if status == 1 else "up to seed 11" in document["reason"]
