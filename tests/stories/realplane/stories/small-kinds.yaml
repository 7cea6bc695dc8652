about: Leases, events, runtime classes, pod templates, drivers and other small kinds
alone: true
steps:
- create:
  - {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: l}, spec: {holderIdentity: me, leaseDurationSeconds: 15, acquireTime: "2026-01-01T00:00:00.000000Z"}}
  - {apiVersion: v1, kind: Event, metadata: {name: e}, involvedObject: {kind: Pod, name: x, namespace: $NS}, reason: R, message: m, type: Normal, count: 1}
  - {apiVersion: v1, kind: Event, metadata: {name: f}, involvedObject: {kind: Pod, name: x, namespace: other}}
  - {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: g}, regarding: {kind: Pod, name: x, namespace: $NS}, reason: R, note: n, type: Odd}
  - {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: h}, eventTime: "2026-01-01T00:00:00.000000Z", reportingController: a.b/c, reportingInstance: i, action: Do, regarding: {kind: Pod, name: x, namespace: $NS}, reason: R, note: n, type: Normal}
  - {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: fast.$NS}, handler: runc, overhead: {podFixed: {cpu: 50m}}, scheduling: {nodeSelector: {no: "where"}, tolerations: [{key: a, operator: Exists}]}}
  - {apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: bad.$NS}, handler: "Bad!"}
  - {apiVersion: v1, kind: PodTemplate, metadata: {name: t}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: nginx}]}}}
  - {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: r}, data: {a: b}, revision: 3}
  - {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: s}, revision: -1}
  - {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: d.$NS}, spec: {attachRequired: false, tokenRequests: [{audience: ""}, {audience: a, expirationSeconds: 1}]}}
  - {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: e.$NS}, spec: {volumeLifecycleModes: [Ephemeral], podInfoOnMount: true}}
  - {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: a.$NS}, spec: {attacher: x.y, nodeName: node-1, source: {persistentVolumeName: pv}}}
  - {apiVersion: storage.k8s.io/v1, kind: VolumeAttachment, metadata: {name: b.$NS}, spec: {attacher: "", nodeName: "", source: {}}}
  - {apiVersion: v1, kind: Node, metadata: {name: bad.$NS}, spec: {podCIDR: x, taints: [{key: a}, {key: "b c", effect: Now}]}}
  - {apiVersion: v1, kind: Binding, metadata: {name: x}, target: {kind: Node, name: node-1}}
- see: leases events podtemplates controllerrevisions
- get: runtimeclasses/fast.$NS
- get: csidrivers/e.$NS
- get: volumeattachments/a.$NS
- create: {apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {runtimeClassName: fast.$NS, containers: [{name: c, image: nginx}]}}
- create: {apiVersion: v1, kind: Pod, metadata: {name: q}, spec: {runtimeClassName: nobody, containers: [{name: c, image: nginx}]}}
- see: pods
- patch: controllerrevisions/r
  to: {data: {a: c}}
- patch: leases/l
  to: {spec: {leaseTransitions: 2}}
- patch: runtimeclasses/fast.$NS
  to: {handler: other}
- patch: volumeattachments/a.$NS
  to: {spec: {nodeName: node-2}}
- kubectl: get leases,events,podtemplates,controllerrevisions
- kubectl: get runtimeclass,csidriver,volumeattachment
- delete: nodes/bad.$NS
