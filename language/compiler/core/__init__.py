"""The state of a translation, the `Builder` interface, the tables and the hooks."""
