"""From LLVM IR and bitcode to machine code in this process, with a cache on disk."""
