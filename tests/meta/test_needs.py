"""A test skips only where its program is missing, and not even there if CI needs that program."""

import subprocess
import sys

import pytest

from quorate.support.errors import UsageError
from quorate.tests import needs
from quorate.tests.harness.servers import fixtures

SKIPS = """
import pytest
def test_called(): pytest.skip("Redis is not installed")
@pytest.mark.skipif(True, reason="no Node.js")
def test_marked(): pass
def test_other(): pytest.importorskip("no_such_fakeredis")
"""


@pytest.mark.slow
def test_a_needed_program_cannot_be_skipped(tmp_path, monkeypatch):
    whole = "import pytest\npytest.skip('no redis-server', allow_module_level=True)"
    for name, text in {"pytest.ini": "", "test_a.py": SKIPS, "test_b.py": whole}.items():
        (tmp_path / name).write_text(text)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.delenv("PYTEST_ADDOPTS", raising=False)
    monkeypatch.setenv(needs.VARIABLE, "Redis,Node.js")
    command = [sys.executable, "-m", "pytest", "-q", "-p", needs.__name__]
    command.append("--continue-on-collection-errors")
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert "1 failed, 1 skipped, 2 errors in" in ran.stdout


@pytest.mark.parametrize("server", [fixtures.claimed_throwaway, fixtures.throwaway.redis_server])
@pytest.mark.parametrize("program", [None, "/bin/server"])
def test_only_a_server_that_is_not_installed_is_a_reason_to_skip(server, program, monkeypatch):
    def refuse(*_, **__):
        raise UsageError("it has not started")

    monkeypatch.setattr(fixtures, "kept", refuse)
    monkeypatch.setattr(fixtures.throwaway, "postgres_programs", lambda: program)
    monkeypatch.setattr("shutil.which", lambda _: program)
    with pytest.raises((UsageError, pytest.skip.Exception)) as raised:
        fixtures._started.__wrapped__(server)
    assert raised.type is (UsageError if program else pytest.skip.Exception)
