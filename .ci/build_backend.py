"""setuptools, with editable installs that type checkers and editors can follow.

They do not run the import hook that maps `quorate` to the checkout. So an editable install also
puts `quorate-stubs`, a folder of links to the sources, on the path. Python itself ignores it.
"""

import base64
import hashlib
import warnings
import zipfile
from pathlib import Path

from setuptools import build_meta
from setuptools.build_meta import *  # noqa: F403 - all other hooks are unchanged

ROOT = Path(__file__).resolve().parent.parent
STUBS = ROOT / ".typing" / "quorate-stubs"


def build_editable(
    wheel_directory: str,
    config_settings: dict[str, str | list[str] | None] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the editable wheel, and add the path of the links to it."""
    name = build_meta.build_editable(wheel_directory, config_settings, metadata_directory)
    try:
        STUBS.mkdir(parents=True, exist_ok=True)
        for source in (ROOT / "moved.py", *(mark.parent for mark in ROOT.glob("*/py.typed"))):
            link = STUBS / source.name
            link.unlink(missing_ok=True)
            link.symlink_to(Path("..", "..", source.name), source.is_dir())
    except OSError as error:
        warnings.warn(f"type checkers will not find Quorate: {error}", stacklevel=1)
    else:
        _add(Path(wheel_directory, name), "quorate_typing.pth", f"{STUBS.parent}\n".encode())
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
