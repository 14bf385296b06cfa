"""The list of mistakes that the nightly tests expect to be missed."""

from quorate.benchmarks.mistakes.planting import known_misses, project_named


def test_every_known_miss_is_a_planted_mistake():
    assert known_misses()
    for name in known_misses():
        project, _, mistake = name.partition("/")
        assert (project_named(project) / "mistakes" / f"{mistake}.patch").is_file()
