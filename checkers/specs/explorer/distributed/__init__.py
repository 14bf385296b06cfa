"""The search on a Ray cluster: each actor holds the states whose hash is its own."""
