"""Replays `two-phase-commit-mapped`: the system's session, with the history of counted votes."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from typing import Any

from quorate.harness import sessions
from quorate.models.atomic_commit.two_phase_mapped import TwoPhaseCommitMapped

from .system import VOCABULARY, C, TwoPhaseCommitSession, known


class MappedSession(TwoPhaseCommitSession):
    """Remembers the Yes votes that the coordinator's core has held."""

    vocabulary = dataclasses.replace(VOCABULARY, spec=TwoPhaseCommitMapped)
    counted: frozenset[str] = frozenset()

    def observe(self, site: sessions.NodeUnderTest) -> None:
        """Note the coordinator's votes before it discards them."""
        super().observe(site)
        if site.name == C and (own := known(site)):
            self.counted |= own.yes

    def state(self) -> Mapping[str, Any]:
        """The spec's variables."""
        return {**super().state(), "counted": self.counted}


adapter = sessions.InProcess(MappedSession)
