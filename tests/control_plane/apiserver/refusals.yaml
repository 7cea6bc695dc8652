# What is set in an object that is else in order, and how each thing begins that is said to it.

v1/Pod:
- set: {spec: {containers: [{name: A_b, image: nginx}]}}
  says:
  - 'spec.containers[0].name: Invalid value: "A_b": a lowercase RFC 1123 label must consist of lower
    case alphanumeric characters or ''-'', and must start and end with an alphanumeric character'
- set: {spec: {containers: [{name: a, image: nginx, restartPolicy: Sometimes}]}}
  says:
  - 'spec.containers[0].restartPolicy: Unsupported value: "Sometimes": supported values: "Always",
    "Never", "OnFailure"'
- set: {spec: {containers: [{name: a, image: x, ports: [{containerPort: 80, hostPort: 80}]}, {name: b,
            image: x, ports: [{containerPort: 81, hostPort: 80}]}]}}
  says:
  - 'spec.containers[1].ports[0].hostPort: Duplicate value: "TCP//80"'
- set: {spec: {containers: [{name: a, image: x, lifecycle: {preStop: {sleep: {seconds: 60}}}}]}}
  says:
  - 'spec.containers[0].lifecycle.preStop.sleep: Invalid value: 60: must be non-negative and less
    than terminationGracePeriodSeconds (30)'
- set: {spec: {containers: [{name: a, image: x, readinessProbe: {exec: {command: []}, terminationGracePeriodSeconds: 5}}]}}
  says:
  - 'spec.containers[0].readinessProbe.exec.command: Required value'
  - 'spec.containers[0].readinessProbe.terminationGracePeriodSeconds: Invalid value: 5: must not be
    set for readinessProbes'
- set: {spec: {containers: [{name: a, image: x, livenessProbe: {httpGet: {port: 0, httpHeaders: [{name: a
                      b, value: x}]}}}]}}
  says:
  - 'spec.containers[0].livenessProbe.httpGet.port: Invalid value: 0: must be between 1 and 65535,
    inclusive'
  - 'spec.containers[0].livenessProbe.httpGet.httpHeaders: Invalid value: "a b": a valid HTTP header
    must consist of alphanumeric characters or ''-'''
- set: {spec: {containers: [{name: a, image: x, volumeMounts: [{name: v, mountPath: /a}, {name: v, mountPath: /a,
                subPath: /b}]}], volumes: [{name: v, emptyDir: {}}]}}
  says:
  - 'spec.containers[0].volumeMounts[1].mountPath: Invalid value: "/a": must be unique'
  - 'spec.containers[0].volumeMounts.subPath: Invalid value: "/b": must be a relative path'
- set: {spec: {containers: [{name: a, image: x, volumeMounts: [{name: v, mountPath: /a, mountPropagation: Bidirectional}]}],
        volumes: [{name: v, emptyDir: {}}]}}
  says:
  - 'spec.containers[0].volumeMounts.mountPropagation: Forbidden: Bidirectional mount propagation
    is available only to privileged containers'
- set: {spec: {containers: [{name: a, image: x, volumeDevices: [{name: v, devicePath: /a}]}], volumes: [
          {name: v, emptyDir: {}}]}}
  says:
  - 'spec.containers[0].volumeDevices[0].name: Invalid value: "v": can only use volume source type
    of PersistentVolumeClaim or Ephemeral for block mode'
- set: {spec: {containers: [{name: a, image: x, envFrom: [{prefix: '='}]}]}}
  says:
  - 'spec.containers[0].envFrom[0].prefix: Invalid value: "=": a valid environment variable name must
    consist only of printable ASCII characters other than ''='''
  - 'spec.containers[0].envFrom: Invalid value: "": must specify one of: `configMapRef` or `secretRef`'
- set: {spec: {containers: [{name: a, image: x, env: [{name: A, valueFrom: {configMapKeyRef: {name: '',
                    key: a b}}}]}]}}
  says:
  - 'spec.containers[0].env[0].valueFrom.configMapKeyRef.name: Invalid value: "": a lowercase RFC
    1123 subdomain must consist of lower case alphanumeric characters, ''-'' or ''.'', and must
    start and end with an alphanumeric character'
  - 'spec.containers[0].env[0].valueFrom.configMapKeyRef.key: Invalid value: "a b": a valid config
    key must consist of alphanumeric characters, ''-'', ''_'' or ''.'''
- set: {spec: {containers: [{name: a, image: x, env: [{name: A, valueFrom: {resourceFieldRef: {resource: limits.cpu,
                    divisor: 3}}}]}]}}
  says:
  - 'spec.containers[0].env[0].valueFrom.resourceFieldRef.divisor: Invalid value: "limits.cpu": only
    divisor''s values 1m and 1 are supported with the cpu resource'
- set: {spec: {containers: [{name: a, image: x, env: [{name: A, valueFrom: {resourceFieldRef: {resource: cpu}}}]}]}}
  says:
  - 'spec.containers[0].env[0].valueFrom.resourceFieldRef.resource: Unsupported value: "cpu": supported
    values: "limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu", "requests.ephemeral-storage",
    "requests.memory"'
- set: {spec: {containers: [{name: a, image: x, resources: {limits: {example.com/gpu: 500m}}}]}}
  says:
  - 'spec.containers[0].resources.limits[example.com/gpu]: Invalid value: "500m": must be an integer'
  - 'spec.containers[0].resources.requests[example.com/gpu]: Invalid value: "500m": must be an integer'
- set: {spec: {containers: [{name: a, image: x, resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}}]}}
  says:
  - 'spec.containers[0].resources.requests: Invalid value: "2Gi": must be less than or equal to memory
    limit of 1Gi'
- set: {spec: {containers: [{name: a, image: x, securityContext: {seccompProfile: {type: Localhost},
              procMount: Unmasked}}]}}
  says:
  - 'spec.containers[0].securityContext.procMount: Invalid value: "Unmasked": `hostUsers` must be
    false to use `Unmasked`'
  - 'spec.containers[0].securityContext.seccompProfile.localhostProfile: Required value: must be set
    when seccomp type is Localhost'
- set: {spec: {containers: [{name: a, image: x}], securityContext: {sysctls: [{name: Net.x, value: '1'}],
          seccompProfile: {type: Foo}, fsGroupChangePolicy: Foo}}}
  says:
  - 'spec.securityContext.sysctls[0].name: Invalid value: "Net.x": must have at most 253 characters
    and match regex ^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$'
  - 'spec.securityContext.fsGroupChangePolicy: Unsupported value: "Foo": supported values: "Always",
    "OnRootMismatch"'
  - 'spec.securityContext.seccompProfile.type: Unsupported value: "Foo": supported values: "Localhost",
    "RuntimeDefault", "Unconfined"'
- set: {spec: {containers: [{name: a, image: x}], initContainers: [{name: a, image: x}]}}
  says:
  - 'spec.initContainers[0].name: Duplicate value: "a"'
- set: {spec: {containers: [{name: a, image: x}], dnsConfig: {nameservers: [1.1.1.1, 1.1.1.1, 1.1.1.1,
            x], searches: [A b], options: [{value: x}]}}}
  says:
  - 'spec.dnsConfig.nameservers: Invalid value: ["1.1.1.1","1.1.1.1","1.1.1.1","x"]: must not have
    more than 3 nameservers'
  - 'spec.dnsConfig.nameservers[3]: Invalid value: "x": must be a valid IP address, (e.g. 10.9.8.7
    or 2001:db8::ffff)'
  - 'spec.dnsConfig.searches[0]: Invalid value: "A b": a lowercase RFC 1123 subdomain must consist
    of lower case alphanumeric characters, ''_'', ''-'' or ''.'', and must start and end with an
    alphanumeric character'
  - 'spec.dnsConfig.options[0]: Required value: must not be empty'
- set: {spec: {containers: [{name: a, image: x}], hostAliases: [{ip: foo, hostnames: [A_]}]}}
  says:
  - 'spec.hostAliases[0].ip: Invalid value: "foo": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
  - 'spec.hostAliases[0].hostnames[0]: Invalid value: "A_": a lowercase RFC 1123 subdomain must consist
    of lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric
    character'
- set: {spec: {containers: [{name: a, image: x}], volumes: [{name: v, hostPath: {path: ''}}, {name: '',
            emptyDir: {}}, {name: w, secret: {secretName: s, defaultMode: 1000, items: [{key: '',
                  path: ../a}]}}]}}
  says:
  - 'spec.volumes[0].hostPath.path: Required value'
  - 'spec.volumes[1].name: Required value'
  - 'spec.volumes[2].secret.defaultMode: Invalid value: 1000: must be a number between 0 and 0777
    (octal), both inclusive'
  - 'spec.volumes[2].secret.items[0].key: Required value'
  - 'spec.volumes[2].secret.items[0].path: Invalid value: "../a": must not contain ''..'''
