"""Writes the files that users get. Each replaces only an earlier output of the same form.

So a command can run twice, but a slip in its arguments costs no spec, no log and no other result.
Content alone decides, since a fresh checkout has nothing else. `forms.py` has the forms.
"""

from __future__ import annotations

import errno
import hashlib
import os
import re
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, suppress
from itertools import count
from pathlib import Path

from ..errors import UsageError
from ..files import LARGEST, decode, encodable, encode_like, lines_of, write_whole, written_whole
from . import forms
from .forms import OutputForm

__all__ = [
    "OutputForm",
    "forms",
    "numbered",
    "objection",
    "require_replaceable",
    "sealed",
    "standard_stream",
    "write_backup",
    "write_output",
    "write_outputs",
]

_SEAL = "{0.comment} Quorate replaces this {0.name} only while it has the checksum "
_STREAMS = 1, 2  # stdout and stderr


def require_replaceable(path: Path, form: OutputForm, what: str) -> None:
    """Raise UsageError before the work starts, if `write_output` would refuse a path."""
    if why := objection(path, form):
        raise UsageError(f"{what}: {why}")


def write_output(path: Path, text: str, form: OutputForm, *, is_durable: bool = False) -> None:
    """Write a file whole, or leave what is there. Raises OSError, also if that has to stay."""
    write_outputs({path: text}, form, is_durable=is_durable)


def write_outputs(texts: Mapping[Path, str], form: OutputForm, *, is_durable: bool = False) -> None:
    """Write all files or none, as `write_output` does.

    Without a checksum, nothing shows whether an output was edited, so it is kept as `.old`. If the
    first file is such a one, the others are taken to have been written with it.
    """
    texts = {path: encodable(text) for path, text in texts.items()}
    is_unsealed = _is_unsealed(_content(next(iter(texts))), form)
    for path in texts:
        if not is_unsealed and (why := objection(path, form)):
            raise FileExistsError(errno.EEXIST, why, str(path))
    with ExitStack() as drafts:
        for path, text in texts.items():
            if is_unsealed and _content(path) not in ("", text):
                copies = numbered(Path(f"{path}.old"), ".old")
                write_whole(next(x for x in copies if not os.path.lexists(x)), path.read_bytes())
            data = sealed(text, form).encode()
            if (stream := standard_stream(path)) is None:
                drafts.enter_context(written_whole(path, data, is_durable=is_durable))
            else:
                drafts.enter_context(open(stream, "wb", closefd=False)).write(data)


def write_backup(path: Path, data: bytes) -> Path:
    """Keep a module as `.old`, with a number if a file there has to stay. Raises OSError."""
    form = forms.BACKUP
    text = decode(data, keep_stray=True)
    if seal := _seal_in(text, form):  # The module was restored from a backup.
        text = text.replace(seal[0], "")
    copies = numbered(path.with_suffix(".old"), ".old")
    backup = next(copy for copy in copies if not objection(copy, form))
    ending = "" if text.endswith("\n") else "\n"
    write_whole(backup, encode_like(sealed(text + ending, form), data))
    return backup


def objection(path: Path, form: OutputForm) -> str | None:
    """The reason why an output must not replace what is at a path, if there is one."""
    try:
        text = _content(path)
    except OSError as error:
        return f"the file exists and cannot be read: {error.strerror}"
    if not text.strip():
        return None
    seal = _seal_in(text, form)
    if seal and seal[1] != _checksum(text.replace(seal[0], "")):
        return "the file was edited after Quorate wrote it: move it away, or write elsewhere"
    if not (seal or form.fits(text)):
        return (
            f"the file exists and is no {form.name} of Quorate's: move it away, or write elsewhere"
        )
    return None


def sealed(text: str, form: OutputForm) -> str:
    """The text as it is written: with a last line for its checksum, if the form has one."""
    return f"{text}{_SEAL.format(form)}{_checksum(text)}.\n" if form.comment else text


def numbered(path: Path, suffix: str) -> Iterator[Path]:
    """A path, and then the same with 2, 3 and so on before its suffix."""
    yield path
    for number in count(2):
        yield path.with_name(f"{path.name.removesuffix(suffix)}.{number}{suffix}")


def standard_stream(path: Path) -> int | None:
    """The number of stdout or stderr, if a shell has led it to this regular file."""
    for number in _STREAMS if os.path.isfile(path) else ():
        with suppress(OSError):
            if os.path.samestat(os.fstat(number), path.stat()):
                return number
    return None


def _content(path: Path) -> str:
    """The text that an output would replace. Pipes, devices and our own streams have none."""
    if not os.path.isfile(path) or standard_stream(path) is not None:
        return ""
    with path.open("rb") as file:
        data = file.read(LARGEST)
    try:
        return decode(data, keep_stray=True).replace("\r\n", "\n")
    except UnicodeError:
        return data.decode("latin-1")


def _seal_in(text: str, form: OutputForm) -> re.Match[str] | None:
    return re.search(rf"{re.escape(_SEAL.format(form))}(\w+)\.", text) if form.comment else None


def _is_unsealed(text: str, form: OutputForm) -> bool:
    return bool(form.comment and form.fits(text) and not _seal_in(text, form))


def _checksum(text: str) -> str:
    """It ignores empty lines and the ends of lines, which git and its hooks may change."""
    lines = filter(None, map(str.rstrip, lines_of(text)))
    return hashlib.sha256("\n".join(lines).encode(errors="replace")).hexdigest()[:8]
