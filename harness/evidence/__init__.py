"""The record of what each step did: which lines ran, what the code raised, and who refused."""
