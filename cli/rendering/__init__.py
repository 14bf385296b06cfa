"""Draws the results of checks, campaigns and replays for a terminal."""
