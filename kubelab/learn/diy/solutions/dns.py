"""The cluster's DNS server: answer queries for `[hostname.]service.namespace.svc.cluster.local`.

There is no zone file. Each answer is computed from the Services and EndpointSlices in the cache.
"""

from kubelab import diy

SUFFIX = ".svc.cluster.local."


def find_addresses(service, slices, hostname):
    """Return the IP addresses behind a Service's name, or behind one of its pods' names."""
    if service["spec"]["clusterIP"] != "None" and not hostname:
        return [service["spec"]["clusterIP"]]
    return [
        endpoint["addresses"][0]
        for endpoint_slice in slices
        for endpoint in endpoint_slice["endpoints"]
        if endpoint["conditions"]["ready"] and hostname in ("", endpoint.get("hostname"))
    ]


class SimpleDNSServer(diy.DNSServer):
    def resolve(self, name, type, services, slices):
        name = name.lower()
        labels = name.removesuffix(SUFFIX).split(".")
        if not name.endswith(SUFFIX) or len(labels) not in (2, 3):
            return "NXDOMAIN", []
        hostname = labels[0] if len(labels) == 3 else ""
        key = f"{labels[-1]}/{labels[-2]}"
        if key not in services:
            return "NXDOMAIN", []
        service = services[key]
        if service["spec"]["type"] == "ExternalName":
            alias = {"type": "CNAME", "data": service["spec"]["externalName"]}
            return ("NXDOMAIN", []) if hostname else ("NOERROR", [alias])
        addresses = find_addresses(service, slices[key], hostname)
        if not addresses:
            return "NXDOMAIN", []
        # NXDOMAIN would deny the name for every type, so other types get an empty answer instead.
        if type != "A":
            return "NOERROR", []
        return "NOERROR", [{"type": "A", "data": address} for address in addresses]
