"""The servers of peer.py as free nodes. No step of the spec is mapped."""

import random

from peer import Peer

from quorate.harness.nodes import PlainNode


class Server(PlainNode):
    habits = ()

    def start(self):
        self.peer = Peer(self.name, self.peers, self.post, self.habits)
        if self.stored:
            self.peer.term, self.peer.vote, self.peer.log = self.stored
        self.wait_for_leader()
        self.set_timer("heartbeat", 50)

    def wait_for_leader(self):
        self.set_timer("election", random.uniform(150, 300))

    def save(self):
        self.store((self.peer.term, self.peer.vote, self.peer.log))

    def post(self, kind, to, *fields):
        self.save()
        self.send(to, (kind, self.name, *fields))

    def receive(self, sender, message):
        self.peer.receive(*message)
        self.save()
        if message[0] == "append":
            self.wait_for_leader()

    def timeout(self, timer):
        leads = self.peer.role == "leader"
        if timer == "election":
            self.wait_for_leader()
            if not leads:
                self.peer.stand()
        else:
            self.set_timer("heartbeat", 50)
            for other in self.peers if leads else ():
                self.peer.replicate(other, random.choice([0, 1, 100]))

    def request(self, request):
        if self.peer.role == "leader":
            self.peer.log.append((self.peer.term, request.arguments["value"]))
            self.save()

    def state(self):
        return {
            "current_term": self.peer.term,
            "voted_for": self.peer.vote,
            "role": self.peer.role,
            "log": [{"term": term, "value": value} for term, value in self.peer.log],
            "commit_index": self.peer.commit,
        }


def with_habits(*habits):
    return type("Server", (Server,), {"habits": habits})


plain = with_habits()
gives_up = with_habits("gives_up")
drops_news = with_habits("drops_news")
old_votes = with_habits("old_votes")
acks_all = with_habits("acks_all")
acks_all_and_drops_news = with_habits("acks_all", "drops_news")
