"""The site: every page of the repository. `make site`."""

from __future__ import annotations

project = "Quorate"
author = "the authors of Quorate"
html_title = "Quorate"
root_doc = "docs/index"

# The sources are the repository, so that links lead to the same places there and on the site.
include_patterns = [
    "README.md",
    "ARCHITECTURE.md",
    "CHANGELOG.md",
    "CONTRIBUTING.md",
    "benchmarks/*.md",
    "docs/**",
    "examples/**.md",
    "models/*/*.md",
]
# Whole folders that are not looked into; the environment has a link back to the repository.
exclude_patterns = [".*", "build", "out", "quorate-traces", "tests", "traces", "**/__pycache__"]
extensions = ["myst_parser"]
myst_heading_anchors = 3
html_theme = "furo"
html_copy_source = False
