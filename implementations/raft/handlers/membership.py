"""Cluster membership changes: chapter 4 of the dissertation."""

from __future__ import annotations

from quorate.runtime.contract import LocalError

from ..configuration import Configuration
from ..events import AddServer, Reconfigure, RemoveServer
from ..options import MembershipMode
from ..server import RaftRole, RaftState


class MembershipChanges(RaftState):
    """The rules for single-server changes (4.1) and joint consensus (4.3)."""

    def requested_configuration(
        self, event: AddServer | RemoveServer | Reconfigure
    ) -> Configuration:
        """The configuration to append. Raises LocalError if the request is invalid or too early."""
        current = self.configuration
        match event:
            case AddServer(name):
                self._require_membership(MembershipMode.SINGLE)
                if name in current.members:
                    raise LocalError(f"{name!r} is a member already")
                new = current.adding(name)
            case RemoveServer(name):
                self._require_membership(MembershipMode.SINGLE)
                if name not in current.members:
                    raise LocalError(f"{name!r} is not a member")
                if len(current.voters) == 1:
                    raise LocalError(f"{name!r} is the only member")
                new = current.removing(name)
            case Reconfigure(voters):
                self._require_membership(MembershipMode.JOINT)
                if not voters:
                    raise LocalError("a configuration has at least one voter")
                new = current.entering(voters)
                if new.voters == current.voters:
                    raise LocalError("these are the voters already")
        self.require_fresh_names(new)
        if self.configuration_at(self.log.last_index).is_joint or self._has_pending_change():
            raise LocalError("a change of members is under way")
        self.require_own_term_commit()
        return new

    def catch_up(self, name: str) -> None:
        """Begin a round of replication to a future member. Raises LocalError."""
        if self.options.membership is MembershipMode.NONE:
            raise LocalError("membership is none")
        if name == self.name or name in self.configuration.members:
            raise LocalError(f"{name!r} is a member already")
        if self.learner not in (None, name):
            raise LocalError(f"{self.learner!r} is catching up")
        self.require_fresh_names(self.configuration.adding(name))
        self.learner = name
        self.learner_goal = self.log.last_index

    def _require_membership(self, kind: MembershipMode) -> None:
        if self.options.membership is not kind:
            raise LocalError(f"membership is {self.options.membership.value}, not {kind.value}")

    def _has_pending_change(self) -> bool:
        settled = self.last_applied if self.options.configuration_at_apply else self.commit_index
        return any(index > settled for index, _ in self.log.configurations)

    def require_fresh_names(self, new: Configuration) -> None:
        """Refuse retired names: an empty server under an old name could vote twice in a term."""
        if reused := sorted(new.members & set(new.retired)):
            raise LocalError(f"retired names are not used again: {reused}")

    def require_own_term_commit(self) -> None:
        """A single-server change waits until an entry of the current term is committed.

        This is Ongaro's correction of 10 July 2015 on raft-dev. Without it, two leaders can each
        change the last committed configuration by one server and get disjoint majorities. A joint
        change needs the old majority anyway (4.3).
        """
        if self.options.membership is MembershipMode.SINGLE and not self.has_own_term_commit:
            raise LocalError("nothing of this term is committed yet")

    def final_configuration(self) -> Configuration | None:
        """C_new, if this leader has to append it because C_old,new is committed (4.3)."""
        if self.role is not RaftRole.LEADER:
            return None
        latest = self.configuration_at(self.log.last_index)
        return latest.left() if latest.is_joint and not self._has_pending_change() else None

    def has_to_retire(self) -> bool:
        """A removed leader steps down once its removal is committed (4.2.2)."""
        if self.role is not RaftRole.LEADER or self.name in self.configuration.members:
            return False
        return self.is_configuration_committed()

    def is_configuration_committed(self) -> bool:
        """True if the latest configuration in the log is committed."""
        return all(index <= self.commit_index for index, _ in self.log.configurations)

    def known_committed(self) -> int:
        """The index of the last configuration but one, which must have been committed.

        This repairs logs of earlier versions, whose records have no `part`: a crash could leave
        entries without their commit index.
        """
        return max((index for index, _ in self.log.configurations[:-1]), default=0)
