"""Passwords, TLS, and a server that fails."""

import shutil
import ssl
import subprocess
import sys
import time
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from pathlib import Path
from urllib.parse import urlsplit

import psutil
import pytest

from quorate.harness.event_loop.scheduler import AbortKind, unscheduled
from quorate.harness.servers.postgres import passwords, pool, tls
from quorate.harness.servers.postgres.backend import Backend, Login, ServerError
from quorate.tests.harness.servers.fixtures import scheduled_run
from quorate.tests.harness.servers.postgres.scripts import play, psycopg


@pytest.fixture
def admin(postgres):
    parts = urlsplit(postgres)
    login = Login((parts.hostname, parts.port), parts.username, "postgres", parts.password)
    with closing(Backend(login)) as backend:
        yield backend


@pytest.mark.parametrize("method", ["md5", "scram-sha-256"])
def test_passwords_are_prepared_as_by_the_server(admin, method):
    admin.query(f"SET password_encryption = '{method}'; CREATE ROLE \"{method}\" LOGIN")
    for password in ("I\u00adX\u00a0\u2168", "\u2168\u0007", "\u0627\u2168"):
        admin.query(f"ALTER ROLE \"{method}\" PASSWORD '{password}'")
        Backend(replace(admin.login, user=method, password=password)).close()
    with pytest.raises(ServerError, match="authentication failed"):
        Backend(replace(admin.login, user=method, password="wrong"))


def test_a_foreign_nonce_is_refused():
    with pytest.raises(ConnectionRefusedError, match="nonce"):
        passwords.scram("secret", lambda _: b"r=other,s=AAAA,i=1")


@pytest.mark.slow
@pytest.mark.skipif(psycopg.pq.version() < 180000, reason="libpq speaks only protocol 3.0")
def test_a_newer_client_is_offered_protocol_3_0(url):
    assert play(url, ["SELECT 1"], max_protocol_version="3.2") == [(1, 0)]


def certificate(path):
    options = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost"
    command = ["openssl", *options.split(), "-out", f"{path}.crt", "-keyout", f"{path}.key"]
    subprocess.run(command, check=True, capture_output=True)
    shutil.chown(f"{path}.key", path.parent.stat().st_uid)
    return f"{path}.crt"


def switch_tls(admin, state):
    admin.query(f"ALTER SYSTEM SET ssl = {state}")
    admin.query("SELECT pg_reload_conf()")
    while admin.query("SHOW ssl") != [[state]]:
        time.sleep(0.01)


@contextmanager
def refusing_tls(admin):
    def load(text):
        before = admin.query("SELECT pg_conf_load_time()")
        rules.write_text(text)
        admin.query("SELECT pg_reload_conf()")
        while admin.query("SELECT pg_conf_load_time()") == before:
            time.sleep(0.01)
        pool.close_idle()

    rules = Path(admin.query("SHOW hba_file")[0][0])
    original = rules.read_text()
    load(f"hostssl all all all reject\n{original}")
    try:
        yield
    finally:
        load(original)


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("openssl"), reason="openssl is not installed")
def test_tls_is_never_weaker_than_asked(admin, postgres, intercepted, monkeypatch, tmp_path):
    is_secure = "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()"

    def ask(mode, **more):
        monkeypatch.setitem(tls.settings, admin.login.address, tls.TlsSettings(mode, **more))
        with pool.borrowed(admin.login) as backend:
            return backend.query(is_secure)[0][0]

    assert ask("prefer") == "f"
    with pytest.raises(ConnectionRefusedError):
        ask("require")
    root = certificate(Path(admin.query("SHOW data_directory")[0][0], "server"))
    switch_tls(admin, "on")
    try:
        assert ask("require") == ask("verify-full", root=root, host="localhost") == "t"
        with pytest.raises(ssl.SSLCertVerificationError):
            ask("verify-full", root=root)
        with pytest.raises(ssl.SSLCertVerificationError):
            ask("require", root=certificate(tmp_path / "other"))
        script = [f"SELECT '{'x' * 500_000}'", is_secure]
        assert play(postgres, script, sslmode="verify-ca", sslrootcert=root) == [(True, 0)]
        with refusing_tls(admin):
            assert ask("prefer") == ask("allow") == "f"
            with pytest.raises(ServerError, match="pg_hba"):
                ask("require")
    finally:
        switch_tls(admin, "off")
        pool.close_idle()


def test_a_lost_backend_is_not_the_fault_of_the_program(admin, url):
    def program():
        with psycopg.connect(url) as connection:
            with unscheduled():
                admin.query(f"SELECT pg_terminate_backend({connection.info.backend_pid})")
            connection.execute("SELECT 1")

    assert scheduled_run(program).ending.kind is AbortKind.ESCAPED


def test_a_full_server_is_not_the_fault_of_the_program(admin, postgres, intercepted, monkeypatch):
    def program():
        with ExitStack() as stack:
            for _ in range(4):
                stack.enter_context(psycopg.connect(postgres, user="few", password="limited"))

    admin.query("CREATE ROLE few LOGIN PASSWORD 'limited' CONNECTION LIMIT 3")
    monkeypatch.setattr(pool, "_PATIENCE", 0)
    ending = scheduled_run(program).ending
    assert ending.kind is AbortKind.ESCAPED
    assert "fewer workers" in ending.text


def test_the_pool_is_bounded(admin, monkeypatch):
    pool.close_idle()
    monkeypatch.setattr(pool, "CAPACITY", 1)
    with pool.borrowed(admin.login) as kept, pool.borrowed(admin.login) as dropped:
        pass
    assert dropped.link.fileno() < 0 <= kept.link.fileno()


@pytest.mark.slow
def test_a_paused_backend_goes_on_if_we_are_killed(admin):
    if not admin.can_pause:
        pytest.skip("backends are paused only on Linux")
    code = (
        f"from quorate.harness.servers.postgres.pausing import pause; pause({admin.pid}); input()"
    )
    with subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE) as child:
        while psutil.Process(admin.pid).status() != psutil.STATUS_STOPPED:
            assert child.poll() is None
            time.sleep(0.01)
        child.kill()
    assert psutil.Process(admin.pid).status() != psutil.STATUS_STOPPED
