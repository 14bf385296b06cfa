"""The engines: those in `specs/` judge a spec, and those in `code/` judge an implementation."""