- set: {spec: {containers: [{name: a, image: x}], volumes: [{name: v, nfs: {server: s, path: a}}, {name: w,
            csi: {driver: ''}}, {name: x, ephemeral: {volumeClaimTemplate: {spec: {}}}}]}}
  says:
  - 'spec.volumes[0].nfs.path: Invalid value: "a": must be an absolute path'
  - 'spec.volumes[1].csi.driver: Required value'
  - 'spec.volumes[1].csi.driver: Invalid value: "": a lowercase RFC 1123 subdomain must consist of
    lower case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric
    character'
  - 'spec.volumes[2].ephemeral.volumeClaimTemplate.spec.accessModes: Required value: at least 1 access
    mode is required'
  - 'spec.volumes[2].ephemeral.volumeClaimTemplate.spec.resources[storage]: Required value'
- set: {spec: {containers: [{name: a, image: x}], volumes: [{name: v, projected: {sources: [{serviceAccountToken: {
                    path: a, expirationSeconds: 60}}, {secret: {name: a}, configMap: {name: ''}}]}}]}}
  says:
  - 'spec.volumes[0].projected.sources[0].serviceAccountToken.expirationSeconds: Invalid value: 60:
    may not specify a duration less than 10 minutes'
  - 'spec.volumes[0].projected.sources[1].configMap.name: Required value'
  - 'spec.volumes[0].projected.sources[1]: Forbidden: may not specify more than 1 volume type per
    source'
- set: {spec: {containers: [{name: a, image: x}], volumes: [{name: v, downwardAPI: {items: [{path: a},
                {path: /b, fieldRef: {fieldPath: spec.nodeName}}]}}]}}
  says:
  - 'spec.volumes[0].downwardAPI: Required value: one of fieldRef and resourceFieldRef is required'
  - 'spec.volumes[0].downwardAPI.path: Invalid value: "/b": must be a relative path'
  - 'spec.volumes[0].downwardAPI.fieldRef.fieldPath: Unsupported value: "spec.nodeName": supported
    values: "metadata.annotations", "metadata.labels", "metadata.name", "metadata.namespace", "metadata.uid"'
- set: {spec: {containers: [{name: a, image: x}], tolerations: [{operator: Equal}, {key: a, effect: Never,
            value: a b}]}}
  says:
  - 'spec.tolerations[0].operator: Invalid value: "Equal": operator must be Exists when `key` is empty,
    which means "match all values and all keys"'
  - 'spec.tolerations[1].operator: Invalid value: "a b": a valid label must be an empty string or
    consist of alphanumeric characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric
    character'
  - 'spec.tolerations[1].effect: Unsupported value: "Never": supported values: "NoSchedule", "PreferNoSchedule",
    "NoExecute"'
- set: {spec: {containers: [{name: a, image: x}], topologySpreadConstraints: [{maxSkew: 1, topologyKey: z,
            whenUnsatisfiable: DoNotSchedule, minDomains: 0}, {maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule,
            matchLabelKeys: [a]}]}}
  says:
  - 'spec.topologySpreadConstraints[0].{topologyKey, whenUnsatisfiable}: Duplicate value: "{z, DoNotSchedule}"'
  - 'spec.topologySpreadConstraints[0].minDomains: Invalid value: 0: must be greater than zero'
  - 'spec.topologySpreadConstraints[1].matchLabelKeys: Forbidden: must not be specified when labelSelector
    is not set'
- set: {spec: {containers: [{name: a, image: x}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {
              nodeSelectorTerms: []}}}}}
  says:
  - 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms:
    Required value: must have at least one node selector term'
- set: {spec: {containers: [{name: a, image: x}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {
              nodeSelectorTerms: [{matchExpressions: [{key: a, operator: In, values: [b c]}], matchFields: [
                    {key: metadata.name, operator: Exists}]}]}}}}}
  says:
  - 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].values[0]:
    Invalid value: "b c": a valid label must be an empty string or consist of alphanumeric characters,
    ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character'
  - 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchFields[0].operator:
    Invalid value: "Exists": not a valid selector operator'
- set: {spec: {containers: [{name: a, image: x}], hostNetwork: true, hostUsers: false, hostPID: true,
        shareProcessNamespace: true}}
  says:
  - 'spec.securityContext.shareProcessNamespace: Invalid value: true: ShareProcessNamespace and HostPID
    cannot both be enabled'
  - 'spec.hostNetwork: Forbidden: when `pod.Spec.HostUsers` is false'
  - 'spec.HostPID: Forbidden: when `pod.Spec.HostUsers` is false'
- set: {metadata: {annotations: {controller.kubernetes.io/pod-deletion-cost: '01'}}, spec: {containers: [
          {name: a, image: x}]}}
  says:
  - 'metadata.annotations[controller.kubernetes.io/pod-deletion-cost]: Invalid value: "01": must be
    a 32bit integer'
