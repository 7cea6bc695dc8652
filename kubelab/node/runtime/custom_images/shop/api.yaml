# kubelab/shop-api: lists the products. It needs the database, but can work without the cache.
ports: [8080]
user: 1000
startup: 4s
cpuPerRequest: 8ms
memory: 96Mi
requiredEnv: [DB_PASSWORD]
env:
  CACHE_HOST: cache
  DB_HOST: db
files:
  /app/products.json: '["green tea", "black tea", "teapot"]'
logs:
- "shop API {{ image.tag }} is starting"
routes:
- path: /healthz
  cpuPerRequest: 1ms
  body: "ok\n"
- path: /products
  calls:
  - {name: cache, url: "tcp://{{ env.CACHE_HOST }}:6379", timeout: 500ms, required: false}
  - {name: db, url: "tcp://{{ env.DB_HOST }}:5432", timeout: 1s, errorStatus: 503}
  headers: {Content-Type: application/json}
  body: |
    {"products": {{ file /app/products.json }}, "cache": "{{ calls.cache }}", "pod": "{{ pod.name }}"}
  log: "{{ request.method }} {{ request.path }} 200"
