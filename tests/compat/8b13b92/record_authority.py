"""Save a cluster with its own CAs, and an nginx that has `ssl` but no certificate.

Run this with the package of commit 8b13b92 (0.14.0).
"""

from pathlib import Path

from kubelab import Cluster
from kubelab.addons.ingress import nginx

SCRIPT = """
openssl req -newkey rsa:2048 -nodes -keyout ca.key -subj /CN=root -out ca.csr
openssl x509 -req -in ca.csr -signkey ca.key -days 3650 -out ca.crt
echo basicConstraints=CA:TRUE > ext
openssl req -newkey rsa:2048 -nodes -keyout mid.key -subj /CN=middle -out mid.csr
openssl x509 -req -in mid.csr -CA ca.crt -CAkey ca.key -extfile ext -days 3650 -out mid.crt
openssl req -newkey rsa:2048 -nodes -keyout tls.key -subj /CN=shop.test -out tls.csr
openssl x509 -req -in tls.csr -CA mid.crt -CAkey mid.key -days 3650 -out tls.crt
cat mid.crt >> tls.crt
kubectl create secret tls shop --cert=tls.crt --key=tls.key
kubectl create ingress site --class=nginx --rule='shop.test/*=shop:80,tls=shop'
echo 'server { listen 80; listen 443 ssl; return 200 kept; }' > site
kubectl exec -i secure -- sh -c 'cat > /etc/nginx/conf.d/default.conf; nginx -s reload' < site
"""

if __name__ == "__main__":
    c = Cluster(nodes=1)
    c.apply(nginx.MANIFEST)
    c.kubectl("create deployment shop --image=hashicorp/http-echo -- /http-echo -text=shop")
    c.kubectl("expose deployment shop --port=80 --target-port=5678")
    c.kubectl("run secure --image=nginx")
    c.settle()
    c.terminal(SCRIPT)
    c.settle()
    assert c.terminal("curl --cacert ca.crt https://shop.test/") == "shop\n"
    c.save(Path(__file__).with_name("authority.kubelab"))
