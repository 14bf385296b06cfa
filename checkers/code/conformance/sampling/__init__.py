"""Picks the states and the steps for crashes and overlaps, and puts them in order."""
