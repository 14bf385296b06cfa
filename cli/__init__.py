"""The `quorate` command and its registry of models.

A check flows one way: `options` -> `layers` and `settings` -> `instances` -> `engines` -> `results`
-> `present` and `result_json`. Each command has a module, listed in `commands`, that declares its
options. Heavy modules (the engines, rich) are imported on demand to keep start-up fast.
"""

from .. import moved  # noqa: F401 - keeps old import paths working
