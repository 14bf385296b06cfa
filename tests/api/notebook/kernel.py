"""A Jupyter kernel in a process of its own, which listens on Unix sockets only."""

import ast
import contextlib
import os
import sys
import tempfile
import textwrap
from pathlib import Path

from jupyter_client import KernelManager

PATIENCE = 300


class CellError(Exception):
    """A cell has raised."""


class Notebook:
    def __init__(self, client):
        self._client = client
        self.printed = ""

    def run(self, cell):
        """Run a cell, and return the forms of its output by media type."""
        shown = {}

        def take(message):
            shown.update(message["content"].get("data", {}))
            self.printed += message["content"].get("text", "")

        reply = self._client.execute_interactive(
            textwrap.dedent(cell), output_hook=take, timeout=PATIENCE, stop_on_error=False
        )["content"]
        if reply["status"] != "ok":
            error = CellError(f"{reply['ename']}: {reply['evalue']}")
            raise error from Exception("\n".join(reply["traceback"]))
        return shown

    def value(self, expression):
        text = ast.literal_eval(self.run(f"repr({expression})")["text/plain"])
        return ast.literal_eval(text)

    def run_apart(self, text):
        """Run each statement of a module in a cell of its own."""
        lines = text.splitlines()
        done = 0
        for statement in ast.parse(text).body:
            self.run("\n".join(lines[done : statement.end_lineno]))
            done = statement.end_lineno

    def clear(self):
        self.run("%reset -f\n%xmode Plain\nfrom quorate import api")
        self.printed = ""


@contextlib.contextmanager
def started():
    with tempfile.TemporaryDirectory() as folder:  # The path of a socket has to be short.
        connection = str(Path(folder, "kernel.json"))
        manager = KernelManager(transport="ipc", ip=f"{folder}/socket", connection_file=connection)
        manager.kernel_spec.argv = [sys.executable, "-m", "ipykernel_launcher", "-f", connection]
        environment = os.environ | {"IPYTHONDIR": folder}
        environment.pop("PYTEST_CURRENT_TEST", None)  # With it, the kernel has fewer threads.
        manager.start_kernel(cwd=folder, env=environment)
        client = manager.client()
        try:
            client.start_channels()
            client.wait_for_ready(timeout=PATIENCE)
            yield Notebook(client)
        finally:
            client.stop_channels()
            manager.shutdown_kernel(now=True)
