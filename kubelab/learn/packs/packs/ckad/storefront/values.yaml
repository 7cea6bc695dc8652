# The number of pods.
replicaCount: 1
image:
  repository: nginx
  tag: "1.27"
# The text of the front page.
greeting: Welcome
service:
  type: ClusterIP
  port: 80
