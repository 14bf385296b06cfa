"""A type checker understands the manual's spec in a user's folder, with Quorate as installed."""

import os
import shutil
import subprocess
import sys

import pytest

from quorate.tests.cli.documents import block
from quorate.tests.language.process import locks


@pytest.mark.slow
def test_mypy_finds_the_types(tmp_path):
    name, spec = block("spec")
    (tmp_path / name).write_text(f"{spec}\nreveal_type(Lease().owner)\n", encoding="utf-8")
    shutil.copy(locks.__file__, tmp_path)  # specs with processes
    command = [
        sys.executable,
        "-m",
        "mypy",
        "--strict",
        "--cache-dir",
        os.devnull,
        name,
        "locks.py",
    ]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout
    assert "Node | None" in done.stdout
