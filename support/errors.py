"""Errors of the caller. A bad spec raises `SpecErrors`, and any other exception is our bug."""

from __future__ import annotations


class UsageError(ValueError):
    """The caller gave something that is not allowed; the message names it and what is allowed."""


class FileError(UsageError):
    """A file that cannot be used. The message may quote it, so its lines are kept short."""

    def __init__(self, message: str = "") -> None:
        super().__init__("\n".join(abridged(line, 1500) for line in message.split("\n")))


def abridged(text: str, longest: int) -> str:
    """A text without its middle, if it has more than `longest` characters."""
    return text if len(text) <= longest else f"{text[: longest // 2]}...{text[-longest // 2 :]}"
