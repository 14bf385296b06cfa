"""The `quorate` command and the pytest plugin. They parse, call `quorate.api`, and show.

Imports go one way: `terminal` <- `rendering` <- `commands`.
Heavy modules (the engines, rich) are imported on demand to keep start-up fast.
"""
