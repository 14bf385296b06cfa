"""The event log stays bounded, and in step with the durable log."""

import json

import pytest

from quorate.harness.log_map import consistent_cut
from quorate.runtime.node.events import NodeEventLog
from quorate.support.omissions import OmissionKind, collected


def names(folder):
    lines = (folder / "events.ndjson").read_text().splitlines()
    return [json.loads(line)["event"] for line in lines]


def write(folder, writes, *lines, most=10_000):
    """Start with this count of writes, write lines for theirs, and get killed."""
    events = NodeEventLog(folder, "n1", writes, most)
    for name, number in lines:
        events.add({"event": name})
        events.write(number)
    events._file.close()


def test_lines_of_a_write_that_never_happened_are_taken_back(tmp_path):
    write(tmp_path, 0, ("A", 1), ("B", 1), ("lost", 2))
    with (tmp_path / "events.ndjson").open("a") as file:
        file.write('{"event":"tor')
    write(tmp_path, 1, ("C", 1))
    assert names(tmp_path) == ["A", "B", "C"]


@pytest.mark.parametrize("loss", ["a write's lines", "power"])
def test_a_gap_ends_the_part_that_is_validated(tmp_path, loss):
    write(tmp_path, 0, ("A", 1))
    if loss == "power":
        (tmp_path / "running").write_text("an earlier boot")
    write(tmp_path, 1 if loss == "power" else 2, ("B", 2))
    write(tmp_path, 2, ("C", 2))
    assert names(tmp_path) == ["A", "Cut"]
    assert len((tmp_path / "recent.ndjson").read_text().splitlines()) == 2


def test_the_beginning_and_the_latest_events_are_kept(tmp_path):
    for start in range(0, 2000, 100):
        write(tmp_path, 0, *((f"E{number}", 0) for number in range(start, start + 100)))
        assert sum(one.stat().st_size for one in tmp_path.iterdir()) < 10_400
    assert names(tmp_path)[:: len(names(tmp_path)) - 1] == ["E0", "Cut"]
    assert "E1999" in (tmp_path / "recent.ndjson").read_text()


def test_events_that_depend_on_missing_lines_are_left_out(capsys):
    lines = [
        {"event": "A", "node": "a", "time": 1},
        {"event": "B", "node": "b", "time": 2, "heard": ["a", 1]},
        {"event": "C", "node": "b", "time": 4, "heard": ["a", 3]},
        {"event": "D", "node": "c", "time": 5},
    ]
    assert [number for number, _ in consistent_cut(enumerate(lines))] == [0, 1]
    assert "only the first 2 lines" in capsys.readouterr().err
    with collected() as omitted:
        consistent_cut(enumerate(lines))
    assert (omitted, capsys.readouterr().err) == ([OmissionKind.CUT_LOG.of("2")], "")
    with pytest.raises(ValueError, match="events of a are missing"):
        consistent_cut(enumerate(lines[1:]))


def test_a_write_without_events_is_no_gap(tmp_path):
    events = NodeEventLog(tmp_path, "n1", 0, 10_000)
    events.write(1)
    events.close()
    write(tmp_path, 1, ("A", 1))
    assert "Cut" not in names(tmp_path)


def test_a_line_depends_on_frames_that_caused_no_line(tmp_path):
    events = NodeEventLog(tmp_path, "c", 0, 10_000)
    events.hear("a", 2)
    events.hear("b", 1)
    events.add({"event": "C"})
    events.write(0)
    events.close()
    own = map(json.loads, (tmp_path / "events.ndjson").read_text().splitlines())
    others = [{"event": "Start", "node": name, "time": 1} for name in "ab"]
    assert [line for _, line in consistent_cut(enumerate([*others, *own]))] == others
