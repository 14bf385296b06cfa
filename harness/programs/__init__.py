"""Code in any language, attached by lines of JSON on its standard input and output.

`channel.py` exchanges the lines with one process, and `launcher.py` builds, starts and keeps such
processes. `cluster.py` speaks to nodes that run freely, and `session.py` to a step-by-step adapter.
"""

from .program import Program

__all__ = ["Program"]
