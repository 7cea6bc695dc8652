apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJqekNDQVRXZ0F3SUJBZ0lVWWk0UDJjcTRvZ0tDaTNURllOMzJackIzVVYwd0NnWUlLb1pJemowRUF3SXcKRlRFVE1CRUdBMVVFQXd3S2EzVmlaWEp1WlhSbGN6QWVGdzB5TURBeE1ERXdNREF3TURCYUZ3MDBPVEV5TXpFdwpNREF3TURCYU1CVXhFekFSQmdOVkJBTU1DbXQxWW1WeWJtVjBaWE13V1RBVEJnY3Foa2pPUFFJQkJnZ3Foa2pPClBRTUJCd05DQUFUbkUvazMvSHR5UnpXVWNRWkNEeWVsZ2xGRjF0eFViL29zbStSSEhCbVVESmhCYW9oS0ljQzMKWG1DNGV6ZGpFSUJxUGlFdUw0aDAwSUVhWC9oSEhSNFNvMk13WVRBUEJnTlZIUk1CQWY4RUJUQURBUUgvTUE0RwpBMVVkRHdFQi93UUVBd0lCaGpBZEJnTlZIUTRFRmdRVXZrSzd1M1NrMlVxcFg5NEpnNFh4cmU0SnUxc3dId1lEClZSMGpCQmd3Rm9BVXZrSzd1M1NrMlVxcFg5NEpnNFh4cmU0SnUxc3dDZ1lJS29aSXpqMEVBd0lEU0FBd1JRSWcKV0RqNkE5NDRCUlhCOHliZGlaT1AwZkVhNjhnQ0Z2Rnc3UzlhS2F4Uk9KQUNJUUNpcEtuWHJNOUx5ZGl4RjlQTApqTVJYNWNwYnRodjJaRGlUc1N6WjVwVHZ0QT09Ci0tLS0tRU5EIENFUlRJRklDQVRFLS0tLS0K
    extensions:
    - extension:
        cluster: kubelab
        home: /FOLDER/local
        previous-context: prod
      name: kubelab
    server: https://127.0.0.1:42795
  name: kubelab
contexts:
- context:
    cluster: kubelab
    namespace: shop
    user: kubelab
  name: kubelab
- context:
    cluster: prod
    user: ""
  name: prod
current-context: kubelab
kind: Config
users:
- name: kubelab
  user:
    token: 4slsr-2ghWFbSEPyvKHgXbLyqK6lNiWxHUsfkS32-AE
