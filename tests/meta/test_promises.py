"""Every model promises something, and the promise stands in `invariants/`."""

import subprocess
import sys

import pytest

from quorate.api.catalog import registry
from quorate.language.declare.declarations import mark_of
from quorate.support.compatibility import moved

HOME = "quorate.invariants."
WITHOUT_PROMISES = {"raft-core"}  # It calibrates the counts against another checker.


@pytest.mark.parametrize("name", registry.manifests())
def test_a_model_claims_a_promise_or_refines_a_spec(name):
    model = registry.find(name)
    claims = [one for one in model.properties if not model.is_witness(one)]
    promises = [one for one in claims if model.definition(one).__module__.startswith(HOME)]
    refines = any(one.kind == "refinement" for one in model.properties.values())
    assert bool(promises or refines) is (name not in WITHOUT_PROMISES)
    # `moved.py` makes some promises methods again, but no built-in model relies on that.
    assert set(promises) <= model.outside.keys()


@pytest.mark.parametrize("first", ["spec", "claims"])
def test_a_claim_that_was_a_method_is_one_whichever_module_is_imported_first(first):
    script = f"""
import importlib, sys
from quorate.language.declare.declarations import mark_of
for old, name, new in {moved._CLAIMS}:
    for one in [one for one in sys.modules if one.startswith(("quorate.models", "quorate.inv"))]:
        del sys.modules[one]
    importlib.import_module(old if {first == "spec"} else new)
    members = vars(getattr(importlib.import_module(old), name)).values()
    assert any(mark_of(one) and one.__module__ == new for one in members), name
"""
    subprocess.run([sys.executable, "-c", script], check=True)


def test_a_promise_can_be_asked_of_a_spec_that_is_stepped_by_hand():
    counter = registry.find("shared-counter").spec(clients=1)
    assert mark_of(type(counter).no_lost_update)
    assert counter.no_lost_update()
    counter.finished[min(counter.clients)] = 1
    assert not counter.no_lost_update()
