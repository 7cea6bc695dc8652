title: The project's start and week 6
items:
- project/pod
- project/deployment
- scheduler/gpu
- week6/survive
- cka/node-port
