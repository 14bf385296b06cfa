"""Module paths and names of earlier releases still work."""

import importlib
import inspect
import pickle
import subprocess
import sys
from pathlib import Path

import pytest
import typer

from quorate import moved as old_moved
from quorate.api.catalog import registry
from quorate.api.catalog.targets import find_target
from quorate.language import Node, Spec
from quorate.language.declare.flaws import with_flaws
from quorate.support.compatibility import moved
from quorate.support.installation import ROOT
from quorate.tests.meta.repository import module_name, python_files


def listed(file):
    lines = (Path(__file__).parent / file).read_text(encoding="utf-8").splitlines()
    return [line.split() for line in lines if not line.startswith("#")]


def works(found, entry):
    path, _, parameters = entry.strip("*)").partition("(")
    for name in path.split("."):
        if isinstance(found, type) and issubclass(found, Spec):
            found = with_flaws(found)
        if not hasattr(found, name):
            return False
        found = getattr(found, name)
    return not parameters or {*parameters.split(",")} <= {*inspect.signature(found).parameters}


@pytest.mark.parametrize("release", ["names.txt", "names-f48bcdc6.txt", "names-8812d3fb.txt"])
def test_every_old_name_works(release):
    retired = {f"{module} {name}" for module, *names in listed("retired.txt") for name in names}
    assert not [one for one in retired if "*" in one]
    lost = set()
    for place, *entries in listed(release):
        module = importlib.import_module(f"quorate.{place}")
        lost |= {f"{place} {entry}" for entry in entries if not works(module, entry)}
    assert not lost - retired, "\n".join(sorted(lost - retired))


def test_every_old_module_can_be_imported():
    for package, *modules in listed("modules.txt"):
        for module in modules:
            importlib.import_module(f"quorate.{package}.{module}")


def test_a_module_that_became_a_package_has_its_names():
    assert pickle.loads(b"cquorate.language.values\nNode\n.") is Node
    assert isinstance(importlib.import_module("quorate.cli.commands").app, typer.Typer)


@pytest.mark.parametrize("module", ["collections", "runtime.collections"])
def test_the_collections_keep_both_of_their_old_paths(module):
    found = pickle.loads(f"cquorate.language.{module}\nMap\n.".encode())
    assert found is importlib.import_module("quorate.language.collections.collections").Map


def test_a_program_runs_under_its_old_name():
    command = [sys.executable, "-m", "quorate.cli.corpus", "no-such-model"]
    ran = subprocess.run(command, capture_output=True, text=True)
    assert (ran.returncode, "no model 'no-such-model'" in ran.stderr) == (2, True)


def test_an_old_path_leads_to_the_same_object():
    model = registry.find("raft-prevote")
    old = registry.find("quorate.models.raft_prevote.spec:RaftPreVote")
    assert (old.spec, old.manifest, old.flaws) == (model.spec, model.manifest, model.flaws)
    assert pickle.loads(b"cquorate.models.raft_prevote.spec\nRaftPreVote\n.") is model.spec
    raft = registry.find("raft")
    assert raft.adapter("quorate.implementations.adapters.raft:adapter") is raft.adapter("raft")


def test_a_star_import_of_a_model_or_core_has_its_old_names():
    for place, *entries in listed("names.txt"):
        if place.startswith(("models.", "implementations.")):
            found = {}
            exec(f"from quorate.{place} import *", found)
            public = "__all__" in vars(importlib.import_module(f"quorate.{place}"))
            names = {one.lstrip("*") for one in entries if one.startswith("*") or not public}
            assert set(filter(str.isidentifier, names)) <= found.keys(), place


def test_a_star_import_hides_no_event_of_the_protocol():
    found = {}
    for module in ("events", "effects", "persistence"):
        exec(f"from quorate.implementations.paxos.{module} import *", found)
    assert found["TimedOut"](instance="one").instance == "one"


def test_a_spec_is_found_in_a_module_that_has_no_file_now():
    assert registry.find("quorate.models.three_phase_commit_quorum.sites:QuorumCommit").parameters


def test_the_old_path_of_the_hook_can_be_the_first_import():
    script = "import quorate.moved; print(quorate.moved.current('quorate.checkers.explorer'))"
    printed = subprocess.check_output([sys.executable, "-c", script], text=True)
    assert printed == "quorate.checkers.specs.explorer\n"
    assert old_moved.NAMES is moved.NAMES


def test_no_module_has_the_name_of_an_old_one():
    names = [f"quorate.{module_name(ROOT, path)}" for path in python_files(ROOT)]
    assert [name for name in names if moved.current(name) != name] == []


def test_stored_files_that_name_old_modules_still_load(tmp_path):
    target = (ROOT / "integrations/etcd/stress.toml").read_text()
    (tmp_path / "old.toml").write_text(target.replace(".integrations.", ".implementations."))
    assert "quorate.implementations.etcd.stress:" in (tmp_path / "old.toml").read_text()
    old, new = (find_target(one, None, None) for one in (str(tmp_path / "old.toml"), "etcd"))
    assert old.nodes == new.nodes
    spark = registry.find("batch-spark")
    assert (
        spark.log_map("quorate.implementations.pyspark.log_map:log_map")[0]
        is spark.log_map("spark")[0]
    )


def test_a_manifest_selects_invariants_by_the_old_names_of_their_types(tmp_path):
    (tmp_path / "mine.py").write_text(
        "from quorate.models.paxos.spec import Paxos\nclass Mine(Paxos): ...\n"
    )
    (tmp_path / "manifest.toml").write_text(
        '[model]\nname = "mine"\ntitle = "Mine"\nspec = "mine:Mine"\nwithout = ["Learning"]\n'
        'invariants = ["quorate.invariants.consensus", "quorate.invariants.paxos:Voters"]\n'
    )
    found = registry.find(str(tmp_path / "mine.py")).outside
    assert {"Agreement", "VotesSafe"} <= found.keys()
    assert "learners-agree" not in found
