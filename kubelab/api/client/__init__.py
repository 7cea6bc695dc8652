"""The client library that components use to talk to the API server.

It provides what client-go provides to Kubernetes components: requests, informers, work queues and
control loops. The logic of individual components and all server-side code live elsewhere. Start
with `client.py`, then read `informer.py` and `controller.py`.
"""
