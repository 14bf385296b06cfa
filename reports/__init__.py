"""Renders results as HTML, Markdown, JUnit XML and SARIF."""

from quorate.support.compatibility import moved  # noqa: F401 - keeps old import paths working
