"""The words in which a spec is declared, and the reading of its class body."""
