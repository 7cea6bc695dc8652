"""kube-proxy: turn Services and EndpointSlices into the NAT rules of one node.

The proxy never sees a packet. It only writes rules, and the kernel does the rest.
"""

from kubelab import diy


def find_backends(slices, port_name):
    """Return the `address:port` of each ready endpoint of one Service port."""
    backends = set()
    for endpoint_slice in slices:
        for port in endpoint_slice["ports"]:
            for endpoint in endpoint_slice["endpoints"]:
                if port["name"] == port_name and endpoint["conditions"]["ready"]:
                    backends.add(f"{endpoint['addresses'][0]}:{port['port']}")
    return sorted(backends)


def build_rules(service, slices):
    rules = []
    for port in service["spec"]["ports"]:
        match = {
            "address": service["spec"]["clusterIP"],
            "protocol": port["protocol"],
            "port": port["port"],
        }
        backends = find_backends(slices, port.get("name", ""))
        if not backends:
            # Without a rule, the client would wait for a timeout instead of failing at once.
            rules.append({**match, "action": "REJECT"})
        for number, backend in enumerate(backends):
            # A rule sees only the packets that earlier rules passed over: 1/3, then 1/2, then 1.
            probability = 1 / (len(backends) - number)
            rules.append({**match, "action": "DNAT", "to": backend, "probability": probability})
    return rules


class SimpleProxy(diy.Proxy):
    def sync(self, services, slices, iptables):
        rules = []
        for key, service in services.items():
            if service["spec"].get("clusterIP", "None") != "None":
                rules += build_rules(service, slices[key])
        # Packets keep arriving during an update, so replace all the rules in a single step.
        iptables.restore(rules)
