"""Checks a spec that is translated only for the search, so that its machine has the last word."""
