"""Compresses the inputs of tests."""

from cramjam import zstd


def zstd_frame(data):
    return bytes(zstd.compress(data))