apps/v1/Deployment:
- set: {spec: {replicas: -1}}
  says:
  - 'spec.replicas: Invalid value: -1: must be greater than or equal to 0'
- set: {spec: {template: {spec: {activeDeadlineSeconds: 5, containers: [{name: c, image: x}]}}}}
  says:
  - 'spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in ReplicaSet is not
    Supported'
- set: {spec: {template: {metadata: {labels: {app: web, a b: c}}, spec: {containers: [{name: c, image: x}]}}}}
  says:
  - 'spec.template.labels: Invalid value: "a b": name part must consist of alphanumeric characters,
    ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character'
- set: {spec: {strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 0%}}}}
  says:
  - 'spec.strategy.rollingUpdate.maxUnavailable: Invalid value: "0%": may not be 0 when `maxSurge`
    is 0'
- set: {spec: {strategy: {rollingUpdate: {maxSurge: -1}}}}
  says:
  - 'spec.strategy.rollingUpdate.maxSurge: Invalid value: -1: must be greater than or equal to 0'
- set: {spec: {minReadySeconds: -1, revisionHistoryLimit: -1, progressDeadlineSeconds: -1}}
  says:
  - 'spec.minReadySeconds: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.revisionHistoryLimit: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.progressDeadlineSeconds: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.progressDeadlineSeconds: Invalid value: -1: must be greater than minReadySeconds'
apps/v1/StatefulSet:
- set: {spec: {serviceName: A_b, podManagementPolicy: Random}}
  says:
  - 'spec.podManagementPolicy: Invalid value: "Random": must be ''OrderedReady'' or ''Parallel'''
  - 'spec.serviceName: Invalid value: "A_b": a lowercase RFC 1123 label must consist of lower case
    alphanumeric characters or ''-'', and must start and end with an alphanumeric character'
