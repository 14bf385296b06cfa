"""The `quorate` command and its registry of models.

Imports go one way: `terminal` <- `catalog` <- `running` <- `cache` <- `judging` <- `commands`.
Heavy modules (the engines, rich) are imported on demand to keep start-up fast.
"""

from .. import moved  # noqa: F401 - keeps old import paths working
