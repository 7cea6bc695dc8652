apiVersion: v1
kind: Config
clusters:
- name: prod
  cluster: {server: "https://prod.invalid"}
- name: kubelab
  cluster:
    server: https://127.0.0.1:33839
    certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJqekNDQVRXZ0F3SUJBZ0lVRFhkUVlGOVRaT3VleGFqaURhZ2w3dzJwUE5Zd0NnWUlLb1pJemowRUF3SXcKRlRFVE1CRUdBMVVFQXd3S2EzVmlaWEp1WlhSbGN6QWVGdzB5TURBeE1ERXdNREF3TURCYUZ3MDBPVEV5TXpFdwpNREF3TURCYU1CVXhFekFSQmdOVkJBTU1DbXQxWW1WeWJtVjBaWE13V1RBVEJnY3Foa2pPUFFJQkJnZ3Foa2pPClBRTUJCd05DQUFSdGxCYklUWEFJS1VYMnQrK2tDRGFCbTltV2ZHWmpFaTNkeGQ1LzNlVy9RRHE2VDF0OWV2SGkKZXU5NGgzekpGU0xqcWQyaDExSXVnZU9XN1hyc1lqajRvMk13WVRBUEJnTlZIUk1CQWY4RUJUQURBUUgvTUE0RwpBMVVkRHdFQi93UUVBd0lCaGpBZEJnTlZIUTRFRmdRVVYxZllMNDZDWldoSXJCemFOcndXNktpbnFXOHdId1lEClZSMGpCQmd3Rm9BVVYxZllMNDZDWldoSXJCemFOcndXNktpbnFXOHdDZ1lJS29aSXpqMEVBd0lEU0FBd1JRSWgKQUpEZVFWMGN4YUR0d1NMMVpNTUhEWkZRVUxKQ2dFT2wwRWpvUmQvNzMzTXZBaUE1NlZFRTdRNU9BeVBDQ1JoSQozbDZZM3NQVDlacm51RGZhNFhEeCsreVJsUT09Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
    extensions:
    - name: kubelab
      extension:
        home: /FOLDER/home
        previous-context: prod
contexts:
- name: prod
  context: {cluster: prod}
- name: kubelab
  context:
    cluster: kubelab
    user: kubelab
    namespace: shop
current-context: kubelab
users:
- name: kubelab
  user:
    token: redacted
