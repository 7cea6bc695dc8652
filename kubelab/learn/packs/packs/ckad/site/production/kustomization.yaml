resources: [../base]
namespace: production
replicas: [{name: web, count: 3}]
images: [{name: nginx, newTag: "1.28"}]
