"""The hints of the DNS server lab, one for each rule."""

CASE = "DNS names ignore case, in every label."
SHAPE = (
    "Only SERVICE.NAMESPACE.svc.cluster.local., with at most a hostname in front, can exist. "
    "Any other name gets NXDOMAIN."
)
MISSING = (
    "If the namespace has no Service of that name now, the name does not exist, and a query of "
    "any type gets NXDOMAIN."
)
CLUSTER_IP = (
    "An A query for SERVICE.NAMESPACE.svc.cluster.local. gets that Service's current ClusterIP, "
    "whatever its type and its endpoints."
)
NO_DATA = (
    "A name that exists but has no record of the requested type gets NOERROR and an empty list."
)
HEADLESS = "A headless Service has one A record for each ready endpoint, in any of its slices."
NO_ENDPOINTS = (
    "Without a ready endpoint, the name of a headless Service does not exist, for any type."
)
HOSTNAME = (
    "A label in front of a headless Service's name stands for the ready endpoint that has "
    "exactly that hostname, in any slice. Otherwise, the name does not exist."
)
ALIAS = (
    "For a Service of type ExternalName, return only its CNAME record, for A and AAAA queries "
    "too, with its current externalName. kubelab adds the addresses of the target."
)
