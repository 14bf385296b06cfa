"""The kernels, in Numba. Imported only to compile them: see `jit/kernel_code.py`."""
