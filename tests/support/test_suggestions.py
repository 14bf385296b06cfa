"""The message for an unknown name."""

from quorate.support.suggestions import unknown


def test_a_name_that_two_sources_have_is_offered_once():
    said = str(unknown("model", "rafft", ["raft", "zab", "raft", "zab"]))
    assert said.splitlines()[1:] == ["  did you mean 'raft'?", "  allowed: raft, zab"]
