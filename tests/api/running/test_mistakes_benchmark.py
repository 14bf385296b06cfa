"""The benchmark of planted mistakes counts honestly."""

from __future__ import annotations

from quorate.benchmarks.mistakes.__main__ import is_as_listed
from quorate.benchmarks.mistakes.planting import (
    changed_lines,
    is_changed,
    known_misses,
    planted,
    project_named,
)


def _changed(name: str) -> set[tuple[str, int]]:
    project, _, patch = name.partition("/")
    return changed_lines((project_named(project) / f"{patch}.patch").read_text(encoding="utf-8"))


def test_a_gap_counts_only_in_a_pure_deletion():
    assert _changed("chain/mistakes/ack_before_write") == {("replica.py", 85)}
    assert _changed("kafka/mistakes/off_by_one") == {("specs/broker.py", 122)}
    assert _changed("election/mistakes/vote_not_saved") == {("server.py", 44), ("server.py", 45)}


def test_a_function_counts_only_if_a_pure_deletion_lies_in_it():
    project = project_named("election")

    def counts(mistake: str, function: str) -> bool:
        place = {"file": "server.py", "line": 1, "function": function, "missing": "a check"}
        patch = (project / f"mistakes/{mistake}.patch").read_text(encoding="utf-8")
        return is_changed(place, patch, project)

    assert counts("vote_not_saved", "_vote_for")
    assert not counts("vote_not_saved", "on_ask")
    assert not counts("votes_twice", "_vote_for")


def test_a_mistake_is_planted_in_a_copy(tmp_path):
    copy = planted(project_named("kafka"), "off_by_one", tmp_path)
    texts = [(one / "specs/broker.py").read_text("utf-8") for one in (project_named("kafka"), copy)]
    assert ["= offset + 1" in one for one in texts] == [False, True]


def test_only_a_listed_mistake_may_be_missed_and_an_error_is_no_miss():
    listed = next(iter(known_misses()))
    assert [status for status in range(5) if is_as_listed(listed, status)] == [0, 3]
    assert [status for status in range(5) if is_as_listed("kafka/off_by_one", status)] == [1]
