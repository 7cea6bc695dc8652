"""The kubelet view, which is the workbench's Node tab: one pod's life on its node.

`life.py` follows the pod through the events that `events.py` finds. `interior.py` turns that into
containers and volumes, `view.py` collects the frame, and `strip.py` and `pod_drawing.py` draw it.
`chapters.py` and `duties.py` tell the story. `lives.py` lists all pods and chooses one, and
`station.py` handles the side panel and the controls.

Upstream: `kubectl describe pod` and `crictl ps -a` show parts of the same information.
"""
