apiVersion: v1
kind: ConfigMap
metadata:
  name: menu
data:
  default.conf: |
    server {
      listen 80;
      return 200 "Today we serve soup\n";
    }
