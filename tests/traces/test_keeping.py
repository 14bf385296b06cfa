"""Whoever cannot ask the spec lets a trace give way only to the same run."""

import json

from quorate.api.judging.transfer import write_all
from quorate.traces.itf.files import encode_header
from quorate.traces.itf.keeping import free_path
from quorate.traces.trace import TraceMeta


def trace(value, note=""):
    about = encode_header(TraceMeta("m", note=note))
    return json.dumps({"#meta": about, "vars": ["x"], "states": [{"x": value}]})


def test_another_run_or_a_foreign_file_leads_to_the_next_number(tmp_path):
    path = tmp_path / "m.itf.json"
    path.write_text(trace(True))
    (tmp_path / "m.2.itf.json").write_text("mine")
    assert free_path(path, trace(True, "again")) == path
    assert free_path(path, trace(False)).name == "m.3.itf.json"
    assert free_path(path, trace(False), lambda _: True) == path


def test_a_trace_from_a_cluster_moves_another_aside(tmp_path):
    path = tmp_path / "m.itf.json"
    for value in True, False, False:
        write_all({path: trace(value)})
    found = {path.name: path.read_text() for path in tmp_path.iterdir()}
    assert found == {"m.itf.json": trace(False), "m.2.itf.json": trace(True)}
