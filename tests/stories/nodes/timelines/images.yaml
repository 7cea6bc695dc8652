# Images: pulls, policies, and what goes wrong.

- fact: A pull that fails is tried again after 10, 20, 40 s.
  pod: {containers: [{image: "nosuch:1"}]}
  starts: true
  until: 100
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web c: Pulling image "nosuch:1"
        1  Warning Failed web c: Failed to pull image "nosuch:1": failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed
        1  Warning Failed web c: Error: ErrImagePull
        1  pod web: Pending; c waiting ErrImagePull (failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
        2  Normal BackOff web c: Back-off pulling image "nosuch:1"
        2  Warning Failed web c: Error: ImagePullBackOff
        2  pod web: Pending; c waiting ImagePullBackOff (Back-off pulling image "nosuch:1": ErrImagePull: failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
       11  Normal Pulling web c: 2 times
       11  Warning Failed web c: 2 times
       11  Warning Failed web c: 2 times
       11  pod web: Pending; c waiting ErrImagePull (…)
       12  pod web: Pending; c waiting ImagePullBackOff (…)
       21  Normal BackOff web c: 2 times
       21  Warning Failed web c: 2 times
       31  Normal Pulling web c: 3 times
       31  Warning Failed web c: 3 times
       31  Warning Failed web c: 3 times
       31  pod web: Pending; c waiting ErrImagePull (…)
       32  pod web: Pending; c waiting ImagePullBackOff (…)
       41  Normal BackOff web c: 3 times
       41  Warning Failed web c: 3 times
       51  Normal BackOff web c: 4 times
       51  Warning Failed web c: 4 times
       61  Normal BackOff web c: 5 times
       61  Warning Failed web c: 5 times
       71  Normal Pulling web c: 4 times
       71  Warning Failed web c: 4 times
       71  Warning Failed web c: 4 times
       71  pod web: Pending; c waiting ErrImagePull (…)
       72  pod web: Pending; c waiting ImagePullBackOff (…)
       81  Normal BackOff web c: 6 times
       81  Warning Failed web c: 6 times
       91  Normal BackOff web c: 7 times
       91  Warning Failed web c: 7 times

- fact: A tag that does not exist is not found; a corrected image is pulled at once.
  pod: {containers: [{image: "nginx:missing"}]}
  steps: {30: "kubectl set image pod/web c=redis:7"}
  starts: true
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web c: Pulling image "nginx:missing"
        1  Warning Failed web c: Failed to pull image "nginx:missing": failed to pull and unpack image "docker.io/library/nginx:missing": failed to resolve image: docker.io/library/nginx:missing: not found
        1  Warning Failed web c: Error: ErrImagePull
        1  pod web: Pending; c waiting ErrImagePull (failed to pull and unpack image "docker.io/library/nginx:missing": failed to resolve image: docker.io/library/nginx:missing: not found)
        2  Normal BackOff web c: Back-off pulling image "nginx:missing"
        2  Warning Failed web c: Error: ImagePullBackOff
        2  pod web: Pending; c waiting ImagePullBackOff (Back-off pulling image "nginx:missing": ErrImagePull: failed to pull and unpack image "docker.io/library/nginx:missing": failed to resolve image: docker.io/library/nginx:missing: not found)
       11  Normal Pulling web c: 2 times
       11  Warning Failed web c: 2 times
       11  Warning Failed web c: 2 times
       11  pod web: Pending; c waiting ErrImagePull (…)
       12  pod web: Pending; c waiting ImagePullBackOff (…)
       21  Normal BackOff web c: 2 times
       21  Warning Failed web c: 2 times
       30  Normal Pulling web c: Pulling image "redis:7"
       32  Normal Pulled web c: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
       32  Normal Created web c: Container created
       32  Normal Started web c: Container started
       32  pod web: Running ready; c running

- fact: Always asks the registry, which is quick for an image that is there.
  pod: {containers: [{image: "nginx:1", imagePullPolicy: Always}]}
  starts: true
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web c: Pulling image "nginx:1"
        1  Normal Pulled web c: Successfully pulled image "nginx:1" in 202ms (204ms including waiting). Image size: 72453905 bytes.
        1  Normal Created web c: Container created
        1  Normal Started web c: Container started
        1  pod web: Running ready; c running

- fact: Never takes what is there.
  pod: {containers: [{image: "nginx:1", imagePullPolicy: Never}, {name: d, image: "redis:7", imagePullPolicy: Never}]}
  starts: true
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulled web c: Container image "nginx:1" already present on machine and can be accessed by the pod
        0  Normal Created web c: Container created
        1  Normal Started web c: Container started
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  Warning ErrImageNeverPull web d: Container image "redis:7" is not present with pull policy of Never
        1  Warning Failed web d: Error: ErrImageNeverPull
        1  pod web: Pending; c running; d waiting ErrImageNeverPull (Container image "redis:7" is not present with pull policy of Never)
       11  Warning ErrImageNeverPull web d: 2 times
       11  Warning Failed web d: 2 times
       21  Warning ErrImageNeverPull web d: 3 times
       21  Warning Failed web d: 3 times

- fact: A name that is no image name is not even looked for.
  pod: {containers: [{image: "NGINX:1"}]}
  starts: true
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Warning InspectFailed web c: Failed to apply default image tag "NGINX:1": couldn't parse image name "NGINX:1": invalid reference format: repository name (library/NGINX) must be lowercase
        0  Warning Failed web c: Error: InvalidImageName
        0  pod web: Pending; c waiting InvalidImageName (Failed to apply default image tag "NGINX:1": couldn't parse image name "NGINX:1": invalid reference format: repository name (library/NGINX) must be lowercase)
       10  Warning InspectFailed web c: 2 times
       10  Warning Failed web c: 2 times
       20  Warning InspectFailed web c: 3 times
       20  Warning Failed web c: 3 times

- fact: Two pods that want images of one node wait for each other.
  apply:
    - {apiVersion: v1, kind: Pod, metadata: {name: one}, spec: {containers: [{name: c, image: "redis:7"}]}}
    - {apiVersion: v1, kind: Pod, metadata: {name: two}, spec: {containers: [{name: c, image: "memcached:1"}]}}
  starts: true
  until: 10
  line: |2
        0  pod one: Pending
        0  pod one: Pending; c waiting ContainerCreating
        0  pod two: Pending
        0  Normal Scheduled one: Successfully assigned default/one to node-1
        0  pod two: Pending; c waiting ContainerCreating
        0  Normal Scheduled two: Successfully assigned default/two to node-1
        0  Normal Pulling one c: Pulling image "redis:7"
        0  Normal Pulling two c: Pulling image "memcached:1"
        2  Normal Pulled one c: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
        2  Normal Created one c: Container created
        3  Normal Started one c: Container started
        3  pod one: Running ready; c running
        4  Normal Pulled two c: Successfully pulled image "memcached:1" in 2.002s (3.998s including waiting). Image size: 33128550 bytes.
        4  Normal Created two c: Container created
        5  Normal Started two c: Container started
        5  pod two: Running ready; c running

- fact: A Secret for the registry that is missing is no reason to wait.
  pod: {imagePullSecrets: [{name: regcred}]}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running

- fact: The files of an image can be a volume; its pull is told of the pod.
  pod:
    containers: [{volumeMounts: [{name: v, mountPath: /v}]}, {name: d, volumeMounts: [{name: w, mountPath: /v}]}]
    volumes: [{name: v, image: {reference: "redis:7"}}, {name: w, image: {reference: "nosuch:1"}}]
  starts: true
  until: 6
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web: Pulling image "redis:7"
        2  Normal Pulled web: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
        2  Normal Pulled web c: Container image "kubelab/sleep:1" already present on machine and can be accessed by the pod
        2  Normal Created web c: Container created
        3  Normal Started web c: Container started
        3  pod web: Pending; c running; d waiting ContainerCreating
        3  Normal Pulling web: Pulling image "nosuch:1"
        3  Warning Failed web: Failed to pull image "nosuch:1": failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed
        3  pod web: Pending; c running; d waiting ErrImagePull (failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
        4  Normal BackOff web: Back-off pulling image "nosuch:1"
        4  pod web: Pending; c running; d waiting ImagePullBackOff (Back-off pulling image "nosuch:1": ErrImagePull: failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
