from kubelab import diy


class MyDNSServer(diy.DNSServer):
    def resolve(self, name, type, services, slices):
        # TODO: find the Service in the name, and return an A record with its ClusterIP.
        print(name, type)
        return "NXDOMAIN", []
