"""The benchmarks that have a command line of their own. `cluster/benchmark NAME` runs NAME.py."""
