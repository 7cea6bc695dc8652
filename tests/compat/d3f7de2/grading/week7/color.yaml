kind: Task
title: Change the color
manifests: app
text: Set the color in `app/theme.yaml` to blue.
files: [app/theme.yaml]
start: {nodes: 1}
checks:
- that: the color is blue
  kubectl: get configmap theme -o jsonpath={.data.color}
  says: blue
solution_files:
  theme.yaml: solutions/theme.yaml
