"""Calls of the author's functions, which are inlined, and the arguments of built-in ones."""
