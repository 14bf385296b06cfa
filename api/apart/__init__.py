"""Runs code that is named by a path or a name in a process of its own."""
