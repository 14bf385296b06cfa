"""The ways to a handler: tables, hooks of extensions, and the blocks that both build on."""
