"""How often the garbage collector runs in the tests, and in the kernels that run notebooks."""

# With Python's defaults, scanning clusters and their forks takes over a tenth of the tests' time.
GC_THRESHOLDS = 700_000, 0, 5
