# kubelab/shop-frontend: renders a page from the products that the API returns.
ports: [8080]
user: 1000
startup: 2s
cpuPerRequest: 2ms
memory: 48Mi
env:
  SHOP_NAME: Tea Shop
  API_URL: http://api
logs:
- "shop front end {{ image.tag }} is starting"
routes:
- path: /healthz
  body: "ok\n"
- path: /
  calls:
  - {name: products, url: "{{ env.API_URL }}/products", timeout: 3s, errorStatus: 502}
  body: |
    {{ env.SHOP_NAME }} {{ image.tag }}, served by {{ pod.name }}
    {{ calls.products }}
  log: "{{ request.method }} {{ request.path }} 200"
