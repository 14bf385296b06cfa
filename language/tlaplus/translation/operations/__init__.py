"""The operators of TLA+ on symbolic values. They know no terms."""
