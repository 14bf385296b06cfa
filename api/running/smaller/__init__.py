"""The work that explains a search and finds a smaller one. It runs in another process."""
