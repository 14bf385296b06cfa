"""Module paths and names of earlier releases still work."""

import importlib
import inspect
import pickle
from pathlib import Path

from quorate.cli import registry
from quorate.language import Spec
from quorate.language.flaws import with_flaws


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


def test_every_old_name_works():
    retired = {f"{module} {name}" for module, *names in listed("retired.txt") for name in names}
    assert not [one for one in retired if "*" in one]
    lost = set()
    for place, *entries in listed("names.txt"):
        module = importlib.import_module(f"quorate.{place}")
        lost |= {f"{place} {entry}" for entry in entries if not works(module, entry)}
    assert not lost - retired, "\n".join(sorted(lost - retired))


def test_an_old_path_leads_to_the_same_object():
    model = registry.find("raft-prevote")
    old = registry.find("quorate.models.raft_prevote.spec:RaftPreVote")
    assert (old.spec, old.manifest, old.flaws) == (model.spec, model.manifest, model.flaws)
    assert pickle.loads(b"cquorate.models.raft_prevote.spec\nRaftPreVote\n.") is model.spec
    raft = registry.find("raft")
    assert raft.adapter("quorate.implementations.adapters.raft:adapter") is raft.adapter("raft")
