from quorate.language import Node, Nodes, Spec, action, invariant, parameter, require, within


class Vote(Spec):
    nodes: Nodes
    max_term: int = parameter(2)
    term: dict[Node, int]
    voted: dict[Node, Node | None]
    votes: dict[Node, set[Node]]
    last_heard: dict[Node, tuple[Node | None, int]]

    def init(self) -> None:
        self.term = dict.fromkeys(self.nodes, 0)
        self.voted = dict.fromkeys(self.nodes)
        self.votes = {n: set() for n in self.nodes}
        self.last_heard = dict.fromkeys(self.nodes, (None, 0))

    @action
    def stand(self, n: Node) -> None:
        within(self.term[n] < self.max_term, "more terms")
        self.term[n] += 1
        self.voted[n] = n
        self.votes[n] = {n}

    @action
    def grant(self, n: Node, c: Node) -> None:
        require(n != c and self.voted[c] == c and self.term[c] > self.term[n])
        self.term[n] = self.term[c]
        self.voted[n] = c
        self.votes[n] = set()
        self.votes[c].add(n)

    @action
    def ping(self, n: Node, c: Node) -> None:
        require(n != c and self.voted[c] == c)
        self.last_heard[n] = (c, self.term[c])

    @invariant
    def one_leader(self) -> bool:
        return all(
            a == b
            or self.term[a] != self.term[b]
            or 2 * len(self.votes[a]) <= len(self.nodes)
            or 2 * len(self.votes[b]) <= len(self.nodes)
            for a in self.nodes
            for b in self.nodes
        )
