"""The version of Quorate, for everything that names it, and for pyproject.toml.

It stands here and not in the metadata of the installed distribution: a checkout has none.
"""

VERSION = "0.5.0"
"""The version of Quorate."""