- set: {spec: {updateStrategy: {type: OnDelete, rollingUpdate: {partition: 1}}}}
  says:
  - 'spec.updateStrategy.rollingUpdate: Invalid value: {"Partition":1,"MaxUnavailable":null}: only
    allowed for updateStrategy ''RollingUpdate'''
- set: {spec: {updateStrategy: {rollingUpdate: {partition: -1}}}}
  says:
  - 'spec.updateStrategy.rollingUpdate.partition: Invalid value: -1: must be greater than or equal
    to 0'
- set: {spec: {persistentVolumeClaimRetentionPolicy: {whenDeleted: Maybe}}}
  says:
  - 'spec.persistentVolumeClaimRetentionPolicy.whenDeleted: Unsupported value: "Maybe": supported
    values: "Retain", "Delete"'
- set: {spec: {volumeClaimTemplates: [{metadata: {name: d}, spec: {accessModes: [ReadWriteOnce]}}]}}
  says:
  - 'spec.volumeClaimTemplates[0].spec.resources[storage]: Required value'
- set: {spec: {ordinals: {start: -1}}}
  says:
  - 'spec.ordinals.start: Invalid value: -1: must be greater than or equal to 0'
apps/v1/DaemonSet:
- set: {spec: {updateStrategy: {type: Foo}}}
  says:
  - 'spec.updateStrategy: Unsupported value: {"Type":"Foo","RollingUpdate":null}: supported values:
    "RollingUpdate", "OnDelete"'
- set: {spec: {updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}}}
  says:
  - 'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: 1: may not be set when maxUnavailable
    is non-zero'
- set: {spec: {updateStrategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}}}
  says:
  - 'spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is
    0'
- set: {spec: {selector: null}}
  says:
  - 'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template
    `labels`'
- set: {spec: {template: {metadata: {labels: {app: web}}, spec: {restartPolicy: Never, containers: [
              {name: c, image: x}]}}}}
  says:
  - 'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"'
apps/v1/ReplicaSet:
- set: {spec: {minReadySeconds: -1}}
  says:
  - 'spec.minReadySeconds: Invalid value: -1: must be greater than or equal to 0'
- set: {spec: {selector: {matchLabels: {app: other}}}}
  says:
  - 'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template
    `labels`'
batch/v1/Job:
- set: {spec: {template: {spec: {restartPolicy: OnFailure, containers: [{name: c, image: x}]}}, podFailurePolicy: {
          rules: [{action: FailJob, onExitCodes: {operator: In, values: [0, 3, 2], containerName: d}}]}}}
  says:
  - 'spec.podFailurePolicy.rules[0].onExitCodes.containerName: Invalid value: "d": must be one of
    the container or initContainer names in the pod template'
  - 'spec.podFailurePolicy.rules[0].onExitCodes.values[0]: Invalid value: 0: must not be 0 for the
    In operator'
  - 'spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: [0,3,2]: must be ordered'
  - 'spec.template.spec.restartPolicy: Invalid value: "OnFailure": only "Never" is supported when
    podFailurePolicy is specified'
- set: {spec: {podFailurePolicy: {rules: [{action: Foo}, {}]}}}
  says:
  - 'spec.podFailurePolicy.rules[0].action: Unsupported value: "Foo": supported values: "Count", "FailIndex",
    "FailJob", "Ignore"'
  - 'spec.podFailurePolicy.rules[0]: Invalid value: specifying one of OnExitCodes and OnPodConditions
    is required'
  - 'spec.podFailurePolicy.rules[1].action: Required value: valid values: ["Count" "FailIndex" "FailJob"
    "Ignore"]'
  - 'spec.podFailurePolicy.rules[1]: Invalid value: specifying one of OnExitCodes and OnPodConditions
    is required'
- set: {spec: {podFailurePolicy: {rules: [{action: FailIndex, onPodConditions: [{type: a b, status: Maybe}]}]}}}
  says:
  - 'spec.podFailurePolicy.rules[0].action: Invalid value: "FailIndex": requires the backoffLimitPerIndex
    to be set'
  - 'spec.podFailurePolicy.rules[0].onPodConditions[0].type: Invalid value: "a b": name part must
    consist of alphanumeric characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric
    character'
  - 'spec.podFailurePolicy.rules[0].onPodConditions[0].status: Unsupported value: "Maybe": supported
    values: "False", "True", "Unknown"'
- set: {spec: {completionMode: Indexed, completions: 3, successPolicy: {rules: [{succeededIndexes: 2-1},
            {succeededCount: 4}, {}]}}}
  says:
  - 'spec.successPolicy.rules[0].succeededIndexes: Invalid value: "2-1": error parsing succeededIndexes:
    non-increasing order, previous: 2, current: 1'
  - 'spec.successPolicy.rules[1].succeededCount: Invalid value: 4: must be less than or equal to 3
    (the number of specified completions)'
  - 'spec.successPolicy.rules[2]: Required value: at least one of succeededCount or succeededIndexes
    must be specified'
- set: {spec: {backoffLimitPerIndex: 1}}
  says:
  - 'spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode'
- set: {spec: {completionMode: Foo, parallelism: -1, backoffLimit: -1, ttlSecondsAfterFinished: -5}}
  says:
  - 'spec.parallelism: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.backoffLimit: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.ttlSecondsAfterFinished: Invalid value: -5: must be greater than or equal to 0'
  - 'spec.completionMode: Unsupported value: "Foo": supported values: "NonIndexed", "Indexed"'
- set: {spec: {template: {metadata: {labels: {job-name: foo}}, spec: {restartPolicy: Never, containers: [
              {name: c, image: x}]}}}}
  says:
  - 'spec.template.metadata.labels[job-name]: Invalid value: '
- set: {spec: {podReplacementPolicy: Foo}}
  says:
  - 'spec.podReplacementPolicy: Unsupported value: "Foo": supported values: "Failed", "TerminatingOrFailed"'
- set: {spec: {managedBy: foo}}
  says:
  - 'spec.managedBy: Invalid value: "foo": must be a domain-prefixed path (such as "acme.io/foo")'
batch/v1/CronJob:
- set: {spec: {schedule: ''}}
  says:
  - 'spec.schedule: Required value'
- set: {spec: {schedule: 61 * * * *}}
  says:
  - 'spec.schedule: Invalid value: "61 * * * *": end of range (61) above maximum (59): 61'
- set: {spec: {concurrencyPolicy: Wait, startingDeadlineSeconds: -1, successfulJobsHistoryLimit: -1}}
  says:
  - 'spec.startingDeadlineSeconds: Invalid value: -1: must be greater than or equal to 0'
  - 'spec.concurrencyPolicy: Unsupported value: "Wait": supported values: "Allow", "Forbid", "Replace"'
  - 'spec.successfulJobsHistoryLimit: Invalid value: -1: must be greater than or equal to 0'
- set: {spec: {jobTemplate: {spec: {selector: {matchLabels: {a: b}}, template: {spec: {restartPolicy: Always,
                containers: [{name: c, image: x}]}}}}}}
  says:
  - 'spec.jobTemplate.spec.template.spec.restartPolicy: Required value: valid values: "OnFailure",
    "Never"'
  - 'spec.jobTemplate.spec.selector: Invalid value: {"matchLabels":{"a":"b"}}: `selector` will be
    auto-generated'
- set: {spec: {timeZone: ''}}
  says:
  - 'spec.timeZone: Invalid value: "": timeZone must be nil or non-empty string'
v1/Service:
- set: {spec: {ports: [{port: 80}], clusterIPs: [10.96.5.5, 10.96.5.6]}}
  says:
  - 'spec.clusterIPs: Invalid value: ["10.96.5.5","10.96.5.6"]: must be empty when `clusterIP` is not
    specified'
  - 'spec.clusterIPs: Invalid value: ["10.96.5.5","10.96.5.6"]: may specify no more than one IP for each
    IP family'
- set: {spec: {ports: [{port: 80}], externalIPs: [010.1.2.3, '::ffff:1.2.3.4']}}
  says:
  - 'spec.externalIPs[0]: Invalid value: "010.1.2.3": must not have leading 0s'
  - 'spec.externalIPs[1]: Invalid value: "::ffff:1.2.3.4": must not be an IPv4-mapped IPv6 address'
- set: {spec: {ports: [{port: 80}], type: NodePort, clusterIP: None}}
  says:
  - 'spec.clusterIPs[0]: Invalid value: "None": may not be set to ''None'' for NodePort services'
- set: {spec: {ports: [{port: 80}], clusterIPs: [10.96.0.9]}}
  says:
  - 'spec.clusterIPs: Invalid value: ["10.96.0.9"]: must be empty when `clusterIP` is not specified'
- set: {spec: {ports: [{port: 80}], externalName: A b, type: ExternalName, ipFamilyPolicy: SingleStack}}
  says:
  - 'spec.ipFamilyPolicy: Forbidden: may not be set for ExternalName services'
  - 'spec.externalName: Invalid value: "A b": a lowercase RFC 1123 subdomain must consist of lower
    case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
- set: {spec: {ports: [{port: 80, name: A, targetPort: a_b}, {port: 81, name: A, protocol: ICMP}]}}
  says:
  - 'spec.ports[0].name: Invalid value: "A": a lowercase RFC 1123 label must consist of lower case
    alphanumeric characters or ''-'', and must start and end with an alphanumeric character'
  - 'spec.ports[0].targetPort: Invalid value: "a_b": must contain only alpha-numeric characters (a-z,
    0-9), and hyphens (-)'
  - 'spec.ports[1].name: Invalid value: "A": a lowercase RFC 1123 label must consist of lower case
    alphanumeric characters or ''-'', and must start and end with an alphanumeric character'
  - 'spec.ports[1].name: Duplicate value: "A"'
  - 'spec.ports[1].protocol: Unsupported value: "ICMP": supported values: "SCTP", "TCP", "UDP"'
- set: {spec: {ports: [{port: 80}], healthCheckNodePort: 31000, internalTrafficPolicy: Foo, trafficDistribution: Foo}}
  says:
  - 'spec.healthCheckNodePort: Invalid value: 31000: may only be set when `type` is ''LoadBalancer''
    and `externalTrafficPolicy` is ''Local'''
  - 'spec.internalTrafficPolicy: Unsupported value: "Foo": supported values: "Cluster", "Local"'
  - 'spec.trafficDistribution: Unsupported value: "Foo": supported values: "PreferClose", "PreferSameZone",
    "PreferSameNode"'
- set: {spec: {ports: [{port: 80}], loadBalancerClass: a, allocateLoadBalancerNodePorts: true}}
  says:
  - 'spec.allocateLoadBalancerNodePorts: Forbidden: may only be used when `type` is ''LoadBalancer'''
  - 'spec.loadBalancerClass: Forbidden: may only be used when `type` is ''LoadBalancer'''
- set: {spec: {ports: [{port: 80}], type: LoadBalancer, loadBalancerSourceRanges: [10.0.0.1], loadBalancerClass: a
          b}}
  says:
  - 'spec.LoadBalancerSourceRanges[0]: Invalid value: "10.0.0.1": must be a valid CIDR value, (e.g.
    10.9.8.0/24 or 2001:db8::/64)'
  - 'spec.loadBalancerClass: Invalid value: "a b": name part must consist of alphanumeric characters,
    ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character'
- set: {spec: {ports: [{port: 80}], externalIPs: [169.254.1.1, foo]}}
  says:
  - 'spec.externalIPs[0]: Invalid value: "169.254.1.1": may not be in the link-local range (169.254.0.0/16,
    fe80::/10)'
  - 'spec.externalIPs[1]: Invalid value: "foo": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)'
