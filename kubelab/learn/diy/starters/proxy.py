from kubelab import diy


class MyProxy(diy.Proxy):
    def sync(self, services, slices, iptables):
        iptables.flush()
        for key, service in services.items():
            for port in service["spec"]["ports"]:
                # TODO: find an endpoint in slices[key], and append a DNAT rule for this port.
                print(key, service["spec"]["clusterIP"], port["port"])
