"""The verdict cache, and the digests that tell whether a cached verdict still applies."""
