"""What was judged, for people and for pipelines: HTML, Markdown, JUnit XML, SARIF."""

from .. import moved  # noqa: F401 - keeps old import paths working
