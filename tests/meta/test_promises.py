"""Every model promises something, and the promise stands in `invariants/`."""

import pytest

from quorate.api.catalog import registry

HOME = "quorate.invariants."
WITHOUT_PROMISES = {"raft-core"}  # It calibrates the counts against another checker.


@pytest.mark.slow
@pytest.mark.parametrize("name", registry.manifests())
def test_a_model_claims_a_promise_or_refines_a_spec(name):
    model = registry.find(name)
    claims = [one for one in model.properties if not model.is_witness(one)]
    promises = [one for one in claims if model.definition(one).__module__.startswith(HOME)]
    refines = any(one.kind == "refinement" for one in model.properties.values())
    assert bool(promises or refines) is (name not in WITHOUT_PROMISES)
    assert set(promises) <= model.outside.keys()
