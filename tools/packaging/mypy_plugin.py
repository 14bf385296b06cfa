"""Makes `mypy FILE` work in the checkout, whatever its folder is called.

Mypy derives a module's name from its path, so it takes `language/spec.py` for `language.spec`.
Relative imports then fail, or give second copies of the classes in `quorate.language`. No setting
adds a prefix. So this plugin renames the files that mypy was given, and makes the link through
which `mypy_path` finds the others.
"""

import gc
from contextlib import suppress
from pathlib import Path

from checkout_links import ROOT, make_links
from mypy.modulefinder import BuildSource
from mypy.plugin import Plugin


def plugin(version: str) -> object:
    """The entry point, which mypy calls before it reads the first file. No hook is needed later."""
    with suppress(OSError):  # `mypy .` is given every file, so it needs no link.
        make_links()
    # Mypy passes its list of files to no hook, and compiled code has no frames to inspect.
    for source in gc.get_objects():
        if type(source) is BuildSource and source.path:
            source.module = _module_name(Path(source.path)) or source.module
    return Plugin


def _module_name(path: Path) -> str | None:
    """The name of a module below `quorate`. None for any other file, such as one in `.venv`."""
    path = path.resolve()
    if path.suffix not in (".py", ".pyi") or not path.is_relative_to(ROOT):
        return None
    parts = path.relative_to(ROOT).with_suffix("").parts
    if parts[:2] == ("tools", "packaging") or not all(part.isidentifier() for part in parts):
        return None
    return ".".join(["quorate", *parts]).removesuffix(".__init__")
