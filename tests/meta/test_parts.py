"""The parts of `make test` hold every test once, and one part that fails is enough."""

from pathlib import Path

from quorate.tests.parts import PARTS, ROOT, run_parts, selection


def test_every_file_is_in_one_part():
    def files(folders):
        return {file for folder in folders for file in (ROOT / folder).rglob("test_*.py")}

    taken = []
    for part in PARTS:
        words = selection(part, PARTS)
        ignored = [word.removeprefix("--ignore=") for word in words if word.startswith("--")]
        own = files(word for word in words if not word.startswith("--")) - files(ignored)
        assert own, part
        taken += own
    assert sorted(taken) == sorted(files(["tests"]))


def test_the_totals_and_the_status_are_of_all_parts(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    bodies = {"test_a.py": "pass", "inner/test_b.py": "pass", "inner/test_c.py": "assert 0"}
    (tmp_path / "tests/inner").mkdir(parents=True)
    for name, body in bodies.items():
        Path(tmp_path, "tests", name).write_text(f"def test_it(): {body}\n")
    assert run_parts(tmp_path, ("inner", "."), []) == 1
    *_, part, failure, totals = capsys.readouterr().out.splitlines()
    assert part == "exit status 1: pytest tests/inner"
    assert failure.startswith("FAILED tests/inner/test_c.py::test_it")
    assert totals.startswith("===== 1 failed, 2 passed in ")
