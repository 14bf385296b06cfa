"""An adapter that shows neither the network nor the progress that a leader has recorded."""

from functools import partial

from peer import Peer

from quorate.harness import Control, StepRefused
from quorate.models.raft import spec

RECORDS = {
    "ask": spec.RequestVote,
    "answer": spec.RequestVoteReply,
    "append": spec.AppendEntries,
    "ack": spec.AppendEntriesReply,
}


def entries(pairs):
    return tuple(spec.Entry(*pair) for pair in pairs)


class Session:
    def __init__(self, habits, batch):
        self.habits, self.batch, self.sent = habits, batch, {}

    def begin(self, initial):
        nodes = set(initial["role"])
        self.peers = {n: Peer(n, nodes - {n}, partial(self.send, n), self.habits) for n in nodes}

    def send(self, sender, kind, to, *rest):
        fields = [entries(one) if isinstance(one, tuple) else one for one in rest]
        self.sent[RECORDS[kind](sender, to, *fields)] = kind, sender, *rest

    def apply(self, label, before, after):
        given = dict(label.parameters)
        peer = self.peers.get(given.get("server", given.get("node")))
        match label.action:
            case "time_out":
                peer.stand()
            case "client_request":
                peer.log.append((peer.term, given["value"]))
            case "send_entries":
                peer.replicate(given["peer"], self.batch)
            case "send_heartbeat":
                peer.replicate(given["peer"], 0)
            case "step_down":
                peer.role = "follower"
            case "crash_node":
                peer.restart()
            case "restart_node" | "lose":
                pass
            case _:
                if given["message"] not in self.sent:
                    raise StepRefused("the code never sent this message")
                self.peers[given["message"].to].receive(*self.sent[given["message"]])

    def project(self):
        readers = {
            "current_term": lambda p: p.term,
            "voted_for": lambda p: p.vote,
            "role": lambda p: spec.Role(p.role),
            "log": lambda p: entries(p.log),
            "commit_index": lambda p: p.commit,
        }
        return {name: {n: read(p) for n, p in self.peers.items()} for name, read in readers.items()}

    def close(self): ...


class Adapter:
    control = Control.IN_PROCESS

    def __init__(self, *habits):
        self.habits = habits

    def start(self, parameters, flaws):
        return Session(self.habits, parameters.get("batch", 1))


plain, gives_up, drops_news = Adapter(), Adapter("gives_up"), Adapter("drops_news")
acks_all, old_votes = Adapter("acks_all"), Adapter("old_votes")
acks_all_and_drops_news = Adapter("acks_all", "drops_news")