- set: {spec: {ports: [{port: 80}], selector: {a b: c}}}
  says:
  - 'spec.selector: Invalid value: "a b": name part must consist of alphanumeric characters, ''-'',
    ''_'' or ''.'', and must start and end with an alphanumeric character'
- set: {spec: {type: NodePort, ports: [{port: 80, name: a, nodePort: 30099}, {port: 81, name: b, nodePort: 30099}]}}
  says:
  - 'spec.ports[1].nodePort: Duplicate value: 30099'
networking.k8s.io/v1/Ingress:
- set: {spec: {rules: [{host: 10.0.0.1, http: {paths: []}}]}}
  says:
  - 'spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address'
  - 'spec.rules[0].http.paths: Required value'
- set: {spec: {defaultBackend: {service: {name: a, port: {name: b, number: 1}}}}}
  says:
  - 'spec.defaultBackend: Invalid value: "": cannot set both port name & port number'
- set: {spec: {defaultBackend: {}}}
  says:
  - 'spec.defaultBackend: Invalid value: "": resource or service backend is required'
- set: {spec: {defaultBackend: {resource: {kind: '', name: a/b}}}}
  says:
  - 'spec.defaultBackend.resource.kind: Required value'
  - 'spec.defaultBackend.resource.name: Invalid value: "a/b": may not contain ''/'''
- set: {spec: {rules: [{http: {paths: [{path: x, pathType: Foo, backend: {service: {name: a, port: {
                        number: 1}}}}]}}]}}
  says:
  - 'spec.rules[0].http.paths[0].pathType: Unsupported value: "Foo": supported values: "Exact", "ImplementationSpecific",
    "Prefix"'
- set: {spec: {rules: [{host: a.b}], tls: [{hosts: ['*'], secretName: A}], ingressClassName: A}}
  says:
  - 'spec.tls[0].hosts[0]: Invalid value: "*": a wildcard DNS-1123 subdomain must start with ''*.'',
    followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters,
    ''-'' or ''.'' and end with an alphanumeric character'
  - 'spec.tls[0].secretName: Invalid value: "A": a lowercase RFC 1123 subdomain must consist of lower
    case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
  - 'spec.ingressClassName: Invalid value: "A": a lowercase RFC 1123 subdomain must consist of lower
    case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
networking.k8s.io/v1/IngressClass:
- set: {spec: {controller: foo}}
  says:
  - 'spec.controller: Invalid value: "foo": must be a domain-prefixed path (such as "acme.io/foo")'
- set: {spec: {controller: a.io/b, parameters: {kind: K, name: nn, scope: Namespace}}}
  says:
  - 'spec.parameters.namespace: Required value: `parameters.scope` is set to ''Namespace'''
networking.k8s.io/v1/NetworkPolicy:
- set: {spec: {policyTypes: [In], podSelector: {matchExpressions: [{key: a, operator: In}]}}}
  says:
  - 'spec.podSelector.matchExpressions[0].values: Required value: must be specified when `operator`
    is ''In'' or ''NotIn'''
  - 'spec.policyTypes[0]: Unsupported value: "In": supported values: "Ingress", "Egress"'
- set: {spec: {egress: [{ports: [{port: http, endPort: 90}, {endPort: 5}, {port: 90, endPort: 80, protocol: X}]}]}}
  says:
  - 'spec.egress[0].ports[0].endPort: Invalid value: 90: may not be specified when `port` is non-numeric'
  - 'spec.egress[0].ports[1].endPort: Invalid value: 5: may not be specified when `port` is not specified'
  - 'spec.egress[0].ports[2].protocol: Unsupported value: "X": supported values: "TCP", "UDP", "SCTP"'
  - 'spec.egress[0].ports[2].endPort: Invalid value: 90: must be greater than or equal to `port`'
- set: {spec: {ingress: [{from: [{}, {ipBlock: {cidr: 10.0.0.0/8, except: [11.0.0.0/16, x]}}]}]}}
  says:
  - 'spec.ingress[0].from[0]: Required value: must specify a peer'
  - 'spec.ingress[0].from[1].ipBlock.except[0]: Invalid value: "11.0.0.0/16": must be a strict subset
    of `cidr`'
  - 'spec.ingress[0].from[1].ipBlock.except[1]: Invalid value: "x": must be a valid CIDR value, (e.g.
    10.9.8.0/24 or 2001:db8::/64)'
- set: {spec: {ingress: [{from: [{ipBlock: {cidr: 10.1.2.3/8}}, {ipBlock: {cidr: 010.0.0.0/8}}]}]}}
  says:
  - 'spec.ingress[0].from[0].ipBlock.cidr: Invalid value: "10.1.2.3/8": must not have bits set beyond
    the prefix length'
  - 'spec.ingress[0].from[1].ipBlock.cidr: Invalid value: "010.0.0.0/8": must not have leading 0s in
    IP or prefix length'
v1/ConfigMap:
- set: {data: {..a: b, a/b: c}}
  says:
  - 'data[..a]: Invalid value: "..a": must not start with ''..'''
  - 'data[a/b]: Invalid value: "a/b": a valid config key must consist of alphanumeric characters,
    ''-'', ''_'' or ''.'''
- set: {metadata: {labels: {a: '-'}}}
  says:
  - 'metadata.labels: Invalid value: "-": a valid label must be an empty string or consist of alphanumeric
    characters, ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character'
- set: {metadata: {name: a.b., annotations: {/x: z}}}
  says:
  - 'metadata.name: Invalid value: "a.b.": a lowercase RFC 1123 subdomain must consist of lower case
    alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
  - 'metadata.annotations: Invalid value: "/x": prefix part must be non-empty'
v1/Secret:
- set: {type: kubernetes.io/basic-auth}
  says:
  - 'data[username]: Required value'
  - 'data[password]: Required value'
- set: {type: kubernetes.io/ssh-auth, data: {ssh-privatekey: ''}}
  says:
  - 'data[ssh-privatekey]: Required value'
- set: {type: kubernetes.io/service-account-token}
  says:
  - 'metadata.annotations[kubernetes.io/service-account.name]: Required value'
- set: {type: kubernetes.io/dockercfg, data: {.dockercfg: e30K, a b: ''}}
  says:
  - 'data[a b]: Invalid value: "a b": a valid config key must consist of alphanumeric characters,
    ''-'', ''_'' or ''.'''
v1/PersistentVolumeClaim:
- set: {spec: {accessModes: [ReadWriteOncePod, ReadWriteOnce]}}
  says:
  - 'spec.accessModes: Forbidden: may not use ReadWriteOncePod with other access modes'
- set: {spec: {resources: {requests: {storage: -1Gi}}, volumeMode: Foo, storageClassName: A}}
  says:
  - 'spec.resources[storage]: Invalid value: "-1Gi": must be greater than zero'
  - 'spec.storageClassName: Invalid value: "A": a lowercase RFC 1123 subdomain must consist of lower
    case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
  - 'spec.volumeMode: Unsupported value: "Foo": supported values: "Block", "Filesystem"'
