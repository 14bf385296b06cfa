"""The old path of `support/compatibility/moved.py`, which may be imported before that hook."""

from quorate.support.compatibility.moved import NAMES, SPLIT, add_old_names, current  # noqa: F401
