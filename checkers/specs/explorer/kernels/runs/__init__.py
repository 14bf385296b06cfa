"""Kernels that only large searches need: they sort keys, pack them and divide them."""
