"""A cluster with both controllers, two apps, and certificates in its terminal."""

from functools import cache

from kubelab import Cluster
from kubelab.addons.ingress import gateway, nginx

HOST = "shop.example.com"
NEW = "openssl req -x509 -newkey rsa:2048 -nodes -keyout {0}.key -out {0}.crt -subj /CN={1}"
SIGN = """\
openssl req -new -newkey rsa:2048 -nodes -keyout {0}.key -out {0}.csr -subj /CN={1} {2}
openssl x509 -req -in {0}.csr -CA ca.crt -CAkey ca.key -out {0}.crt {3}"""
NAME = "-addext subjectAltName=DNS:"


def sign_through(name, constraints, options=""):
    """Return the commands for a chain of two certificates, the second of which `ca` has signed."""
    middle = f"{name}-issuer"
    lines = [
        f"echo basicConstraints={constraints} > ext",
        SIGN.format(middle, middle, "", f"-extfile ext {options}"),
        SIGN.format(name, HOST, "", "").replace(" ca.", f" {middle}."),
        f"cat {middle}.crt >> {name}.crt",
    ]
    return "\n".join(lines)


# Each of these runs unchanged in the simulated terminal and with the real openssl.
CERTIFICATES = {
    "ca": NEW.format("ca", "class-ca"),
    "right": NEW.format("right", f"{HOST}/O=shop {NAME}{HOST},DNS:www.example.com"),
    "common": NEW.format("common", HOST),
    "other": NEW.format("other", f"{HOST} {NAME}other.example.com"),
    "other-common": NEW.format("other-common", "other.example.com"),
    "wildcard": NEW.format("wildcard", f"example {NAME}'*.example.com'"),
    "signed": SIGN.format("signed", "shop", NAME + HOST, "-copy_extensions copy"),
    "dropped": SIGN.format("dropped", "shop", NAME + HOST, ""),
    "extfile": f"echo subjectAltName=DNS:{HOST} > ext\n"
    + SIGN.format("extfile", "shop", "", "-extfile ext"),
    "expired": SIGN.format("expired", HOST, "", "-days -1"),
    "top-level": NEW.format("top-level", f"example {NAME}'*.com'"),
    "client": NEW.format("client", f"{HOST} -addext extendedKeyUsage=clientAuth"),
    "both": NEW.format("both", f"{HOST} -addext extendedKeyUsage=clientAuth,serverAuth"),
    "chained": sign_through("chained", "CA:TRUE"),
    "copied": sign_through("copied", "CA:TRUE")
    .replace("-extfile ext", "-copy_extensions copy")
    .replace("/CN=copied-issuer", "/CN=copied-issuer -addext basicConstraints=CA:TRUE"),
    "section": "printf '[ user ]\\nextendedKeyUsage=clientAuth\\n[ ca ]\\n' > ext\n"
    + sign_through("section", "CA:TRUE", "-extensions ca").replace("> ext", ">> ext"),
    "no-ca": sign_through("no-ca", "CA:FALSE"),
    "old-issuer": sign_through("old-issuer", "critical,CA:true", "-days -1"),
}
PASTE = "sed 's/$/ /' right.crt > pasted.crt"
SCRIPT = "\n".join([*CERTIFICATES.values(), "echo hello > junk.crt", PASTE])


@cache
def boot():
    c = Cluster(nodes=1)
    c.apply(nginx.MANIFEST)
    c.apply(gateway.MANIFEST)
    for name in ("shop", "api"):
        command = f"/http-echo -text={name}"
        c.kubectl(f"create deployment {name} --image=hashicorp/http-echo -- {command}")
        c.kubectl(f"expose deployment {name} --port=80 --target-port=5678")
    c.kubectl("create namespace other")
    create = "kubectl create secret tls {0} --cert={0}.crt --key={0}.key"
    output = c.terminal("\n".join([SCRIPT, *map(create.format, CERTIFICATES)]), pause=0)
    assert "kubelab:" not in output, output
    c.settle()
    return c


def build_gateway(*listeners, name="edge", gateway_class="nginx"):
    spec = {"gatewayClassName": gateway_class, "listeners": list(listeners)}
    return build_object("Gateway", name, spec)


def build_https_listener(secret, port=443, **more):
    tls = {"certificateRefs": [{"name": secret}]}
    return {"name": f"https-{port}", "port": port, "protocol": "HTTPS", "tls": tls, **more}


def build_object(kind, name, spec):
    head = {"apiVersion": "gateway.networking.k8s.io/v1", "kind": kind}
    return {**head, "metadata": {"name": name}, "spec": spec}


def get_address(c, service="edge-nginx", namespace="default"):
    return c.get("Service", service, namespace)["status"]["loadBalancer"]["ingress"][0]["ip"]
