from kubelab import diy


class MyNodeController(diy.NodeController):
    def monitor(self, nodes, leases, pods):
        for name, lease in leases.items():
            silence = self.now - self.parse_time(lease["spec"]["renewTime"])
            print(f"{name} has been silent for {silence:.0f} s")
        # Call self.mark_unreachable(node) for a node that has been silent for too long.