- set: {spec: {dataSource: {kind: Foo, name: ''}}}
  says:
  - 'spec.dataSource.name: Required value'
  - 'spec.dataSource: Invalid value: "Foo": must be ''PersistentVolumeClaim'' when referencing the
    default apiGroup'
v1/PersistentVolume:
- set: {spec: {local: {path: /a}, hostPath: null}}
  says:
  - 'spec.nodeAffinity: Required value: Local volume requires node affinity'
- set: {spec: {persistentVolumeReclaimPolicy: Recycle, hostPath: {path: /}}}
  says:
  - 'spec.persistentVolumeReclaimPolicy: Forbidden: may not be ''recycle'' for a hostPath mount of
    ''/'''
- set: {spec: {persistentVolumeReclaimPolicy: Foo, accessModes: [], capacity: {storage: 0}}}
  says:
  - 'spec.accessModes: Required value'
  - 'spec.capacity[storage]: Invalid value: "0": must be greater than zero'
  - 'spec.persistentVolumeReclaimPolicy: Unsupported value: "Foo": supported values: "Delete", "Recycle",
    "Retain"'
- set: {spec: {csi: {driver: a.b}, hostPath: null, volumeMode: X}}
  says:
  - 'spec.csi.volumeHandle: Required value'
  - 'spec.volumeMode: Unsupported value: "X": supported values: "Block", "Filesystem"'
- set: {spec: {nodeAffinity: {}}}
  says:
  - 'spec.nodeAffinity.required: Required value: must specify required node constraints'
storage.k8s.io/v1/StorageClass:
- set: {provisioner: a b}
  says:
  - 'provisioner: Invalid value: "a b": name part must consist of alphanumeric characters, ''-'',
    ''_'' or ''.'', and must start and end with an alphanumeric character'
- set: {reclaimPolicy: Recycle, volumeBindingMode: Later}
  says:
  - 'reclaimPolicy: Unsupported value: "Recycle": supported values: "Delete", "Retain"'
  - 'volumeBindingMode: Unsupported value: "Later": supported values: "Immediate", "WaitForFirstConsumer"'
- set: {allowedTopologies: [{matchLabelExpressions: [{key: a, values: []}, {key: a, values: [x, x]}]}]}
  says:
  - 'allowedTopologies[0].matchLabelExpressions[0].values: Required value'
  - 'allowedTopologies[0].matchLabelExpressions[1].values[1]: Duplicate value: "x"'
  - 'allowedTopologies[0].matchLabelExpressions[1].key: Duplicate value: "a"'
autoscaling/v2/HorizontalPodAutoscaler:
- set: {spec: {maxReplicas: -1}}
  says:
  - 'spec.maxReplicas: Invalid value: -1: must be greater than or equal to 1'
  - 'spec.maxReplicas: Invalid value: -1: must be greater than or equal to `minReplicas`'
- set: {spec: {scaleTargetRef: {kind: '', name: a/b}}}
  says:
  - 'spec.scaleTargetRef.kind: Required value'
  - 'spec.scaleTargetRef.name: Invalid value: "a/b": may not contain ''/'''
- set: {spec: {metrics: [{type: Foo}]}}
  says:
  - 'spec.metrics[0].type: Unsupported value: "Foo": supported values: "ContainerResource", "External",
    "Object", "Pods", "Resource"'
  - 'spec.metrics[0].type: Unsupported value: "Foo": supported values: "ContainerResource", "External",
    "Object", "Pods", "Resource"'
- set: {spec: {metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 0}}}]}}
  says:
  - 'spec.metrics[0].resource.target.averageUtilization: Invalid value: 0: must be greater than 0'
- set: {spec: {metrics: [{type: Pods, pods: {metric: {name: ''}, target: {type: AverageValue}}}]}}
  says:
  - 'spec.metrics[0].pods.metric.name: Required value: must specify a metric name'
  - 'spec.metrics[0].pods.target.averageValue: Required value: must specify a positive target averageValue'
- set: {spec: {metrics: [{type: External, external: {metric: {name: a}, target: {type: Value, value: 0}}}]}}
  says:
  - 'spec.metrics[0].external.target.value: Invalid value: "0": must be positive'
- set: {spec: {behavior: {scaleDown: {stabilizationWindowSeconds: 4000, selectPolicy: Foo, policies: [
              {type: X, value: 0, periodSeconds: 9999}]}}}}
  says:
  - 'spec.behavior.scaleDown.stabilizationWindowSeconds: Invalid value: 4000: must be less than or
    equal to 3600'
  - 'spec.behavior.scaleDown.selectPolicy: Unsupported value: "Foo": supported values: "Disabled",
    "Max", "Min"'
  - 'spec.behavior.scaleDown.policies[0].type: Unsupported value: "X": supported values: "Percent",
    "Pods"'
  - 'spec.behavior.scaleDown.policies[0].value: Invalid value: 0: must be greater than zero'
  - 'spec.behavior.scaleDown.policies[0].periodSeconds: Invalid value: 9999: must be less than or
    equal to 1800'
policy/v1/PodDisruptionBudget:
- set: {spec: {minAvailable: -1}}
  says:
  - 'spec.minAvailable: Invalid value: -1: must be greater than or equal to 0'
