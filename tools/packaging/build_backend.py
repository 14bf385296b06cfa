"""setuptools, with a clean build, and with an editable install that type checkers can follow.

The modules of this folder are imported by their bare names, before Quorate is installed. It has no
`__init__.py`, so that it never hides the package `packaging`, even with `tools/` on the path.
"""

import base64
import hashlib
import shutil
import warnings
import zipfile
from pathlib import Path

from checkout_links import EDITABLE, make_links
from setuptools import build_meta
from setuptools.build_meta import *  # noqa: F403 - all other hooks are unchanged


def build_wheel(
    wheel_directory: str,
    config_settings: dict[str, str | list[str] | None] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the wheel without the files of earlier builds, which setuptools would pack too."""
    for folder in (*Path("build").glob("lib"), *Path("build").glob("bdist.*")):
        shutil.rmtree(folder)
    name: str = build_meta.build_wheel(wheel_directory, config_settings, metadata_directory)
    return name


def build_editable(
    wheel_directory: str,
    config_settings: dict[str, str | list[str] | None] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the editable wheel, with a path for type checkers, which run no import hooks."""
    name: str = build_meta.build_editable(wheel_directory, config_settings, metadata_directory)
    try:
        make_links()
    except OSError as error:
        warnings.warn(f"type checkers will not find Quorate: {error}", stacklevel=1)
    else:
        _add(Path(wheel_directory, name), "quorate_typing.pth", f"{EDITABLE}\n".encode())
    return name


def _add(wheel: Path, name: str, data: bytes) -> None:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    record = f"{name},sha256={digest},{len(data)}\n".encode()
    with zipfile.ZipFile(wheel) as old:
        entries = [(entry, old.read(entry)) for entry in old.infolist()]
    with zipfile.ZipFile(wheel, "w") as new:
        new.writestr(name, data)
        for entry, text in entries:
            new.writestr(entry, record + text if entry.filename.endswith("/RECORD") else text)
