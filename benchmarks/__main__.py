"""All benchmarks: `python -m quorate.benchmarks`."""

from __future__ import annotations

from . import consensus, everyday, first_check, two_phase_commit

if __name__ == "__main__":
    first_check.main([])
    everyday.main([])
    two_phase_commit.main([])
    consensus.main([])
