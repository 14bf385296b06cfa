import subprocess
import sys

from quorate.harness import Control


class Session:
    def __init__(self):
        command = [sys.executable, "turns_server.py"]
        self.server = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1
        )
        self.clients = {}

    def apply(self, label, before, after):
        client = dict(label.parameters)["client"]
        self.clients[client.name] = client
        self.server.stdin.write(f"{label.action} {client.name}\n")

    def quiet(self):  # true once no request is pending
        return self.status()[0] == "0"

    def project(self):
        return {"line": tuple(self.clients[name] for name in self.status()[1:])}

    def status(self):
        self.server.stdin.write("status\n")
        return self.server.stdout.readline().split()

    def close(self):
        self.server.communicate()  # ends its input, and waits for its end


class Adapter:
    control = Control.PROCESS_NETWORK

    def start(self, parameters, flaws):
        return Session()
