"""The breadth-first search: its levels and limits, and paths to the states it finds."""