- set: {spec: {maxUnavailable: x, unhealthyPodEvictionPolicy: Foo}}
  says:
  - 'spec.maxUnavailable: Invalid value: "x": a valid percent string must be a numeric string followed
    by an ending ''%'''
  - 'spec.unhealthyPodEvictionPolicy: Unsupported value: "Foo": supported values: "AlwaysAllow", "IfHealthyBudget"'
rbac.authorization.k8s.io/v1/Role:
- set: {rules: [{verbs: [get]}]}
  says:
  - 'rules[0].apiGroups: Required value: resource rules must supply at least one api group'
  - 'rules[0].resources: Required value: resource rules must supply at least one resource'
- set: {rules: [{verbs: [get], nonResourceURLs: [/x]}]}
  says:
  - 'rules[0].nonResourceURLs: Invalid value: ["/x"]: namespaced rules cannot apply to non-resource
    URLs'
rbac.authorization.k8s.io/v1/ClusterRole:
- set: {rules: [{verbs: [get], nonResourceURLs: [/x], resources: [pods]}]}
  says:
  - 'rules[0].nonResourceURLs: Invalid value: ["/x"]: rules cannot apply to both regular resources
    and non-resource URLs'
rbac.authorization.k8s.io/v1/RoleBinding:
- set: {roleRef: {kind: Role, name: ''}}
  says:
  - 'roleRef.name: Required value'
- set: {subjects: [{kind: ServiceAccount, name: A b}, {kind: User, name: '', apiGroup: x}]}
  says:
  - 'subjects[0].name: Invalid value: "A b": a lowercase RFC 1123 subdomain must consist of lower
    case alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
  - 'subjects[1].name: Required value'
  - 'subjects[1].apiGroup: Unsupported value: "x": supported values: "rbac.authorization.k8s.io"'
rbac.authorization.k8s.io/v1/ClusterRoleBinding:
- set: {roleRef: {kind: Role, name: a}, subjects: [{kind: ServiceAccount, name: a}]}
  says:
  - 'roleRef.kind: Unsupported value: "Role": supported values: "ClusterRole"'
  - 'subjects[0].namespace: Required value'
v1/ServiceAccount:
- set: {metadata: {name: A_b}}
  says:
  - 'metadata.name: Invalid value: "A_b": a lowercase RFC 1123 subdomain must consist of lower case
    alphanumeric characters, ''-'' or ''.'', and must start and end with an alphanumeric character'
v1/Namespace:
- set: {metadata: {name: a.b}}
  says:
  - 'metadata.name: Invalid value: "a.b": must not contain dots'
- set: {spec: {finalizers: [foo]}}
  says:
  - 'spec.finalizers: Invalid value: "foo": name is neither a standard finalizer name nor is it fully
    qualified'
v1/Node:
- set: {spec: {taints: [{key: a b, effect: Foo}, {key: a, effect: NoSchedule}, {key: a, effect: NoSchedule,
            value: x}]}}
  says:
  - 'metadata.taints[0].key: Invalid value: "a b": name part must consist of alphanumeric characters,
    ''-'', ''_'' or ''.'', and must start and end with an alphanumeric character'
  - 'metadata.taints[0].effect: Unsupported value: "Foo": supported values: "NoSchedule", "PreferNoSchedule",
    "NoExecute"'
  - 'metadata.taints[2]: Duplicate value: {"Key":"a","Value":"x","Effect":"NoSchedule","TimeAdded":null}:
    taints must be unique by key and effect pair'
- set: {spec: {podCIDRs: [10.0.0.0/33, 10.0.0.0/24]}}
  says:
  - 'spec.podCIDRs[0]: Invalid value: "10.0.0.0/33": must be a valid CIDR value, (e.g. 10.9.8.0/24
    or 2001:db8::/64)'
  - 'spec.podCIDRs: Invalid value: ["10.0.0.0/33","10.0.0.0/24"]: may specify no more than one CIDR
    for each IP family'
- set: {status: {capacity: {cpu: -1}}}
  says:
  - 'status.capacity.cpu: Invalid value: "-1": must be greater than or equal to 0'
  - 'status.allocatable.cpu: Invalid value: "-1": must be greater than or equal to 0'
v1/ResourceQuota:
- set: {spec: {hard: {pods: 1500m, foo: 1}}}
  says:
  - 'spec.hard[foo]: Invalid value: "foo": must be a standard resource type or fully qualified'
  - 'spec.hard[foo]: Invalid value: "foo": must be a standard resource for quota'
  - 'spec.hard[pods]: Invalid value: "1500m": must be an integer'
- set: {spec: {hard: {services: 1}, scopes: [BestEffort, NotBestEffort]}}
  says:
  - 'spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: unsupported scope applied to resource'
  - 'spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: unsupported scope applied to resource'
  - 'spec.scopes: Invalid value: ["BestEffort","NotBestEffort"]: conflicting scopes'
v1/LimitRange:
- set: {spec: {limits: [{type: Foo}, {type: Pod, default: {cpu: 1}}]}}
  says:
  - 'spec.limits[0].type: Invalid value: "Foo": must be a standard limit type or fully qualified'
  - 'spec.limits[1].default: Forbidden: may not be specified when `type` is ''Pod'''
- set: {spec: {limits: [{type: Container, max: {cpu: 1}, default: {cpu: 2}}, {type: Container}]}}
  says:
  - 'spec.limits[0].defaultRequest[cpu]: Invalid value: "2": default request value 2 is greater than
    max value 1'
  - 'spec.limits[0].default[cpu]: Invalid value: "1": default value 2 is greater than max value 1'
  - 'spec.limits[1].type: Duplicate value: "Container"'
- set: {spec: {limits: [{type: Container, min: {cpu: 1}, max: {cpu: 2}, maxLimitRequestRatio: {cpu: 500m}}]}}
  says:
  - 'spec.limits[0].maxLimitRequestRatio[cpu]: Invalid value: "500m": ratio 500m is less than 1'
scheduling.k8s.io/v1/PriorityClass:
- set: {value: 2000000000}
  says:
  - 'value: Forbidden: maximum allowed value of a user defined priority is 1000000000'
- set: {preemptionPolicy: Foo}
  says:
  - 'preemptionPolicy: Unsupported value: "Foo": supported values: "PreemptLowerPriority", "Never"'
coordination.k8s.io/v1/Lease:
- set: {spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}
  says:
  - 'spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0'
  - 'spec.leaseTransitions: Invalid value: -1: must be greater than or equal to 0'
certificates.k8s.io/v1/CertificateSigningRequest:
- set: {spec: {request: aGVsbG8=, usages: [], signerName: example, expirationSeconds: 5}}
  says:
  - 'spec.request: Invalid value: "aGVsbG8=": PEM block type must be CERTIFICATE REQUEST'
  - 'spec.usages: Required value'
  - 'spec.signerName: Invalid value: "example": must be a fully qualified domain and path of the form'
  - 'spec.expirationSeconds: Invalid value: 5: may not specify a duration less than 600 seconds (10
    minutes)'
- set: {spec: {usages: [client, any, any], signerName: A/b_}}
  says:
  - 'spec.usages[0]: Unsupported value: "client": supported values: "any", "cert sign"'
  - 'spec.usages[2]: Duplicate value: "any"'
  - 'spec.signerName: Invalid value: "A": validating label "A": a lowercase RFC 1123 label must'
  - 'spec.signerName: Invalid value: "A": should be a domain with at least two segments separated by
    dots'
  - 'spec.signerName: Invalid value: "b_": validating label "b_": a lowercase RFC 1123 subdomain must'
- set: {spec: {signerName: kubernetes.io/legacy-unknown}}
  says:
  - 'spec.signerName: Invalid value: "kubernetes.io/legacy-unknown": the legacy signerName is not
    allowed'

resource.k8s.io/v1/DeviceClass:
- set: {spec: {selectors: [{cel: {expression: device.driver}}]}}
  says:
  - 'spec.selectors[0].cel.expression: Invalid value: "device.driver": must evaluate to bool or the
    unknown type, not string'

