"""nginx looks up its backend for each request, and says when a real one would act otherwise."""

import pytest

from kubelab import Cluster

pytestmark = pytest.mark.slow

CONFIG = "server { location / { proxy_pass http://api; } }"
RELOAD = "exec shop -- nginx -s reload"


@pytest.fixture(scope="module")
def original():
    c = Cluster(nodes=1)
    c.kubectl("run api --image=nginx")
    c.kubectl("expose pod api --port=80 --cluster-ip=10.96.0.80")
    c.settle()
    script = f'echo "{CONFIG}" > /etc/nginx/conf.d/default.conf; exec nginx -g "daemon off;"'
    c.kubectl(f"run shop --image=nginx --command -- sh -c '{script}'")
    c.kubectl("expose pod shop --port=80 --cluster-ip=10.96.0.90")
    c.settle()
    return c


def recreate_service(c, address="10.96.0.81"):
    c.kubectl("delete service api")
    c.kubectl(f"expose pod api --port=80 --cluster-ip={address}")
    c.run(40)


def call_shop(c):
    return c.curl("api", "http://10.96.0.90/").status


def list_notices(c):
    return [line for line in c.kubectl("logs shop").splitlines() if "A real nginx" in line]


@pytest.mark.parametrize("has_load", [False, True])
def test_following_a_service_to_a_new_address_is_logged_once(original, has_load):
    c = original.fork()
    recreate_service(c)
    if has_load:
        c.load.start("http://shop/", rps=2)
        c.run(25)
    else:
        assert call_shop(c) == call_shop(c) == 200
    (notice,) = list_notices(c)
    assert "got 10.96.0.81" in notice and "keep using 10.96.0.80" in notice
    assert not list_notices(original)


def test_nothing_is_logged_where_a_real_nginx_would_work_too(original):
    c = original.fork()
    recreate_service(c, "10.96.0.80")
    assert call_shop(c) == 200
    recreate_service(c)
    c.kubectl(RELOAD)
    assert call_shop(c) == 200 and not list_notices(c)
    recreate_service(c, "10.96.0.82")
    assert call_shop(c) == 200 and "keep using 10.96.0.81" in list_notices(c)[0]


def test_failing_for_lack_of_dns_is_logged(original):
    c = original.fork()
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")
    c.run(40)
    assert call_shop(c) == 502 and "got no address" in list_notices(c)[0]
