title: Two tasks by mouse, and the drill
items:
- tour/spread
- etcd/survive-two
- which-is-down/case-1
- which-is-down/case-2
- week10/silent
