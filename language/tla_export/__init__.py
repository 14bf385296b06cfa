"""A spec as a TLA+ module, and the configuration with which TLC checks it."""
