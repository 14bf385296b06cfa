"""The names that the released manual shows can be imported, and those in stored files resolve."""

import json
from pathlib import Path

from quorate.api.catalog import loading, registry
from quorate.api.catalog.targets import find_target
from quorate.support import toml
from quorate.support.installation import ROOT
from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]


def test_every_name_of_the_manual_can_be_imported():
    lines = Path(__file__).with_name("documented.txt").read_text(encoding="utf-8").splitlines()
    lost = []
    for path, *names in (line.split() for line in lines if not line.startswith("#")):
        module = __import__(f"quorate.{path}", fromlist=names)  # It loads submodules too.
        lost += [f"{path}.{name}" for name in names if not hasattr(module, name)]
    assert lost == []


def test_every_stored_name_leads_somewhere():
    table = toml.read(ROOT / "api/catalog/stored_names.toml").value
    for stored, present in table["modules"].items():
        assert loading.load_module(f"quorate.{stored}").__name__ == f"quorate.{present}"
    for stored, present in table["members"].items():
        place, name = loading.split(f"quorate.{stored}")
        module = loading.load_module(place)
        assert name not in vars(module)
        assert loading.member(module, name, "name") is getattr(module, present)


def test_a_trace_that_names_a_moved_spec_is_replayed(quorate):
    saved = min((ROOT / "traces/corpus/two-phase-commit").glob("*.itf.json"))
    text = saved.read_text(encoding="utf-8")
    moved = json.dumps("quorate.models.two_phase_commit.spec:TwoPhaseCommit")
    stored = text.replace('"model": "two-phase-commit"', f'"model": {moved}')
    assert stored != text
    Path("old.itf.json").write_text(stored, encoding="utf-8")
    ran = quorate("replay", "old.itf.json")
    assert (ran.status, "reproduced" in ran.out) == (0, True)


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
