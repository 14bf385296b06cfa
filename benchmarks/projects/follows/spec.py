"""Who follows whom on a network of private accounts."""

from quorate.language import Node, Nodes, Spec, crash, each, invariant, request, require, witness


class Follows(Spec):
    """A fan asks to follow an owner, and sees the owner's posts once the owner has agreed.

    Each request takes effect as a whole or not at all, for any number of users with any names.
    """

    users: Nodes

    waiting: dict[Node, set[Node]] = each(set())  # the fans that have asked each owner
    followers: dict[Node, set[Node]] = each(set())
    blocked: dict[Node, set[Node]] = each(set())  # the users whom each owner has blocked
    follower_count: dict[Node, int] = each(0)  # the number on the owner's profile

    @request
    def ask(self, fan: Node, owner: Node) -> None:
        """A fan asks to follow, unless either of the two has blocked the other."""
        require(fan != owner)
        require(fan not in self.blocked[owner])
        require(owner not in self.blocked[fan])
        require(fan not in self.followers[owner])
        self.waiting[owner].add(fan)

    @request
    def accept(self, owner: Node, fan: Node) -> None:
        """The owner agrees to one request."""
        require(fan in self.waiting[owner])
        self.waiting[owner].remove(fan)
        self.followers[owner].add(fan)
        self.follower_count[owner] += 1

    @request
    def accept_all(self, owner: Node) -> None:
        """The owner agrees to every request that is waiting."""
        for fan in self.waiting[owner]:
            self.followers[owner].add(fan)
            self.follower_count[owner] += 1
        self.waiting[owner].clear()

    @request
    def unfollow(self, fan: Node, owner: Node) -> None:
        """A fan stops following, or takes the request back."""
        require(fan in self.followers[owner] or fan in self.waiting[owner])
        self.part(fan, owner)

    @request
    def block(self, owner: Node, other: Node) -> None:
        """A block ends all that is between two users, in both directions."""
        require(owner != other)
        self.blocked[owner].add(other)
        self.part(other, owner)
        self.part(owner, other)

    @request
    def unblock(self, owner: Node, other: Node) -> None:
        """The owner lifts their own block."""
        require(other in self.blocked[owner])
        self.blocked[owner].remove(other)

    @request
    def view(self, fan: Node, owner: Node) -> None:
        """Only the owner and the followers see the owner's posts."""
        require(fan == owner or fan in self.followers[owner])

    @crash
    def restart(self) -> None:
        """The server crashes and starts again. It loses nothing."""

    def part(self, fan: Node, owner: Node) -> None:
        self.waiting[owner].discard(fan)
        if fan in self.followers[owner]:
            self.followers[owner].remove(fan)
            self.follower_count[owner] -= 1

    def linked(self, fan: Node, owner: Node) -> bool:
        return fan in self.followers[owner] or fan in self.waiting[owner]

    @invariant
    def blocks_keep_apart(self) -> bool:
        """Across a block, nobody follows and nobody asks."""
        return not any(
            self.linked(other, owner) or self.linked(owner, other)
            for owner in self.users
            for other in self.blocked[owner]
        )

    @invariant
    def counts_are_right(self) -> bool:
        """A profile shows the true number of followers."""
        return all(self.follower_count[user] == len(self.followers[user]) for user in self.users)

    @witness
    def all_are_followed(self) -> bool:
        """Every user has a follower."""
        return all(self.follower_count[user] > 0 for user in self.users)
