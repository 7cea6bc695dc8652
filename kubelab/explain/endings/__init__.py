"""The answer that ends a story.

`record.py` defines it, and `builder.py` puts it together from `change.py`, `effects.py` and
`clients.py`. Only `wording.py` and its table, `texts.py`, turn it into sentences.

## What an ending tests

If your action can affect connections, the ending tests them on copies of the cluster from before
and after it. It tries up to 12 routes from up to four apps. A remedy appears only if it helps on a
copy.

- It never tests HTTP responses, Ingresses, node ports, load balancers or ExternalName Services. A
  headless Service gets only a lookup.
- If the cluster has a Python app, an image class or an operator of yours, it tests neither the
  earlier state nor remedies, because they would run your code.
- It tests nothing with more than 40 nodes, an imported cluster, a real etcd, or a component that
  you replaced.

On such clusters, an ending also does not look ahead for a retry that succeeds, so it describes only
the present. However, it does call a load's rate function for the next 30 minutes, so that the story
lasts until the load's last change.

An ending names an earlier fault if it keeps a component from running or from storing
changes. A latency, a slow disk or lost etcd messages usually stay under Details, even if they are
bad enough to decide the outcome. kubelab cannot tell which errors the real kubectl or Helm ignores,
so an ending may report one of those as a refusal.
"""
