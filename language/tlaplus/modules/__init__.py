"""Finds modules, resolves their names, and applies a configuration."""
