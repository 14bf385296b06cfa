"""Python's syntax: finding, searching and rewriting it. Nothing here knows a type."""
