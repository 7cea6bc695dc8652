from kubelab import diy


class MyEndpointsController(diy.EndpointsController):
    def build_endpoints(self, service, pods):
        print(service["metadata"]["name"], "selects", service["spec"]["selector"])
        # Return {"pod": pod} for each pod that belongs to the Service.
        return []
