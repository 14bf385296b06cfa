"""Specs in everyday Python, written without a thought of speed."""
