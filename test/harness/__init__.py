"""Real nodes and clusters for tests, benchmarks and the demo. It needs only the standard library. See test/README.md."""
