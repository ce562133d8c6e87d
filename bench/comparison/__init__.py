"""The parts of cluster-scripts/compare, which other scripts of bench/ use too."""
