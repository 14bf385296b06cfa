"""A small Raft server. `habits` selects differences from Figure 2.

Safe:  gives_up      a candidate that a majority has refused becomes a follower
       drops_news    a leader that is deposed by a message does not handle that message
Bugs:  acks_all      a reply acknowledges the whole log, not the part that was compared
       old_votes     a candidate counts votes of earlier terms
"""


class Peer:
    def __init__(self, me, others, send, habits):
        self.me, self.others, self.send, self.habits = me, others, send, habits
        self.term, self.vote, self.log = 0, None, []
        self.restart()

    def restart(self):
        self.role, self.commit = "follower", 0

    def most(self, count):
        return 2 * count > len(self.others) + 1

    def term_at(self, index):
        return self.log[index - 1][0] if index else 0

    def stand(self):
        self.term, self.vote, self.role = self.term + 1, self.me, "candidate"
        self.answers = {self.me: True}
        for other in self.others:
            self.send("ask", other, self.term, len(self.log), self.term_at(len(self.log)))

    def replicate(self, other, count):
        at = self.next[other] - 1
        entries = tuple(self.log[at : at + count])
        self.send("append", other, self.term, at, self.term_at(at), entries, self.commit)

    def receive(self, kind, sender, term, *rest):
        if term > self.term:
            led, self.term, self.vote, self.role = self.role == "leader", term, None, "follower"
            if led and "drops_news" in self.habits:
                return
        getattr(self, "on_" + kind)(sender, term == self.term, *rest)

    def on_ask(self, sender, current, length, last):
        fresh = (last, length) >= (self.term_at(len(self.log)), len(self.log))
        granted = current and fresh and self.vote in (None, sender)
        self.vote = sender if granted else self.vote
        self.send("answer", sender, self.term, granted)

    def on_answer(self, sender, current, granted):
        if self.role == "candidate" and (current or "old_votes" in self.habits):
            self.answers[sender] = granted or self.answers.get(sender, False)
            yes = sum(self.answers.values())
            if self.most(yes):
                self.role, self.match = "leader", dict.fromkeys(self.others, 0)
                self.next = dict.fromkeys(self.others, len(self.log) + 1)
            elif self.most(len(self.answers) - yes) and "gives_up" in self.habits:
                self.role = "follower"

    def on_append(self, sender, current, at, term, entries, commit):
        self.role = "follower" if current else self.role
        if not current or at > len(self.log) or self.term_at(at) != term:
            self.send("ack", sender, self.term, False, 0)
            return
        for entry in entries:
            if self.log[at : at + 1] != [entry]:
                self.log[at:] = [entry]
            at += 1
        self.commit = max(self.commit, min(commit, at))
        self.send(
            "ack", sender, self.term, True, len(self.log) if "acks_all" in self.habits else at
        )

    def on_ack(self, sender, current, success, index):
        if current and self.role == "leader":
            self.match[sender] = known = max(self.match[sender], index)
            self.next[sender] = known + 1 if success else max(known + 1, self.next[sender] - 1)
            for at in range(self.commit + 1, len(self.log) + 1):
                copies = 1 + sum(one >= at for one in self.match.values())
                if self.most(copies) and self.term_at(at) == self.term:
                    self.commit = at
