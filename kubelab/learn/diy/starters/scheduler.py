from kubelab import diy


class MyScheduler(diy.Scheduler):
    def schedule(self, pod, nodes):
        # Every pod goes to the first node, whether or not it fits there.
        return nodes[0]["metadata"]["name"]
