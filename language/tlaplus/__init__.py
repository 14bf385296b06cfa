"""Reads TLA+ modules with their configurations, evaluates them, and translates them to the IR.

`language/tla_export/` goes the other way: it writes a class as a module.
"""
