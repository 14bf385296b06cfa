"""The evidence of a test of code: `words.py` for every output, and `sources.py` for pages."""
