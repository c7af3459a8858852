"""The workloads, counters and tables that cluster/compare, cluster/versus and cluster/scale share."""
