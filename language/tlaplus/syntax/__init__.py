"""Parses the text of modules and of configurations."""
