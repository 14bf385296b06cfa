"""Runs work on a Ray cluster. Needs the extra `cluster`; start at `connection.connect`."""
