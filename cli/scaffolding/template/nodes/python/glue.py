"""Attaches the Raft to Quorate. Change this file to fit your own Raft."""

from typing import ClassVar

from raft import NotCommittedError, Raft

from quorate.harness.nodes import SocketNode


class Server(SocketNode):
    """One life of a node. Quorate controls its sockets, timers and files."""

    options: ClassVar = {"answers": "register"}

    async def start(self):
        """1. Start a node, or restart it from its files."""
        self.raft = Raft(self.name, self.addresses, self.folder)
        await self.raft.start()

    async def request(self, request):
        """2. Hand it a request: `client_request` with a value to write, or `read` without one."""
        try:
            request.answer(await self.raft.propose(request.arguments.get("value")))
        except NotCommittedError:
            request.refuse()

    def state(self):
        """3. Report its share of the spec's variables."""
        return {
            "current_term": self.raft.term,
            "voted_for": self.raft.voted_for,
            "role": self.raft.role,
            "log": self.raft.log,
            "commit_index": self.raft.commit_index,
            "next_index": self.raft.next_index,
            "match_index": self.raft.match_index,
        }
