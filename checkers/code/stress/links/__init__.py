"""The links between real processes: the faults that are on, and the relays of TCP and UDP."""
