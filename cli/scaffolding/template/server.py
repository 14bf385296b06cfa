"""The code: one server of the election. It is plain asyncio, and imports nothing of Quorate."""

from collections.abc import Awaitable, Callable


class Server:
    """A server that stands, votes and counts. It handles one event at a time.

    `save(vote)` writes a vote to disk, and `send(kind, to)` sends a message.
    `saved` is the vote that was on the disk when the server started.
    """

    def __init__(
        self,
        name: str,
        peers: list[str],
        saved: str | None,
        save: Callable[[str], Awaitable[None]],
        send: Callable[[str, str], None],
    ) -> None:
        self.name = name
        self.peers = peers
        self.save = save
        self.send = send
        self.voted_for = saved
        self.votes: set[str] = set()

    async def on_timeout(self) -> None:
        """Stand for election, unless the vote is already given."""
        if await self._vote_for(self.name):
            self.votes.add(self.name)
            for peer in self.peers:
                self.send("ask", peer)

    async def on_ask(self, candidate: str) -> None:
        """Vote for a candidate, unless the vote is already given."""
        if await self._vote_for(candidate):
            self.send("vote", candidate)

    async def on_vote(self, voter: str) -> None:
        """Count a vote."""
        self.votes.add(voter)

    async def _vote_for(self, candidate: str) -> bool:
        if self.voted_for is not None:
            return False
        self.voted_for = candidate
        await self.save(candidate)  # before anybody hears of the vote
        return True
