"""The workloads, counters and tables that cluster/compare and cluster/benchmark share."""
