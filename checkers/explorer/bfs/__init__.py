"""The breadth-first search: its levels, workers and memory, and paths to the states it finds."""
