"""The promises of the protocols to their users, each for any spec that has what it reads."""
