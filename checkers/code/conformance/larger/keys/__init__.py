"""Several keys: independent runs of a spec that follows one key, against one copy of the code."""
