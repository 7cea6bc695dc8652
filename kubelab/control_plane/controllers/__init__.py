"""The controller manager: control loops that move the current state toward the desired state.

Each controller that runs in `controller-manager` has its own module or package, and shared helpers
are in `util`. The base loop, informers and work queues are in `kubelab/api/client`. Nothing here
depends on the scheduler, the kubelet or etcd. Start with `replicaset.py`, then read
`deployment/deployment_controller.py`. `manager.py` lists all the controllers.

See also: `kubelab/RECIPES.md`.
"""
