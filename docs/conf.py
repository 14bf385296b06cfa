"""The site: every page of the repository, and references made from docstrings. `make site`."""

from __future__ import annotations

project = "Quorate"
author = "the authors of Quorate"
html_title = "Quorate"
root_doc = "docs/index"

# The sources are the repository, so that links lead to the same places there and on the site.
include_patterns = [
    "README.md",
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "benchmarks/README.md",
    "docs/**",
    "models/*/*.md",
]
# Whole folders that are not looked into; the environment has a link back to the repository.
exclude_patterns = [".*", "build", "out", "quorate-traces", "tests", "traces", "**/__pycache__"]
extensions = ["myst_parser", "sphinx.ext.autodoc"]
myst_heading_anchors = 3
default_role = "code"  # names stand between single backticks in docstrings
autodoc_typehints = "signature"
autodoc_typehints_format = "short"
python_use_unqualified_type_names = True
autodoc_member_order = "bysource"
nitpicky = False
html_theme = "furo"
html_copy_source = False
