"""The evidence of one step and of a whole test, as plain values."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class CodeRan(Enum):
    """Tells if some of the code ran. UNSEEN code is in a library or another process, say."""

    YES = "yes"
    NO = "no"
    UNSEEN = "unseen"


class Refuser(Enum):
    """The side that has turned a step down."""

    CODE = "code"
    ADAPTER = "adapter"
    UNSEEN = "unseen"


@dataclass(frozen=True)
class StepEvidence:
    """The record of one step.

    `decided_by` is the side that answers for it if the step was refused or has changed nothing.
    That is the adapter if it has at most read the code's state. `is_refused` is true if `apply` has
    raised StepRefused, and `is_declared` if the adapter lists the action in `plays`.
    """

    ran: CodeRan = CodeRan.UNSEEN
    decided_by: Refuser = Refuser.UNSEEN
    is_refused: bool = False
    is_declared: bool = False


@dataclass(frozen=True)
class FileLines:
    """The first lines of the statements in a file's functions, and those of them that `ran`.

    `file` is relative to the working directory, if it is below that.
    """

    file: str
    executable: tuple[int, ...]
    ran: tuple[int, ...]

    @property
    def missed(self) -> tuple[int, ...]:
        """The lines that never ran."""
        return tuple(sorted(set(self.executable).difference(self.ran)))


@dataclass(frozen=True)
class ActionEvidence:
    """The tests of one action.

    1. `steps` counts the steps that the adapter was asked for, also on the way to other tests.
    2. `crashes` and `overlaps` count the runs in which a crash struck it, or it overlapped a step.
    3. `refusals` counts the steps that the spec forbids, and `adapter_refusals` those of them
       that the adapter has kept from the code.
    4. `is_declared` is true if the adapter lists it in `plays`, with the reason `because`.
    5. `needs_code` is false for a step of the environment, such as the loss of a message.
    """

    action: str
    ran: CodeRan
    steps: int = 0
    crashes: int = 0
    overlaps: int = 0
    refusals: int = 0
    adapter_refusals: int = 0
    is_declared: bool = False
    because: str = ""
    needs_code: bool = True

    @property
    def is_played(self) -> bool:
        """True if the adapter has taken all its steps without the code."""
        return self.steps > 0 and self.ran is CodeRan.NO


@dataclass(frozen=True)
class Evidence:
    """The lines and actions that a test has run. `unseen` says why lines could not be seen.

    Only statements inside functions count, and none of the spec, the adapter or an installed
    library. A line that ran only before the test, as on import, counts as missed. So the figures
    differ from those of coverage.py. Code in the adapter's own file cannot be told from the
    adapter.
    """

    files: tuple[FileLines, ...] = ()
    actions: tuple[ActionEvidence, ...] = ()
    unseen: str = ""

    @property
    def lines(self) -> int:
        """The number of executable lines."""
        return sum(len(file.executable) for file in self.files)

    @property
    def lines_ran(self) -> int:
        """The number of lines that ran."""
        return sum(len(file.ran) for file in self.files)

    @property
    def played(self) -> tuple[ActionEvidence, ...]:
        """The actions in which none of the code ran."""
        return tuple(action for action in self.actions if action.is_played)
