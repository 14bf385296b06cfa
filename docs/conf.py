"""The site: every page of the repository. `make site`."""

from __future__ import annotations

from sphinx.application import Sphinx

from quorate.cli.manual import PAGES, expanded

project = "Quorate"
author = "the authors of Quorate"
html_title = "Quorate"
root_doc = "docs/index"

# The sources are the repository, so that links lead to the same places there and on the site.
include_patterns = [*PAGES, "docs/**"]
# Whole folders that are not looked into; the environment has a link back to the repository.
exclude_patterns = [".*", "build", "out", "quorate-traces", "tests/*/*", "traces", "**/__pycache__"]
extensions = ["myst_parser"]
myst_heading_anchors = 3
html_theme = "furo"
html_copy_source = False


def setup(app: Sphinx) -> None:
    """Fill in the entries that are made from the source."""

    def expand(_app: Sphinx, _name: str, source: list[str]) -> None:
        source[0] = expanded(source[0])

    app.connect("source-read", expand)
