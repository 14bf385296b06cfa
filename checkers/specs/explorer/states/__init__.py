"""States as machine words: their layout, and the codec for Python's values."""
