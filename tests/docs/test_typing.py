"""A type checker understands the README's spec in a user's folder, with Quorate as installed."""

import subprocess
import sys

from quorate.tests.cli.documents import block


def test_mypy_finds_the_types(tmp_path):
    name, spec = block("spec")
    (tmp_path / name).write_text(f"{spec}\nreveal_type(Lease().owner)\n", encoding="utf-8")
    command = [sys.executable, "-m", "mypy", "--strict", name]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
    assert "Node | None" in done.stdout
