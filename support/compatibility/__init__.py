"""Keeps old module paths, names and arguments working."""
