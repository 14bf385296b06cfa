"""Walks through a spec's states as a person asks: paths, forbidden steps, and short searches."""
