"""Keeps the translation of a module fit for a search: its hints, its growth and its cache."""
