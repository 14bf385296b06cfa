"""A change selects the tests and models that depend on it."""

from quorate.tests.affected import ANY_MODEL, ROOT, distances, influences


def test_a_change_reaches_its_dependents_only():
    graph = influences()

    def reached(*files):
        return distances(graph, [ROOT / file for file in files])

    def models(file):
        return {one for one in reached(file) if isinstance(one, str)}

    assert models("models/raft/prevote.py") == {"raft-prevote", "raft-full", "raft-progress"}
    elections = {"bully", "chang-roberts", "ring-leader-election", "ring-leader-election-progress"}
    assert models("models/leader_election/ring.manifest.toml") == elections
    assert "paxos-system" in models("implementations/paxos/acceptor.py")
    assert ROOT / "tests/cli/test_lease_example.py" in reached("docs/language.md")
    assert ROOT / "tests/reports/test_html.py" in reached("reports/page/page.css")
    assert ROOT / "tests/language/tla_export/test_tla.py" not in reached("models/raft/README.md")
    assert ROOT / "tests/cli/test_attaching.py" in reached("docs/implementations.md")
    assert ROOT / "tests/corpus/test_flaw_table.py" in reached("docs/flaws.md")
    assert ANY_MODEL in reached("models/raft/survivors.toml")
    assert reached("cli/commands/conform.py")[ROOT / "tests/cli/commands/test_conform.py"] == 0
    assert set(reached("models/new/__init__.py")) == {ROOT / "tests/meta/test_repository.py"}
    assert reached() == {}
