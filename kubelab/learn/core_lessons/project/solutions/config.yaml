# The configuration of nginx, which reads it once, when its container starts.
apiVersion: v1
kind: ConfigMap
metadata:
  name: $app
data:
  default.conf: |
    server {
      listen $port;
      location / {
        return 200 "Welcome to the $app shop, from $hostname\n";
      }
      location = /ready {
        alias /usr/share/nginx/html/index.html;
      }
      location = /stock {
        proxy_pass http://$backend.$namespace;
      }
    }
