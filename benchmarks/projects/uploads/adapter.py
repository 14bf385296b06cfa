import itertools
import json

import service
from quorate.harness import Control, StepRefused


class Session:
    def __init__(self, parameters):
        self.data = [f"chunk {index};".encode() for index in range(parameters.get("chunks", 2))]
        self.indices = {service.chunk_name(data): index for index, data in enumerate(self.data)}
        self.answers = {}
        self.connections = itertools.count()
        self.crashes = 0
        self.disk = service.Disk()
        self.server = service.Server(self.disk, self.send)

    def begin(self, initial):
        self.nodes = list(initial["status"])

    def send(self, connection, message):
        self.answers[connection] = message[2]

    async def ask(self, *request):
        connection = next(self.connections)
        await self.server.handle(connection, request)
        answer = self.answers.pop(connection)
        if isinstance(answer, bytes):
            return "the file" if answer == b"".join(self.data) else "another file"
        return answer

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        upload = given["client"].name if "client" in given else None
        if self.server is None and label.action != "restart_server":
            raise StepRefused("the server is down")
        match label.action:
            case "begin_upload":
                return await self.ask("begin", upload, len(self.data))
            case "put":
                return await self.ask("put", upload, given["index"], self.data[given["index"]])
            case "commit" | "read" | "delete":
                return await self.ask(label.action, upload)
            case "expire":
                await self.server.expire(upload)
            case "collect":
                await self.server.collect()
            case "crash_server":
                self.server = None
                self.crashes += 1
            case "restart_server":
                server = service.Server(self.disk, self.send)
                await server.recover()
                self.server = server

    def record(self, node):  # while the server is down, we show the disk
        if self.server:
            record = self.server.uploads.get(node.name)
        else:
            record = json.loads(self.disk.blobs.get(f"uploads/{node.name}", "null"))
        return record or {"state": "unknown", "parts": {}}

    def project(self):
        return {
            "up": self.server is not None,
            "crashes": self.crashes,
            "status": {node: self.record(node)["state"] for node in self.nodes},
            "parts": {node: {int(index) for index in self.record(node)["parts"]} for node in self.nodes},
            "stored": {self.indices[name] for name in self.disk.blobs if name.startswith("chunks/")},
        }

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
