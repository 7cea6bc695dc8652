# The Gateway API's CRDs, and the control plane of NGINX Gateway Fabric.
# Omit the CRDs if the cluster already has the Gateway API installed.
#
# The schemas have the fields, defaults, limits and error messages of the standard channel of
# Gateway API 1.7, without descriptions. They form one List, so that they can share YAML anchors.
apiVersion: v1
kind: List
items:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata:
    name: gatewayclasses.gateway.networking.k8s.io
    annotations: &approval {api-approved.kubernetes.io: "https://github.com/kubernetes-sigs/gateway-api"}
  spec:
    group: gateway.networking.k8s.io
    scope: Cluster
    names: {kind: GatewayClass, plural: gatewayclasses, singular: gatewayclass, shortNames: [gc], categories: [gateway-api]}
    versions:
    - &GatewayClass
      name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
      - {name: Controller, type: string, jsonPath: .spec.controllerName}
      - {name: Accepted, type: string, jsonPath: '.status.conditions[?(@.type=="Accepted")].status'}
      - &age {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      - {name: Description, type: string, jsonPath: .spec.description, priority: 1}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            <<: &head {apiVersion: &string {type: string}, kind: *string, metadata: {type: object}}
            spec:
              type: object
              required: [controllerName]
              properties:
                controllerName:
                  <<: &controller
                    <<: &name {type: string, minLength: 1, maxLength: 253}
                    pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[A-Za-z0-9\/\-._~%!$&''()*+,;=:]+$'
                  x-kubernetes-validations:
                  - {rule: self == oldSelf, message: field is immutable}
                description: {type: string, maxLength: 64}
                parametersRef: &reference
                  type: object
                  required: [group, kind, name]
                  properties: &referenceFields
                    <<: &localFields
                      group: &group {type: string, maxLength: 253, pattern: '^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}
                      kind: &kind {type: string, minLength: 1, maxLength: 63, pattern: '^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$'}
                      name: *name
                    namespace: &namespace {type: string, minLength: 1, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'}
            status:
              type: object
              default:
                conditions: &unclaimed
                - &pending {type: Accepted, status: Unknown, reason: Pending, message: Waiting for controller, lastTransitionTime: "1970-01-01T00:00:00Z"}
              properties:
                conditions:
                  <<: &conditions
                    type: array
                    maxItems: 8
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys: [type]
                    items:
                      type: object
                      required: [lastTransitionTime, message, reason, status, type]
                      properties:
                        lastTransitionTime: {type: string, format: date-time}
                        message: {type: string, maxLength: 32768}
                        observedGeneration: {type: integer, format: int64, minimum: 0}
                        reason: {type: string, minLength: 1, maxLength: 1024, pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$'}
                        status: {type: string, enum: ["True", "False", Unknown]}
                        type: {type: string, maxLength: 316, pattern: '^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$'}
                  default: *unclaimed
                supportedFeatures:
                  <<: &byName {type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name]}
                  maxItems: 64
                  items: {type: object, required: [name], properties: {name: *string}}
    - {<<: *GatewayClass, name: v1beta1, storage: false}

- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: gateways.gateway.networking.k8s.io, annotations: *approval}
  spec:
    group: gateway.networking.k8s.io
    scope: Namespaced
    names: {kind: Gateway, plural: gateways, singular: gateway, shortNames: [gtw], categories: [gateway-api]}
    versions:
    - &Gateway
      name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
      - {name: Class, type: string, jsonPath: .spec.gatewayClassName}
      - {name: Address, type: string, jsonPath: '.status.addresses[*].value'}
      - {name: Programmed, type: string, jsonPath: '.status.conditions[?(@.type=="Programmed")].status'}
      - *age
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            <<: *head
            spec:
              type: object
              required: [gatewayClassName, listeners]
              properties:
                gatewayClassName: *name
                listeners:
                  <<: *byName
                  minItems: 1
                  maxItems: 64
                  x-kubernetes-validations:
                  - rule: "!self.exists(l, has(l.tls) && l.protocol in ['HTTP', 'TCP', 'UDP'])"
                    message: tls must not be specified for protocols ['HTTP', 'TCP', 'UDP']
                  - rule: "!self.exists(l, has(l.tls) && l.protocol == 'HTTPS' && l.tls.mode != 'Terminate')"
                    message: tls mode must be Terminate for protocol HTTPS
                  - rule: self.all(l, has(l.tls) || l.protocol != 'TLS')
                    message: tls mode must be set for protocol TLS
                  - rule: "!self.exists(l, has(l.hostname) && l.protocol in ['TCP', 'UDP'])"
                    message: hostname must not be specified for protocols ['TCP', 'UDP']
                  - rule: self.all(a, self.exists_one(b, a.name == b.name))
                    message: Listener name must be unique within the Gateway
                  - rule: self.all(a, self.exists_one(b, a.port == b.port && a.protocol == b.protocol && a.?hostname.orValue('') == b.?hostname.orValue('')))
                    message: Combination of port, protocol and hostname must be unique for each listener
                  items:
                    type: object
                    required: [name, port, protocol]
                    properties:
                      name: &subdomain {<<: *name, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}
                      hostname: &hostname {<<: *name, pattern: '^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$'}
                      port: &port {type: integer, format: int32, minimum: 1, maximum: 65535}
                      protocol: {<<: *name, maxLength: 255, pattern: '^[a-zA-Z0-9]([-a-zA-Z0-9]*[a-zA-Z0-9])?$|[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[A-Za-z0-9]+$'}
                      tls:
                        type: object
                        x-kubernetes-validations:
                        - rule: self.mode != 'Terminate' || size(self.certificateRefs) > 0 || size(self.options) > 0
                          message: certificateRefs or options must be specified when mode is Terminate
                        properties:
                          mode: {type: string, enum: [Terminate, Passthrough], default: Terminate}
                          options: &annotations {type: object, maxProperties: 16, additionalProperties: {type: string, maxLength: 4096}}
                          certificateRefs:
                            type: array
                            maxItems: 64
                            items: &secret
                              type: object
                              required: [name]
                              properties: {<<: *referenceFields, group: &coreGroup {<<: *group, default: ""}, kind: {<<: *kind, default: Secret}}
                      allowedRoutes:
                        type: object
                        default: {namespaces: {from: Same}}
                        properties:
                          kinds: &routeKinds
                            type: array
                            maxItems: 8
                            items:
                              type: object
                              required: [kind]
                              properties: {group: &ownGroup {<<: *group, default: gateway.networking.k8s.io}, kind: *kind}
                          namespaces:
                            type: object
                            default: {from: Same}
                            properties:
                              from: {type: string, enum: [All, Selector, Same], default: Same}
                              selector: &selector
                                type: object
                                x-kubernetes-map-type: atomic
                                properties:
                                  matchLabels: {type: object, additionalProperties: *string}
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties: {key: *string, operator: *string, values: {type: array, items: *string}}
                allowedListeners:
                  type: object
                  properties:
                    namespaces:
                      type: object
                      default: {from: None}
                      properties:
                        from: {type: string, enum: [All, Selector, Same, None], default: None}
                        selector: *selector
                addresses:
                  type: array
                  maxItems: 16
                  x-kubernetes-validations:
                  - rule: self.all(a, a.type != 'IPAddress' || !has(a.value) || self.exists_one(b, a == b))
                    message: IPAddress values must be unique
                  - rule: self.all(a, a.type != 'Hostname' || !has(a.value) || self.exists_one(b, a == b))
                    message: Hostname values must be unique
                  items:
                    type: object
                    oneOf: &addressFormats
                    - properties: {type: {enum: [IPAddress]}, value: {anyOf: [{format: ipv4}, {format: ipv6}]}}
                    - properties: {type: {not: {enum: [IPAddress]}}}
                    x-kubernetes-validations:
                    - rule: self.type != 'Hostname' || !has(self.value) || self.value.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: Hostname value must be empty or contain only valid characters (matching ^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$)
                    properties:
                      type: &addressType
                        <<: *name
                        default: IPAddress
                        pattern: '^Hostname|IPAddress|NamedAddress|[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[A-Za-z0-9\/\-._~%!$&''()*+,;=:]+$'
                      value: {type: string, maxLength: 253}
                infrastructure:
                  type: object
                  properties:
                    annotations:
                      <<: *annotations
                      x-kubernetes-validations:
                      - rule: &validKeys self.all(k, k.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?([A-Za-z0-9][-A-Za-z0-9_.]{0,61})?[A-Za-z0-9]$'))
                        message: Annotation keys must be in the form of an optional DNS subdomain prefix followed by a required name segment of up to 63 characters.
                      - rule: &shortPrefixes self.all(k, size(k.split('/')[0]) < 253)
                        message: If specified, the annotation key's prefix must be a DNS subdomain not longer than 253 characters in total.
                    labels:
                      type: object
                      maxProperties: 8
                      additionalProperties: {type: string, maxLength: 63, pattern: '^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$'}
                      x-kubernetes-validations:
                      - rule: *validKeys
                        message: Label keys must be in the form of an optional DNS subdomain prefix followed by a required name segment of up to 63 characters.
                      - rule: *shortPrefixes
                        message: If specified, the label key's prefix must be a DNS subdomain not longer than 253 characters in total.
                    parametersRef: &localReference {<<: *reference, properties: *localFields}
                tls:
                  type: object
                  properties:
                    backend: {type: object, properties: {clientCertificateRef: *secret}}
                    frontend:
                      type: object
                      required: [default]
                      properties:
                        default: &clientValidation
                          type: object
                          properties:
                            validation:
                              type: object
                              required: [caCertificateRefs]
                              properties:
                                caCertificateRefs: {type: array, minItems: 1, maxItems: 16, items: *reference}
                                mode: {type: string, enum: [AllowValidOnly, AllowInsecureFallback], default: AllowValidOnly}
                        perPort:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys: [port]
                          x-kubernetes-validations:
                          - rule: self.all(a, self.exists_one(b, a.port == b.port))
                            message: Port for TLS configuration must be unique within the Gateway
                          items: {type: object, required: [port, tls], properties: {port: *port, tls: *clientValidation}}
            status:
              type: object
              default:
                conditions: &unprogrammed [*pending, {<<: *pending, type: Programmed}]
              properties:
                conditions: {<<: *conditions, default: *unprogrammed}
                attachedListenerSets: &count {type: integer, format: int32}
                addresses:
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required: [value]
                    oneOf: *addressFormats
                    x-kubernetes-validations:
                    - rule: self.type != 'Hostname' || self.value.matches(r'^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: Hostname value must only contain valid characters (matching ^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$)
                    properties: {type: *addressType, value: *name}
                listeners:
                  <<: *byName
                  maxItems: 64
                  items:
                    type: object
                    required: [attachedRoutes, conditions, name]
                    properties: {name: *subdomain, attachedRoutes: *count, supportedKinds: *routeKinds, conditions: *conditions}
    - {<<: *Gateway, name: v1beta1, storage: false}

- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: httproutes.gateway.networking.k8s.io, annotations: *approval}
  spec:
    group: gateway.networking.k8s.io
    scope: Namespaced
    names: {kind: HTTPRoute, plural: httproutes, singular: httproute, categories: [gateway-api]}
    versions:
    - &HTTPRoute
      name: v1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
      - {name: Hostnames, type: string, jsonPath: .spec.hostnames}
      - *age
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            <<: *head
            spec:
              type: object
              properties:
                hostnames: {type: array, maxItems: 16, items: *hostname}
                parentRefs:
                  type: array
                  maxItems: 32
                  x-kubernetes-validations:
                  - rule: self.all(a, self.all(b, has(a.sectionName) == has(b.sectionName) || !(a.name == b.name && a.kind == b.kind && a.group == b.group && a.?__namespace__.orValue('') == b.?__namespace__.orValue(''))))
                    message: sectionName must be specified when parentRefs includes 2 or more references to the same parent
                  - rule: self.all(a, self.exists_one(b, a.?sectionName.orValue('') == b.?sectionName.orValue('') && a.name == b.name && a.kind == b.kind && a.group == b.group && a.?__namespace__.orValue('') == b.?__namespace__.orValue('')))
                    message: sectionName must be unique when parentRefs includes 2 or more references to the same parent
                  items: &parent
                    type: object
                    required: [name]
                    properties: {<<: *referenceFields, group: *ownGroup, kind: {<<: *kind, default: Gateway}, sectionName: *subdomain, port: *port}
                rules:
                  type: array
                  minItems: 1
                  maxItems: 16
                  default: [{matches: &everyPath [{path: &root {type: PathPrefix, value: /}}]}]
                  x-kubernetes-validations:
                  - rule: self.all(a, !has(a.name) || self.exists_one(b, has(b.name) && a.name == b.name))
                    message: Rule name must be unique within the route
                  - rule: self.map(r, size(r.matches)).sum() <= 128
                    message: While 16 rules and 64 matches per rule are allowed, the total number of matches across all rules in a route must be less than 128
                  items:
                    type: object
                    x-kubernetes-validations:
                    - rule: "!has(self.backendRefs) || size(self.backendRefs) == 0 || !has(self.filters) || !self.filters.exists(f, has(f.requestRedirect))"
                      message: RequestRedirect filter must not be used together with backendRefs
                    - rule: size(self.matches) == 1 && self.matches[0].path.type == 'PathPrefix' || !(has(self.filters) && self.filters.exists(f, f.?requestRedirect.?path.?replacePrefixMatch.hasValue()))
                      message: When using RequestRedirect filter with path.replacePrefixMatch, exactly one PathPrefix match must be specified
                    - rule: size(self.matches) == 1 && self.matches[0].path.type == 'PathPrefix' || !(has(self.filters) && self.filters.exists(f, f.?urlRewrite.?path.?replacePrefixMatch.hasValue()))
                      message: When using URLRewrite filter with path.replacePrefixMatch, exactly one PathPrefix match must be specified
                    - rule: size(self.matches) == 1 && self.matches[0].path.type == 'PathPrefix' || !has(self.backendRefs) || !self.backendRefs.exists(b, has(b.filters) && b.filters.exists(f, f.?requestRedirect.?path.?replacePrefixMatch.hasValue()))
                      message: Within backendRefs, when using RequestRedirect filter with path.replacePrefixMatch, exactly one PathPrefix match must be specified
                    - rule: size(self.matches) == 1 && self.matches[0].path.type == 'PathPrefix' || !has(self.backendRefs) || !self.backendRefs.exists(b, has(b.filters) && b.filters.exists(f, f.?urlRewrite.?path.?replacePrefixMatch.hasValue()))
                      message: Within backendRefs, When using URLRewrite filter with path.replacePrefixMatch, exactly one PathPrefix match must be specified
                    properties:
                      name: *subdomain
                      matches:
                        type: array
                        maxItems: 64
                        default: *everyPath
                        items:
                          type: object
                          properties:
                            method: {type: string, enum: [GET, HEAD, POST, PUT, DELETE, CONNECT, OPTIONS, TRACE, PATCH]}
                            path:
                              type: object
                              default: *root
                              properties:
                                type: {type: string, enum: [Exact, PathPrefix, RegularExpression], default: PathPrefix}
                                value: {type: string, maxLength: 1024, default: /}
                              x-kubernetes-validations:
                              - rule: self.type == 'RegularExpression' || self.value.startsWith('/')
                                message: value must be an absolute path and start with '/' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('//')
                                message: must not contain '//' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('/./')
                                message: must not contain '/./' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('/../')
                                message: must not contain '/../' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('%2f')
                                message: must not contain '%2f' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('%2F')
                                message: must not contain '%2F' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.contains('#')
                                message: must not contain '#' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.endsWith('/..')
                                message: must not end with '/..' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || !self.value.endsWith('/.')
                                message: must not end with '/.' when type one of ['Exact', 'PathPrefix']
                              - rule: self.type == 'RegularExpression' || self.value.matches(r"^(?:[-A-Za-z0-9/._~!$&'()*+,;=:@]|[%][0-9a-fA-F]{2})+$")
                                message: must only contain valid characters (matching ^(?:[-A-Za-z0-9/._~!$&'()*+,;=:@]|[%][0-9a-fA-F]{2})+$) for types ['Exact', 'PathPrefix']
                            headers:
                              <<: &pairs {<<: *byName, maxItems: 16}
                              items:
                                <<: &pair {type: object, required: [name, value]}
                                properties:
                                  <<: &headerFields
                                    name: &token {type: string, minLength: 1, maxLength: 256, pattern: '^[A-Za-z0-9!#$%&''*+\-.^_\x60|~]+$'}
                                    value: {type: string, minLength: 1, maxLength: 4096}
                                  type: &comparison {type: string, enum: [Exact, RegularExpression], default: Exact}
                            queryParams:
                              <<: *pairs
                              items: {<<: *pair, properties: {name: *token, type: *comparison, value: {type: string, minLength: 1, maxLength: 1024}}}
                      filters: &filters
                        type: array
                        maxItems: 16
                        x-kubernetes-validations:
                        - rule: self.all(f, f.type != 'RequestRedirect') || self.all(f, f.type != 'URLRewrite')
                          message: May specify either httpRouteFilterRequestRedirect or httpRouteFilterRequestRewrite, but not both
                        - rule: size(self.filter(f, f.type == 'CORS')) < 2
                          message: CORS filter cannot be repeated
                        - rule: size(self.filter(f, f.type == 'RequestHeaderModifier')) < 2
                          message: RequestHeaderModifier filter cannot be repeated
                        - rule: size(self.filter(f, f.type == 'ResponseHeaderModifier')) < 2
                          message: ResponseHeaderModifier filter cannot be repeated
                        - rule: size(self.filter(f, f.type == 'RequestRedirect')) < 2
                          message: RequestRedirect filter cannot be repeated
                        - rule: size(self.filter(f, f.type == 'URLRewrite')) < 2
                          message: URLRewrite filter cannot be repeated
                        items:
                          type: object
                          required: [type]
                          x-kubernetes-validations:
                          - rule: self.type == 'CORS' || !has(self.cors)
                            message: filter.cors must be nil if the filter.type is not CORS
                          - rule: self.type != 'CORS' || has(self.cors)
                            message: filter.cors must be specified for CORS filter.type
                          - rule: self.type == 'RequestHeaderModifier' || !has(self.requestHeaderModifier)
                            message: filter.requestHeaderModifier must be nil if the filter.type is not RequestHeaderModifier
                          - rule: self.type != 'RequestHeaderModifier' || has(self.requestHeaderModifier)
                            message: filter.requestHeaderModifier must be specified for RequestHeaderModifier filter.type
                          - rule: self.type == 'ResponseHeaderModifier' || !has(self.responseHeaderModifier)
                            message: filter.responseHeaderModifier must be nil if the filter.type is not ResponseHeaderModifier
                          - rule: self.type != 'ResponseHeaderModifier' || has(self.responseHeaderModifier)
                            message: filter.responseHeaderModifier must be specified for ResponseHeaderModifier filter.type
                          - rule: self.type == 'RequestMirror' || !has(self.requestMirror)
                            message: filter.requestMirror must be nil if the filter.type is not RequestMirror
                          - rule: self.type != 'RequestMirror' || has(self.requestMirror)
                            message: filter.requestMirror must be specified for RequestMirror filter.type
                          - rule: self.type == 'RequestRedirect' || !has(self.requestRedirect)
                            message: filter.requestRedirect must be nil if the filter.type is not RequestRedirect
                          - rule: self.type != 'RequestRedirect' || has(self.requestRedirect)
                            message: filter.requestRedirect must be specified for RequestRedirect filter.type
                          - rule: self.type == 'URLRewrite' || !has(self.urlRewrite)
                            message: filter.urlRewrite must be nil if the filter.type is not URLRewrite
                          - rule: self.type != 'URLRewrite' || has(self.urlRewrite)
                            message: filter.urlRewrite must be specified for URLRewrite filter.type
                          - rule: self.type == 'ExtensionRef' || !has(self.extensionRef)
                            message: filter.extensionRef must be nil if the filter.type is not ExtensionRef
                          - rule: self.type != 'ExtensionRef' || has(self.extensionRef)
                            message: filter.extensionRef must be specified for ExtensionRef filter.type
                          properties:
                            type: {type: string, enum: [RequestHeaderModifier, ResponseHeaderModifier, RequestMirror, RequestRedirect, URLRewrite, ExtensionRef, CORS]}
                            extensionRef: *localReference
                            requestHeaderModifier: &headerModifier
                              type: object
                              properties:
                                add: &headers {<<: *pairs, items: {<<: *pair, properties: *headerFields}}
                                set: *headers
                                remove: {<<: &set {type: array, x-kubernetes-list-type: set}, maxItems: 16, items: *string}
                            responseHeaderModifier: *headerModifier
                            urlRewrite:
                              type: object
                              properties: &targetFields
                                hostname: *subdomain
                                path:
                                  type: object
                                  required: [type]
                                  properties:
                                    type: {type: string, enum: [ReplaceFullPath, ReplacePrefixMatch]}
                                    replaceFullPath: {type: string, maxLength: 1024}
                                    replacePrefixMatch: {type: string, maxLength: 1024}
                                  x-kubernetes-validations:
                                  - rule: self.type != 'ReplaceFullPath' || has(self.replaceFullPath)
                                    message: replaceFullPath must be specified when type is set to 'ReplaceFullPath'
                                  - rule: self.type == 'ReplaceFullPath' || !has(self.replaceFullPath)
                                    message: type must be 'ReplaceFullPath' when replaceFullPath is set
                                  - rule: self.type != 'ReplacePrefixMatch' || has(self.replacePrefixMatch)
                                    message: replacePrefixMatch must be specified when type is set to 'ReplacePrefixMatch'
                                  - rule: self.type == 'ReplacePrefixMatch' || !has(self.replacePrefixMatch)
                                    message: type must be 'ReplacePrefixMatch' when replacePrefixMatch is set
                            requestRedirect:
                              type: object
                              properties:
                                <<: *targetFields
                                port: *port
                                scheme: {type: string, enum: [http, https]}
                                statusCode: {type: integer, enum: [301, 302, 303, 307, 308], default: 302}
                            requestMirror:
                              type: object
                              required: [backendRef]
                              x-kubernetes-validations:
                              - rule: "!has(self.percent) || !has(self.fraction)"
                                message: Only one of percent or fraction may be specified in HTTPRequestMirrorFilter
                              properties:
                                backendRef: &backend
                                  type: object
                                  required: [name]
                                  x-kubernetes-validations:
                                  - rule: has(self.port) || self.kind != 'Service' || self.group != ''
                                    message: Must have port for Service reference
                                  properties: &backendFields {<<: *referenceFields, group: *coreGroup, kind: {<<: *kind, default: Service}, port: *port}
                                percent: {<<: *count, minimum: 0, maximum: 100}
                                fraction:
                                  type: object
                                  required: [numerator]
                                  x-kubernetes-validations:
                                  - {rule: self.denominator >= self.numerator, message: numerator must be less than or equal to denominator}
                                  properties: {numerator: {<<: *count, minimum: 0}, denominator: {<<: *count, minimum: 1, default: 100}}
                            cors:
                              type: object
                              properties:
                                allowCredentials: {type: boolean}
                                allowHeaders:
                                  <<: &tokens {<<: *set, maxItems: 64, items: *token}
                                  x-kubernetes-validations:
                                  - rule: &loneWildcard size(self) == 1 || !('*' in self)
                                    message: AllowHeaders cannot contain '*' alongside other methods
                                allowMethods:
                                  <<: *set
                                  maxItems: 9
                                  items: {type: string, enum: [GET, HEAD, POST, PUT, DELETE, CONNECT, OPTIONS, TRACE, PATCH, "*"]}
                                  x-kubernetes-validations:
                                  - {rule: *loneWildcard, message: AllowMethods cannot contain '*' alongside other methods}
                                allowOrigins:
                                  <<: *set
                                  maxItems: 64
                                  items: {<<: *name, pattern: '(^\*$)|(^(http(s)?):\/\/(((\*\.)?([a-zA-Z0-9\-]+\.)*[a-zA-Z0-9-]+|\*)(:([0-9]{1,5}))?)$)'}
                                  x-kubernetes-validations:
                                  - {rule: *loneWildcard, message: AllowOrigins cannot contain '*' alongside other origins}
                                exposeHeaders: *tokens
                                maxAge: {<<: *count, minimum: 1, default: 5}
                      backendRefs:
                        type: array
                        maxItems: 16
                        items:
                          <<: *backend
                          properties: {<<: *backendFields, weight: {<<: *count, minimum: 0, maximum: 1000000, default: 1}, filters: *filters}
                      timeouts:
                        type: object
                        x-kubernetes-validations:
                        - rule: "!has(self.request) || !has(self.backendRequest) || duration(self.request) == duration('0s') || duration(self.request) >= duration(self.backendRequest)"
                          message: backendRequest timeout cannot be longer than request timeout
                        properties:
                          request: &duration {type: string, pattern: '^([0-9]{1,5}(h|m|s|ms)){1,4}$'}
                          backendRequest: *duration
                      retry:
                        type: object
                        properties:
                          attempts: {type: integer, minimum: 0, default: 1}
                          backoff: *duration
                          codes: {<<: *set, items: {type: integer, minimum: 400, maximum: 599}}
            status:
              type: object
              required: [parents]
              properties:
                parents:
                  type: array
                  maxItems: 32
                  items:
                    type: object
                    required: [conditions, controllerName, parentRef]
                    properties: {parentRef: *parent, controllerName: *controller, conditions: {<<: *conditions, minItems: 1}}
    - {<<: *HTTPRoute, name: v1beta1, storage: false}

- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: referencegrants.gateway.networking.k8s.io, annotations: *approval}
  spec:
    group: gateway.networking.k8s.io
    scope: Namespaced
    names: {kind: ReferenceGrant, plural: referencegrants, singular: referencegrant, shortNames: [refgrant], categories: [gateway-api]}
    versions:
    - &ReferenceGrant
      name: v1
      served: true
      storage: false
      additionalPrinterColumns: [*age]
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            <<: *head
            spec:
              type: object
              required: [from, to]
              properties:
                from:
                  <<: &parties {type: array, minItems: 1, maxItems: 16}
                  items: {type: object, required: [group, kind, namespace], properties: {group: *group, kind: *kind, namespace: *namespace}}
                to: {<<: *parties, items: {type: object, required: [group, kind], properties: *localFields}}
    - {<<: *ReferenceGrant, name: v1beta1, storage: true}
---
apiVersion: v1
kind: Namespace
metadata: {name: nginx-gateway}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: nginx-gateway, namespace: nginx-gateway}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: nginx-gateway}
rules:
- apiGroups: [""]
  resources: [namespaces, secrets]
  verbs: [get, list, watch]
- apiGroups: ["", apps]
  resources: [services, deployments]
  verbs: [create, update, patch, delete, get, list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [apiextensions.k8s.io]
  resources: [customresourcedefinitions]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gatewayclasses, gateways, httproutes, referencegrants]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gatewayclasses/status, gateways/status, gateways/finalizers, httproutes/status]
  verbs: [update]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [create, get, update]
- apiGroups: [""]
  resources: [events]
  verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: nginx-gateway}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: nginx-gateway}
subjects:
- {kind: ServiceAccount, name: nginx-gateway, namespace: nginx-gateway}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: nginx-gateway, namespace: nginx-gateway}
spec:
  selector:
    matchLabels: {app: nginx-gateway}
  template:
    metadata:
      labels: {app: nginx-gateway}
    spec:
      serviceAccountName: nginx-gateway
      containers:
      - name: nginx-gateway
        image: ghcr.io/nginx/nginx-gateway-fabric
        args:
        - controller
        - --gateway-ctlr-name=gateway.nginx.org/nginx-gateway-controller
        - --gatewayclass=nginx
        - --leader-election-lock-name=nginx-gateway-leader-election
        readinessProbe:
          httpGet: {path: /readyz, port: 8081}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: nginx}
spec: {controllerName: gateway.nginx.org/nginx-gateway-controller}
