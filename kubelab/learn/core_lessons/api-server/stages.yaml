kind: Question
title: What if my manifest leaves most fields out?
ask: You send a pod with only a name and an image. What does etcd hold beyond the lines that you sent?
view: api_server
files: [pod.yaml]
start: {nodes: 2}
then: kubectl create -f pod.yaml
evidence:
- kubectl get pod web -o yaml | grep -E ' - image:|restartPolicy|serviceAccountName'
options:
- say: Only an ID and the pod's status.
  when: {shows: 'image: nginx', lacks: restartPolicy}
  because: The API server also changes the spec. It fills in defaults, and admission adds more, such as a ServiceAccount.
- say: Settings that you never wrote.
  when: {shows: 'restartPolicy: Always.*serviceAccountName: default'}
  because: The API server fills in defaults, such as restartPolicy, and admission adds more, such as a ServiceAccount.
- say: A copy of the pod's image.
  when: {shows: restartPolicy, lacks: 'image: nginx'}
  because: etcd holds only the image's name, and a node downloads the image later. The API server adds settings.
conclusion: The API server checks and completes an object before etcd stores it.
try: Type `kubectl get pod web`, and step. Which stages does a read skip?
