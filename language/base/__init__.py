"""Errors, diagnostics, files and the words that every other part of the language uses."""
