"""Specs with a variable of each kind, and the spellings of the values that `fill` gives them."""

from collections import OrderedDict
from enum import Enum, Flag, auto
from typing import Annotated

from quorate.language import (
    Bag,
    Map,
    Node,
    Nodes,
    OrderedNodes,
    Seq,
    Set,
    Spec,
    at_most,
    between,
    each,
    empty,
    invariant,
    parameter,
    record,
    request,
    require,
)

Small = Annotated[int, between(0, 3)]
Place = Annotated[int, between(1, 2)]


class Role(Enum):
    FOLLOWER = 10
    NEW_LEADER = 20


class Access(Flag):
    R = auto()
    W = auto()


class Twisted(Enum):
    """The value of each member is the other's name in lower case."""

    A = "b"
    B = "a"


@record
class Vote:
    term: Small
    is_granted: bool


@record
class Ping:
    term: Small


@record
class Pong:
    term: Small


class Kinds(Spec):
    servers: OrderedNodes = parameter(2)
    number: Small = 0
    role: Role = Role.FOLLOWER
    access: Access = Access.R
    leader: Node | None = None
    absent: Small | None = 1
    present: Small | None = None
    vote: Vote = Vote(0, False)
    message: Ping | Vote = Ping(0)
    pair: tuple[Small, bool] = (0, False)
    log: Annotated[Seq[Small], at_most(2)] = empty()
    seen: Set[Small] = empty()
    cleared: frozenset[Small] = frozenset({1})
    bag: Annotated[Bag[Role], at_most(2, copies=2)] = empty()
    terms: Map[Place, Small] = each(0)
    order: OrderedDict[Small, bool] = OrderedDict()  # noqa: RUF012

    @request
    def fill(self) -> None:
        require(self.number == 0)
        self.number = 1
        self.role = Role.NEW_LEADER
        self.access = Access.R | Access.W
        self.leader = max(self.servers)
        self.absent = None
        self.present = 2
        self.vote = Vote(1, True)
        self.message = Vote(2, True)
        self.pair = (1, True)
        self.log.append(2)
        self.log.append(1)
        self.seen.add(3)
        self.cleared = frozenset()
        self.bag.add(Role.NEW_LEADER)
        self.bag.add(Role.NEW_LEADER)
        self.terms[1] = 3
        self.order[2] = True


class Asked(Kinds):
    @request
    def is_number(self, number: Small) -> bool:
        return number == self.number

    @request
    def is_role(self, role: Role) -> bool:
        return role == self.role

    @request
    def is_access(self, access: Access) -> bool:
        return access == self.access

    @request
    def is_leader(self, leader: Node | None) -> bool:
        return leader == self.leader

    @request
    def is_absent(self, absent: Small | None) -> bool:
        return absent == self.absent

    @request
    def is_present(self, present: Small | None) -> bool:
        return present == self.present

    @request
    def is_vote(self, vote: Vote) -> bool:
        return vote == self.vote

    @request
    def is_message(self, message: Ping | Vote) -> bool:
        return message == self.message

    @request
    def is_pair(self, pair: tuple[Small, bool]) -> bool:
        return pair == self.pair

    @request
    def is_log(self, log: Annotated[Seq[Small], at_most(2)]) -> bool:
        return list(log) == list(self.log)

    @request
    def is_seen(self, seen: Set[Small]) -> bool:
        return set(seen) == set(self.seen)

    @request
    def is_cleared(self, cleared: frozenset[Small]) -> bool:
        return cleared == self.cleared

    @request
    def is_bag(self, bag: Annotated[Bag[Role], at_most(2, copies=2)]) -> bool:
        return bag.frozen() == self.bag.frozen()

    @request
    def is_terms(self, terms: Map[Place, Small]) -> bool:
        return [terms[1], terms[2]] == [self.terms[1], self.terms[2]]

    @request
    def is_order(self, order: OrderedDict[Small, bool]) -> bool:
        return dict(order) == dict(self.order)

    @request
    def get(self) -> tuple[Small, Role, Node | None, Small | None, Vote, frozenset[Small]]:
        return self.number, self.role, self.leader, self.absent, self.vote, self.cleared


class Twist(Spec):
    servers: Nodes = parameter(2)
    side: Twisted = Twisted.A

    @request
    def turn(self, server: Node, side: Twisted) -> Twisted:
        self.side = side
        return side

    @invariant
    def has_a_side(self) -> bool:
        return self.side in (Twisted.A, Twisted.B)


VOTE = {"term": 2, "is_granted": True}
SPELLINGS = {
    "number": [1, 1.0, {"#bigint": "1"}],
    "role": [
        *("NEW_LEADER", "new_leader", "NewLeader", "new-leader", 20, "NewLeader_OF_ROLE"),
        {"tag": "NewLeader", "value": {"#tup": []}},
    ],
    "access": ["R|W", "W|R", ["W", "R"], 3],
    "leader": [
        *("server2", 2, "2", 2.0, {"#bigint": "2"}, "ModelValue_server2", "server2_OF_SERVER"),
        {"#unserializable": "server2"},
    ],
    "absent": [None, {"tag": "Nothing", "value": []}, {"tag": "None", "value": None}],
    "present": [
        *(2, {"tag": "Some", "value": [2]}, {"tag": "Some", "value": 2}),
        {"tag": "Just", "value": 2},
    ],
    "vote": [
        *({"term": 1, "is_granted": True}, {"Term": 1, "isGranted": True}),
        *([1, True], {"#tup": [1, True]}, {"tag": "Vote", "value": [1, True]}),
    ],
    "message": [
        *({"tag": "Vote", "value": VOTE}, VOTE, {"tag": "vote", "value": VOTE}),
        *({"type": "Vote", **VOTE}, ["Vote", 2, True], [2, True]),
    ],
    "pair": [{"#tup": [1, True]}, [1, True]],
    "log": [[2, 1], {"#tup": [2, 1]}, {"#map": [[2, 1], [1, 2]]}, {"1": 2, "2": 1}],
    "seen": [{"#set": [3]}, [3], [3, 3], {"#tup": [3]}],
    "cleared": [{"#set": []}, [], None],
    "bag": [
        *({"#map": [["NEW_LEADER", 2]]}, {"NEW_LEADER": 2, "FOLLOWER": 0}),
        *(["NEW_LEADER", "NEW_LEADER"], {"#set": ["NEW_LEADER", "NEW_LEADER"]}),
    ],
    "terms": [{"#map": [[1, 3], [2, 0]]}, {"1": 3, "2": 0}, [3, 0]],
    "order": [{"#map": [[2, True]]}, {"2": True}, [[2, True]], [{"#tup": [2, True]}]],
}
FILLED = [
    {name: items[turn % len(items)] for name, items in SPELLINGS.items()}
    for turn in range(max(map(len, SPELLINGS.values())))
]
"""States after `fill`. Together they have every spelling, and the first has Quorate's own."""

INITIAL = {
    "number": 0,
    "role": "FOLLOWER",
    "access": "R",
    "leader": None,
    "absent": 1,
    "present": None,
    "vote": [0, False],
    "message": ["Ping", 0],
    "pair": [0, False],
    "log": [],
    "seen": [],
    "cleared": [1],
    "bag": [],
    "terms": [0, 0],
    "order": [],
}
