resources: [../base]
namespace: test
images: [{name: nginx, newTag: "1.29"}]
