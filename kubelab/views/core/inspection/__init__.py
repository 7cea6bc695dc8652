"""The facts that views read from the trace and the store: causes, authors, changes and subjects."""
