"""Programs for maintainers, run with `python -m`: they record the corpus and generate documents."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
