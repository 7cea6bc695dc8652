about: Certificate requests are approved, denied, signed or refused
steps:
- create:
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: jane.$NS}, spec: {signerName: kubernetes.io/kube-apiserver-client, usages: [client auth, digital signature], expirationSeconds: 3600, request: &csr LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlJQ1lqQ0NBVW9DQVFBd0hURU1NQW9HQTFVRUNnd0RaR1YyTVEwd0N3WURWUVFEREFScVlXNWxNSUlCSWpBTgpCZ2txaGtpRzl3MEJBUUVGQUFPQ0FROEFNSUlCQ2dLQ0FRRUFzVGRYb0ZZZlRrN3ZjZXc3L3ZNdHhKWTY3NXEwCkx2ZWNKaE14K21wSFhqd2RoaDNYT2dvNXJuaC8zeHJSTWRraTRMVFFCOEtIb00yVWt1MVVmNjI0VzdvNWJXNloKRTE4bkJVa0Z6SmQrUHR2NytLc3NCNWlTVHhFbTdCQUVrMVlJMEdQN2p4ZFZiR0Nod1hQWXpGMHpyRVJZdjB6TQp3aENmcDQzZzd1S3V2M2JycjN0ZGl0UzZmV3k3T0xNNXVXZ2xDa2kwUU5tL3FDRFV3eCs5RXFNd0I2WDM2cEpuCkVzWlVuMncwRXNVa3N2RFJyeDN1V3ZvYngycDVrMkI4eVR2ck9HMGVDb3JXUjh5bHFKQ3dmalpUUHdvZHQwaW8KeGZHTm5jN3JPZ3RUbjFrUmplR3UwTzdkQUN5ZHQ1clUvdyt3eVN6YzVKaHE3TjM2amVidUIzTDhld0lEQVFBQgpvQUF3RFFZSktvWklodmNOQVFFTEJRQURnZ0VCQUpuOVRvN0NkeUZoSFYzYzdHaHNRb1prR0wvam9sV0NxY2JRCi92azcwWENnZzZ0QzdkVFExSE5YZituay9NNnkyOFpWVUdMeDZWeTMvQ0tNN0JhZDBpNW9rbVhORUk3R1JnYXQKQlNIcmFEQUxpUWF5K0toZGlDd01CeVJGOUh3RE15TEpXSldYbU5paVJjc2RSZDFXZU83clJ6b2t6R0VLd0VzRwpKekVlOG16SkVENUw1K2V6VzlwYlJRQStrQ29LSC9MUFM3Z3RJblB4TWFFcVE4RnJEeVRncTB6Q05uNWJFaURTCkRURnF0eEtOUFBEa2ZvVVN1NTRhQkpxUlNzQk9WQ2pNMlBrTk9DMnowUjhQUW1IZER5dDBCT0xuM1NCU2hJcGkKQTd1TVErZTNtaDh0YXc3SDRidzdXZjhvNTdTZmVIaFhNaFpNaVo0T3lNbEtlVWFrZXkwPQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K}}
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: usage.$NS}, spec: {signerName: kubernetes.io/kube-apiserver-client, usages: [server auth], request: *csr}}
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: kubelet.$NS}, spec: {signerName: kubernetes.io/kube-apiserver-client-kubelet, usages: [client auth], request: *csr}}
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: own.$NS}, spec: {signerName: example.com/own, usages: [client auth], request: *csr}}
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: bad1.$NS}, spec: {signerName: nobody, usages: [], expirationSeconds: 5, request: YQ==}}
  - {apiVersion: certificates.k8s.io/v1, kind: CertificateSigningRequest, metadata: {name: bad2.$NS}, spec: {signerName: kubernetes.io/legacy-unknown, usages: [any, any, sing], request: *csr}}
- get: certificatesigningrequests/jane.$NS
- kubectl: certificate approve jane.$NS usage.$NS kubelet.$NS own.$NS
- sleep: 3
- get: certificatesigningrequests/jane.$NS
- get: certificatesigningrequests/usage.$NS
- get: certificatesigningrequests/kubelet.$NS
- get: certificatesigningrequests/own.$NS
- kubectl: certificate deny jane.$NS
- kubectl: certificate deny own.$NS
- patch: certificatesigningrequests/jane.$NS
  to: {spec: {username: other, usages: [any]}}
- patch: certificatesigningrequests/own.$NS/status
  to: {status: {certificate: YQ==}}
- patch: certificatesigningrequests/own.$NS/approval
  to: {status: {conditions: [{type: Odd, status: Maybe}]}}
- kubectl: get csr jane.$NS usage.$NS kubelet.$NS own.$NS
- kubectl: describe csr jane.$NS
