"""The DNS and traffic views, which follow a lookup or a request through the network.

`dns.py` and `traffic.py` define the views, and a lookup continues into its request. `lookups.py`
and `hops.py` read the trace, `records.py` and `scene.py` add the Services and their pods, and the
`…_drawing.py` modules draw the result. `rules.py` explains kube-proxy's rules, and `play.py` asks
the learner to predict each step. `zones.py` reads the records of each CoreDNS pod, `origin.py` puts
them beside the objects that they come from, and `record_chapters.py` tells how they change.

`dns_subject.py` chooses what the DNS view shows. `lookup_stages.py` divides a lookup into steps,
`lookup_frame.py` collects the data of one, and `stage_words.py` and `dns_words.py` tell it.

`node_rules.py` reads a node's rules, `rule_chapters.py` tells how they change, and `rule_origin.py`
puts them beside the objects that they come from. For both records and rules, `watch_chapters.py`
adds the chapters, and `stored_service.py` reads the objects. `episodes.py` lists an output's steps.

Upstream: comparable to `dig +search +showsearch`, `iptables-save` and `conntrack -L`.
"""
