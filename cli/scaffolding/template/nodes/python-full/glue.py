"""Attaches the Raft to Quorate. Change this file to fit your own Raft."""

from typing import ClassVar

from raft import Raft, RefusedError

from quorate.harness.nodes import Compacted, NotDurable, SocketNode


class Server(SocketNode):
    """One life of a node. Quorate controls its sockets, timers and files."""

    options: ClassVar = {"answers": "register"}

    async def start(self):
        """1. Start a node, or restart it from its files."""
        founders = self.nodes[self.parameters.get("newcomers", 0) :]
        # Runs are short, so only a low threshold gives snapshots.
        self.raft = Raft(self.name, self.addresses, founders, self.folder, snapshot_every=3)
        await self.raft.start()

    async def request(self, request):
        """2. Hand it a request."""
        given = request.arguments
        try:
            match request.action:
                case "read":
                    request.answer(await self.raft.read())
                case "client_request":
                    request.answer(await self.raft.write(given["value"]))
                case "add_server":
                    request.answer(await self.raft.add_server(given["peer"]))
                case "remove_server":
                    request.answer(await self.raft.remove_server(given["peer"]))
                case "reconfigure":
                    request.answer(await self.raft.reconfigure(given["members"]["#set"]))
        except RefusedError:
            request.refuse()

    def state(self):
        """3. Report its share of the spec's variables, in memory and on disk."""
        raft = self.raft
        saved = raft.saved
        state = {
            "current_term": NotDurable(raft.term, saved["term"]),
            "voted_for": NotDurable(raft.voted_for, saved["voted_for"]),
            "log": NotDurable(log(raft.snapshot, raft.log), log(saved["snapshot"], saved["log"])),
            "role": raft.role,
            "commit_index": raft.commit_index,
            "next_index": raft.next_index,
            "match_index": raft.match_index,
        }
        if "membership" in self.parameters:
            changes = [entry for entry in raft.log if "configuration" in entry]
            state["logged_configurations"] = {value(x): x["configuration"] for x in changes}
            state["configuration_in_use"] = raft.configuration
            snapshot = raft.snapshot
            state["snapshot_configurations"] = {snapshot["index"]: snapshot.get("configuration")}
        return state


def log(snapshot, entries):
    """A log as the spec has it."""
    rest = [{"term": entry["term"], "value": value(entry)} for entry in entries]
    return Compacted(snapshot["index"], rest, last={"term": snapshot["term"]})


def value(entry):
    """A client's value, a name for a configuration, or None for an empty entry."""
    if "configuration" in entry:
        return " to ".join("+".join(voters) for voters in entry["configuration"])
    return entry.get("value")