resource.k8s.io/v1/ResourceClaim:
- set: {spec: {devices: {requests: [{name: g, firstAvailable: [{name: big, deviceClassName: gpu, selectors: [
                    {cel: {expression: 'device.capacity[''a.io''].memory > quantity(''1Ti'')'}}]}]}]}}}
  says:
  - 'spec.devices.requests[0].firstAvailable[0].selectors[0].cel.expression: Invalid value: "device.capacity[''a.io''].memory
    > quantity(''1Ti'')": compilation failed: ERROR: <input>:1:32: found no matching overload for ''_>_'''
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, adminAccess: true}}]}}}
  says:
  - 'spec.devices.requests[0].adminAccess: Forbidden: admin access to devices requires the `resource.kubernetes.io/admin-access:
    true` label on the containing namespace'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, selectors: [{cel: {expression: device.foo
                        == 1}}]}}]}}}
  says:
  - "spec.devices.requests[0].exactly.selectors[0].cel.expression: Invalid value: \"device.foo == 1\"\
    : compilation failed: ERROR: <input>:1:7: undefined field 'foo'\n |"
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, selectors: [{cel: {expression: device.driver}}]}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.selectors[0].cel.expression: Invalid value: "device.driver": must
    evaluate to bool or the unknown type, not string'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, selectors: [{cel: {expression: device.driver
                        ==}}]}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.selectors[0].cel.expression: Invalid value: "device.driver ==":
    compilation failed: ERROR: <input>:1:17: Syntax error: mismatch'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}, {name: gpu, exactly: {
                deviceClassName: gpu}}]}}}
  says:
  - 'spec.devices.requests[1].name: Duplicate value: "gpu"'
- set: {spec: {devices: {requests: [{name: x}]}}}
  says:
  - 'spec.devices.requests[0]: Required value: exactly one of `exactly` or `firstAvailable` is required'
- set: {spec: {devices: {requests: [{name: X_, exactly: {deviceClassName: ''}}]}}}
  says:
  - 'spec.devices.requests[0].name: Invalid value: "X_": a lowercase RFC 1123 label must consist of
    lower case alphanumeric characters or ''-'', and must start and end'
  - 'spec.devices.requests[0].exactly.deviceClassName: Required value'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, allocationMode: All,
                count: 2}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.count: Invalid value: 2: must not be specified when allocationMode
    is ''All'''
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, allocationMode: Some}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.allocationMode: Unsupported value: "Some": supported values: "All",
    "ExactCount"'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, count: -1}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.count: Invalid value: -1: must be greater than zero'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}], constraints: [{requests: [
                nope], matchAttribute: model}]}}}
  says:
  - 'spec.devices.constraints[0].requests[0]: Invalid value: "nope": must be the name of a request in
    the claim or the name of a request and a subrequest separated by ''/'''
  - 'spec.devices.constraints[0].matchAttribute: Invalid value: "model": must include a domain'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}], config: [{requests: [
                nope], opaque: {driver: x, parameters: {}}}]}}}
  says:
  - 'spec.devices.config[0].requests[0]: Invalid value: "nope": must be the name of a request in the
    claim or the name of a request and a subrequest separated by ''/'''
- set: {spec: {devices: {requests: [{name: g, exactly: {deviceClassName: a}, firstAvailable: [{name: b,
                  deviceClassName: a}]}]}}}
  says:
  - 'spec.devices.requests[0]: Invalid value: null: exactly one of `exactly` or `firstAvailable` is
    required, but multiple fields are set'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}], constraints: [{}]}}}
  says:
  - 'spec.devices.constraints[0]: Required value: exactly one of "matchAttribute" or "distinctAttribute"
    is required, but multiple fields are set'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, selectors: [{}]}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.selectors[0].cel: Required value'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu}}], config: [{}]}}}
  says:
  - 'spec.devices.config[0].opaque: Required value'
- set: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu, tolerations: [{key: a,
                    operator: Exists, value: x}]}}]}}}
  says:
  - 'spec.devices.requests[0].exactly.tolerations[0].value: Invalid value: "x": must be empty for operator
    `Exists`'

resource.k8s.io/v1/ResourceSlice:
- set: {spec: {driver: gpu.example.com, nodeName: node-3, pool: {name: node-3, generation: 1, resourceSliceCount: 1},
        devices: [{name: gpu-0, attributes: {index: {int: 0}, model: {string: B}, driverVersion: {
                version: 1.0.0}}, capacity: {memory: {value: 80Gi}}}, {name: gpu-1, attributes: {
              index: {int: 1}, model: {string: A}, driverVersion: {version: 1.0.0}}, capacity: {memory: {
                value: 80Gi}}}], allNodes: true}}
  says:
  - 'spec: Invalid value: "{`nodeName`, `allNodes`}": exactly one of `nodeName`, `nodeSelector`, `allNodes`,
    `perDeviceNodeSelection` is required, but multiple fields are set'
- set: {spec: {driver: '', pool: {name: '', generation: 0, resourceSliceCount: 0}, devices: [{name: A},
          {name: A, attributes: {x y: {string: s, int: 1}, v: {version: '1'}, none: {}}}]}}
  says:
  - 'spec.driver: Required value'
  - 'spec.driver: Invalid value: "": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric
    characters, ''-'' or ''.'', and must start and end with an al'
  - 'spec.pool.name: Required value'
  - 'spec.pool.resourceSliceCount: Invalid value: 0: must be greater than zero'
  - 'spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection`
    is required'
  - 'spec.devices[0].name: Invalid value: "A": a lowercase RFC 1123 label must consist of lower case
    alphanumeric characters or ''-'', and must start and end with an a'
  - 'spec.devices[1].name: Invalid value: "A": a lowercase RFC 1123 label must consist of lower case
    alphanumeric characters or ''-'', and must start and end with an a'
  - 'spec.devices[1].attributes[x y]: Invalid value: "x y": a valid C identifier must start with alphabetic
    character or ''_'', followed by a string of alphanumeric ch'
  - 'spec.devices[1].attributes[x y]: Invalid value: {"IntValue":1,"BoolValue":null,"StringValue":"s","VersionValue":null}:
    exactly one value must be specified'
  - 'spec.devices[1].attributes[v].version: Invalid value: "1": must be a string compatible with semver.org
    spec 2.0.0'
  - 'spec.devices[1].attributes[none]: Required value: exactly one value must be specified'
  - 'spec.devices[1].name: Duplicate value: "A"'
- set: {spec: {driver: gpu.example.com, pool: {name: node-3, generation: 1, resourceSliceCount: 1}, devices: [
          {name: gpu-0, attributes: {index: {int: 0}, model: {string: B}, driverVersion: {version: 1.0.0}},
            capacity: {memory: {value: 80Gi}}}, {name: gpu-1, attributes: {index: {int: 1}, model: {
                string: A}, driverVersion: {version: 1.0.0}}, capacity: {memory: {value: 80Gi}}}]}}
  says:
  - 'spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection`
    is required'
