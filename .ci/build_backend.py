"""setuptools, with installs that type checkers and editors can follow.

They run no import hooks. So a wheel gets stubs for old names, and an editable install puts
`quorate-stubs` on the path, with these stubs and links to the sources. Python ignores both.
"""

import base64
import hashlib
import shutil
import warnings
import zipfile
from pathlib import Path

import stubs
from setuptools import build_meta
from setuptools.build_meta import *  # noqa: F403 - all other hooks are unchanged


def build_wheel(
    wheel_directory: str,
    config_settings: dict[str, str | list[str] | None] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the wheel, and add the stubs to it."""
    shutil.rmtree("build/lib", ignore_errors=True)  # It may hold modules that have moved since.
    name = build_meta.build_wheel(wheel_directory, config_settings, metadata_directory)
    files = {f"quorate/{path.as_posix()}": text for path, text in stubs.stubs().items()}
    _add(Path(wheel_directory, name), files)
    return name


def build_editable(
    wheel_directory: str,
    config_settings: dict[str, str | list[str] | None] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the editable wheel, and add the path of the links to it."""
    name = build_meta.build_editable(wheel_directory, config_settings, metadata_directory)
    try:
        stubs.write_editable()
    except OSError as error:
        warnings.warn(f"type checkers will not find Quorate: {error}", stacklevel=1)
    else:
        _add(Path(wheel_directory, name), {"quorate_typing.pth": f"{stubs.TYPING}\n"})
    return name


def _record(name: str, data: bytes) -> bytes:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n".encode()


def _add(wheel: Path, files: dict[str, str]) -> None:
    record = b"".join(_record(name, text.encode()) for name, text in files.items())
    with zipfile.ZipFile(wheel) as old:
        entries = [(entry, old.read(entry)) for entry in old.infolist()]
    with zipfile.ZipFile(wheel, "w") as new:
        for name, text in files.items():
            new.writestr(name, text, zipfile.ZIP_DEFLATED)
        for entry, text in entries:
            new.writestr(entry, record + text if entry.filename.endswith("/RECORD") else text)
