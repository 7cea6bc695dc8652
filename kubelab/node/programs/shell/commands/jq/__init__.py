"""A simulated jq, with the filters and functions that people use on kubectl's output.

Upstream: jq 1.7. Not simulated: modules, labels, SQL-style and streaming functions, and dates other
than ISO 8601.

The purejq package covers more of the language. It is not used because its filters read the host's
environment and clock, and have no limit on their steps.
"""
