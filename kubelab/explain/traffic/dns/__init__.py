"""Find the one fact that decided a DNS lookup, from what the resolver and CoreDNS recorded.

`exchanges.py` pairs each query with its packets, `record.py` adds CoreDNS's trail, and `meaning.py`
says which Service a name seems to mean. `outcome.py` chooses the query that mattered, and follows
it as the lookup did: from the `client`, along the `way`, through the Corefile's `plugins`, to the
`services`.
A cache or an outdated Corefile is named only if a `rehearsal` without it goes differently.
The result is a `Cause`, which the DNS view, endings and `diagnose` all read.
"""
