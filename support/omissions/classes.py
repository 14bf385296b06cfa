"""The classes of omissions, which decide the status of a result."""

from __future__ import annotations

from enum import Enum


class OmissionClass(Enum):
    """What an omission does to a result that would otherwise pass.

    BUG: the code was shown to be wrong. The status is 1, and no acceptance changes that.
    FAILURE: a run went wrong in a way that right code might also show. The status is 3.
    UNDONE: work that was asked for was not done, or has checked nothing. The status is 3.
    HIDDEN: the setup hides something. That stops only a gate: `ci`, `report` or a fixture.
    INFORMATION: the status stays as it is.
    """

    BUG = "bug"
    FAILURE = "failure"
    UNDONE = "undone"
    HIDDEN = "hidden"
    INFORMATION = "information"


class Shown(Enum):
    """The results beside which a terminal shows information without `-v`.

    A line that every project gets teaches its reader to skip the one that matters. So a limit of
    the method is only shown ON_REQUEST. UNLESS_FAILED is for something that was seen in this
    project and that its user can change, and ALWAYS for what may also be the cause of a failure.
    """

    ON_REQUEST = "on request"
    UNLESS_FAILED = "pass"
    ALWAYS = "always"
