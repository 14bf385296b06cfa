"""One real PostgreSQL server for all tests of this folder."""

import os
import shutil
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path

import psycopg
import pytest

from quorate.checkers.code.stress.processes import ProcessTree
from quorate.integrations.postgres import stress
from quorate.runtime.node.cluster import free_ports
from quorate.tests.runtime.node.nodes import eventually

# PREPARE TRANSACTION runs a deferred trigger: it fails for 13, and waits while lock 1 is held.
SCHEMA = """
    CREATE TABLE t (x int PRIMARY KEY);
    CREATE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS
        'BEGIN PERFORM pg_advisory_xact_lock_shared(1), 1 / (NEW.x - 13); RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER gate AFTER INSERT ON t INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION gate()
"""


class Server:
    def __init__(self, port):
        self.port = port

    def address(self, name):
        return f"{stress.address(self.port)} dbname={name}"

    def connect(self, name="postgres"):
        return psycopg.connect(self.address(name), autocommit=True)

    def run(self, name, text):
        with self.connect(name) as link:
            cursor = link.execute(text)
            return [row[0] for row in cursor] if cursor.description else None

    def answers(self):
        with suppress(psycopg.OperationalError):
            return self.run("postgres", "SELECT 1")

    def prepared(self):
        return self.run("postgres", "SELECT database::text FROM pg_prepared_xacts ORDER BY 1")

    def having(self, number):
        return [one for one in ("n1", "n2") if self.run(one, f"SELECT 1 FROM t WHERE x = {number}")]


@pytest.fixture(scope="package")
def running():
    if not stress.programs():
        pytest.skip("PostgreSQL is not installed")
    with tempfile.TemporaryDirectory() as folder:  # Another user cannot enter pytest's.
        server = Server(free_ports(1)[0])
        command = stress.server(Path(folder), server.port)
        for path in (folder, f"{folder}/password") if os.getuid() == 0 else ():
            shutil.chown(path, "postgres")
        quiet = subprocess.DEVNULL
        tree = ProcessTree(
            command, output=quiet, errors=quiet, folder=Path(folder), user="postgres"
        )
        try:
            eventually(server.answers)
            for name in ("n1", "n2"):
                server.run("postgres", f"CREATE DATABASE {name}")
                server.run(name, SCHEMA)
            yield server
        finally:
            tree.kill()
            tree.wait()
