"""One user's mailbox on a mail server, with the numbering rules of IMAP."""

from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    Spec,
    crash,
    invariant,
    parameter,
    request,
    require,
    step_property,
    within,
    witness,
)


@dataclass(frozen=True)
class Mail:
    uid: int
    text: Node
    seen: bool
    deleted: bool


class Mailbox(Spec):
    """Mail arrives, is flagged, and is expunged.

    The spec follows one user. Nothing that other users of the server do changes this mailbox.
    """

    texts: Nodes
    max_deliveries: int = parameter(3)

    mails: list[Mail] = []
    next_uid: int = 1

    @request
    def deliver(self, text: Node) -> None:
        """A mail gets the next number, and goes to the end of the list."""
        within(self.next_uid <= self.max_deliveries, "more deliveries")
        self.mails.append(Mail(self.next_uid, text, False, False))
        self.next_uid += 1

    @request
    def mark_seen(self, uid: int) -> None:
        require(1 <= uid < self.next_uid)
        require(self.has(uid))
        position = self.position_of(uid)
        mail = self.mails[position]
        self.mails[position] = Mail(mail.uid, mail.text, True, mail.deleted)

    @request
    def mark_deleted(self, uid: int) -> None:
        require(1 <= uid < self.next_uid)
        require(self.has(uid))
        position = self.position_of(uid)
        mail = self.mails[position]
        self.mails[position] = Mail(mail.uid, mail.text, mail.seen, True)

    @request
    def undelete(self, uid: int) -> None:
        require(1 <= uid < self.next_uid)
        require(self.has(uid))
        position = self.position_of(uid)
        mail = self.mails[position]
        self.mails[position] = Mail(mail.uid, mail.text, mail.seen, False)

    @request
    def expunge(self) -> None:
        """All mails that are marked as deleted go at once."""
        self.mails = [mail for mail in self.mails if not mail.deleted]

    @crash
    def power_cut(self) -> None:
        """The machine loses power and starts again. The mailbox is as it was."""

    def has(self, uid: int) -> bool:
        return any(mail.uid == uid for mail in self.mails)

    def position_of(self, uid: int) -> int:
        return sum(1 for mail in self.mails if mail.uid < uid)

    @invariant
    def uids_ascend(self) -> bool:
        """Mails are listed in the order of their numbers."""
        return all(self.mails[i - 1].uid < self.mails[i].uid for i in range(1, len(self.mails)))

    @invariant
    def next_uid_is_free(self) -> bool:
        """No mail has the next number, or a higher one."""
        return all(mail.uid < self.next_uid for mail in self.mails)

    @step_property
    def uids_are_not_reused(self, after: "Mailbox") -> bool:
        """The next number never falls, because clients cache mails by number."""
        return after.next_uid >= self.next_uid

    @witness
    def gap(self) -> bool:
        """A later mail outlives the first one."""
        return len(self.mails) > 0 and self.mails[0].uid > 1
