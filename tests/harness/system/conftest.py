"""Small campaigns on a `System`."""

import pytest

from quorate.api.catalog.modules import module_model
from quorate.checkers.code.conformance import conform
from quorate.language.cpython_fallback import under_cpython

MODULE = "---- MODULE Tiny ----\nEXTENDS Naturals, Sequences, Bags\n{}\n====\n"


@pytest.fixture
def tested(shared_interception, no_lines_are_blamed, tmp_path):
    """Test an adapter against a class, or against the text of a module and its configuration."""

    def run(spec, adapter, *, stages=("transitions",), options=(), **parameters):
        if isinstance(spec, tuple):
            (tmp_path / "Tiny.tla").write_text(MODULE.format(spec[0]))
            (tmp_path / "Tiny.cfg").write_text(f"INIT Init NEXT Next {spec[1]}")
            instance = module_model(tmp_path / "Tiny.tla", None, None).runnable({}, ())
        else:
            instance = under_cpython(spec, parameters)
        return conform(instance, adapter(), stages=stages, **dict(options))

    return run
