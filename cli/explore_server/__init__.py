"""`quorate explore`: a server on loopback, and the process that it asks about the spec."""
