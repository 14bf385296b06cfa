"""Renders results as HTML, Markdown, JUnit XML and SARIF."""

from quorate import moved  # noqa: F401 - keeps old import paths working
