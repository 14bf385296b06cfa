"""Redis, by versions 2 and 3 of its wire protocol, RESP."""
