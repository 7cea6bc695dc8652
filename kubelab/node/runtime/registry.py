"""The table of well-known images, and the rules that decide whether an image exists.

Nothing is downloaded, so there is no registry to ask. A name that looks like a typo of a well-known
image is treated as missing, as it would be in the real registry. Any other name is assumed to be
the user's own image. These parts are checked in order, and the first typo decides:

1. The registry, as in `dokcer.io`.
2. The namespace, as in `ngnix/nginx`, or `registry.k8s.io/nginx` for an image on Docker Hub.
3. The name, as in `ngnix`, `busybx`, or `mongodb` for `mongo`.
4. The tag of an official Docker Hub image, as in `nginx:1.161` or `redis:latets`.

A name or tag that announces its own absence, such as `no-such-image` or `not-a-tag`, is missing
too, and so is every image in a registry under `.invalid`.

A typo is one extra, missing or wrong letter, or reordered letters. To avoid rejecting users' own
images, the digits must match, and short words must contain all of their letters.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache
from typing import TYPE_CHECKING

from kubelab.api.helpers.links.nearness import have_same_digits, is_one_edit, is_swap
from kubelab.node.runtime.filesystem import base_images

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference

HUB = "docker.io/library"
REGISTRIES = (
    "docker.io", "registry.k8s.io", "k8s.gcr.io", "gcr.io", "us.gcr.io", "eu.gcr.io", "asia.gcr.io",
    "mirror.gcr.io", "ghcr.io", "quay.io", "mcr.microsoft.com", "public.ecr.aws", "cgr.dev",
    "icr.io", "nvcr.io", "lscr.io", "registry.gitlab.com", "docker.elastic.co", "index.docker.io",
    "registry.redhat.io", "registry.access.redhat.com", "registry-1.docker.io",
)  # fmt: skip

# Popular official Docker Hub images and their versions. Each entry is the highest minor version up
# to that major version, and the last entry leaves room for future releases.
VERSIONS = {
    "nginx": "1.39", "httpd": "2.6", "redis": "2.8 6.2 7.4 8.12", "postgres": "9.6 22.35",
    "mysql": "5.7 8.4 9.12", "mariadb": "5.5 10.11 12.12", "mongo": "3.6 4.4 7.3 8.6",
    "memcached": "1.8", "rabbitmq": "3.13 4.9", "busybox": "1.45", "alpine": "2.7 3.30",
    "debian": "15.20", "python": "2.7 3.19", "node": "0.12 28.40", "golang": "1.35",
    "php": "5.6 7.4 8.9", "ruby": "2.7 3.4 4.4", "perl": "5.52", "wordpress": "4.9 5.9 7.9",
    "haproxy": "1.9 3.9", "ubuntu": "30.10", "registry": "2.8 3.4", "bash": "5.9",
    "elasticsearch": "7.17 8.19 9.12", "kibana": "7.17 8.19 9.12", "cassandra": "3.11 5.9",
    "zookeeper": "3.12", "influxdb": "1.12 3.12",
}  # fmt: skip
# Their other tags, and the suffixes that can follow a version.
TAG_NAMES = (
    "latest stable mainline current lts edge rolling devel testing unstable experimental "
    "oldstable alpine slim perl otel management fpm apache cli zts threaded bare backports "
    "builder onbuild musl glibc uclibc ubi oracle oraclelinux innovation debian ubuntu php rc "
    "beta alpha dev tip sid forky trixie bookworm bullseye buster stretch jessie wheezy noble "
    "jammy focal bionic xenial trusty resolute questing plucky oracular mantic "
    "windowsservercore nanoserver ltsc krypton jod iron hydrogen gallium fermium erbium dubnium "
    "carbon boron argon"
)

# The official images whose tags include code names, and a tag that is a date. No list has all.
CODE_NAMED = ("debian", "ubuntu", "node")
SNAPSHOT_TAG = re.compile(r"20\d{6}")

# Other official images, which would otherwise be mistaken for typos.
OFFICIAL = (
    "adminer almalinux amazonlinux archlinux caddy centos chronograf clojure composer consul "
    "couchbase couchdb crate docker drupal eclipse-mosquitto eclipse-temurin elixir erlang "
    "fedora flink fluentd gcc ghost gradle groovy haskell hello-world jenkins java jetty joomla "
    "julia kapacitor kong logstash matomo maven mediawiki mongo-express mono nats neo4j "
    "nextcloud notary odoo openjdk opensuse oraclelinux percona photon phpmyadmin pypy "
    "rethinkdb rockylinux ros rust scratch solr sonarqube spark storm swift telegraf tomcat "
    "traefik vault varnish"
)
# Likely names of users' own images, even though they match or resemble a well-known one.
LIKELY_USER_IMAGES = (
    "http",
    "mssql",
    "mango",
    "tango",
    "controller",
    "crash",
    "sleep",
    "job",
    "hello-app",
    "server",
    "node-hello",
    "gb-frontend",
    "kubernetes-bootcamp",
    "terraform",
    "conformance",
)

# Other well-known images, by namespace. Images that are not listed are assumed to exist.
OTHER_IMAGES = {
    "docker.io/kubelab": "http crash sleep job",
    "docker.io/bitnami": "nginx redis postgresql mysql mariadb mongodb kafka zookeeper kubectl "
    "rabbitmq wordpress minio etcd",
    "docker.io/curlimages": "curl",
    "docker.io/nicolaka": "netshoot",
    "docker.io/grafana": "grafana loki promtail",
    "docker.io/prom": "prometheus alertmanager node-exporter blackbox-exporter pushgateway",
    "docker.io/hashicorp": "http-echo terraform vault consul",
    "docker.io/nginx": "nginx-ingress nginx-prometheus-exporter",
    "docker.io/nginxinc": "nginx-unprivileged",
    "docker.io/apache": "kafka",
    "docker.io/minio": "minio",
    "docker.io/coredns": "coredns",
    "quay.io/prometheus": "prometheus alertmanager node-exporter",
    "quay.io/jetstack": "cert-manager-controller cert-manager-webhook cert-manager-cainjector "
    "cert-manager-startupapicheck cert-manager-acmesolver",
    "gcr.io/google-samples": "hello-app node-hello kubernetes-bootcamp gb-frontend",
    "registry.k8s.io": "pause etcd coredns busybox redis nginx-slim hpa-example echoserver "
    "kube-apiserver kube-controller-manager kube-scheduler kube-proxy serve_hostname conformance "
    "kubectl",
    "registry.k8s.io/e2e-test-images": "agnhost httpd nginx busybox jessie-dnsutils",
    "registry.k8s.io/coredns": "coredns",
    "registry.k8s.io/metrics-server": "metrics-server",
    "registry.k8s.io/prometheus-adapter": "prometheus-adapter",
    "registry.k8s.io/kube-state-metrics": "kube-state-metrics",
    "registry.k8s.io/ingress-nginx": "controller kube-webhook-certgen",
    "registry.k8s.io/sig-storage": "csi-provisioner csi-attacher csi-resizer csi-snapshotter",
}
NAMES = {
    HUB: (*VERSIONS, *OFFICIAL.split()),
    **{place: tuple(names.split()) for place, names in OTHER_IMAGES.items()},
}
TAG_WORDS = tuple(TAG_NAMES.split())
# Registries that serve the images of Docker Hub.
HUB_MIRRORS = ("index.docker.io", "registry-1.docker.io", "mirror.gcr.io")
# The only tags of some tutorials' images. Their lessons ask for another tag to fail a rollout.
SAMPLE_TAGS = {
    "google-samples/kubernetes-bootcamp": ("v1", "v2", "latest"),
    "k8s-minikube/kubernetes-bootcamp": ("v1", "v2", "latest"),
    "jocatalin/kubernetes-bootcamp": ("v1", "v2", "latest"),
    "google-samples/hello-app": ("1.0", "2.0", "latest"),
    "google-samples/containers/gke/hello-app": ("1.0", "2.0", "latest"),
}
# Phrases with which an author says that a name or a tag does not exist.
_ABSENT = re.compile(
    r"(?:^|[-_./])(?:no[-_]?such|(?:non|not|in|un|does[-_]?no?t)[-_]?exist|not[-_]?found"
    r"|not[-_]?real(?![a-z])|not[-_]an?[-_]"
    r"|(?:bad|bogus|fake|invalid|missing|unknown|wrong)[-_]?(?:image|tag|version|repo)(?![a-z]))"
)
_ABSENT_TAGS = ("missing", "invalid", "wrong", "bogus")


def find_missing_part(reference: ImageReference) -> str:
    """Return the part (`registry`, `repository` or `tag`) that is meant not to exist, or ""."""
    if reference.domain.partition(":")[0].endswith(".invalid"):
        return "registry"
    if _ABSENT.search(reference.path):
        return "repository"
    tag = reference.tag.lower()
    tags = SAMPLE_TAGS.get(reference.path.replace("_", "-"))
    if tag in _ABSENT_TAGS or _ABSENT.search(tag) or (tags and tag and tag not in tags):
        return "tag"
    return ""


@lru_cache(maxsize=1024)
def find_typo(reference: ImageReference) -> str:
    """Return the misspelled part (`registry`, `repository` or `tag`), or "" if the image exists."""
    domain = "registry.k8s.io" if reference.domain == "k8s.gcr.io" else reference.domain
    if domain in HUB_MIRRORS:
        path = reference.path if "/" in reference.path else f"library/{reference.path}"
        return find_typo(reference._replace(domain="docker.io", path=path))
    if domain not in REGISTRIES:
        return "registry" if is_typo_of(domain, REGISTRIES) else ""
    place, _, name = f"{domain}/{reference.path}".rpartition("/")
    if (
        name not in NAMES.get(place, ())
        and name not in LIKELY_USER_IMAGES
        and _is_wrong_repository(domain, place, name)
    ):
        return "repository"
    if place != HUB or name not in VERSIONS or reference.digest:
        return ""
    return "" if _is_valid_tag(VERSIONS[name], reference.tag or "latest") else "tag"


def is_doubtful_typo(reference: ImageReference) -> bool:
    """Check whether an image counts as misspelled, although a real registry may well have it."""
    typo, (place, _, name) = find_typo(reference), reference.repository.rpartition("/")
    if typo in ("", "registry") or find_missing_part(reference):
        return False
    if typo == "repository":
        # The official images are few, but any other publisher may have a similar name.
        return place not in (HUB, "docker.io/kubelab")
    first = reference.tag.partition("-")[0]
    is_new_word = first.isalpha() and first not in TAG_WORDS and not is_typo_of(first, TAG_WORDS)
    return (is_new_word and name in CODE_NAMED) or bool(SNAPSHOT_TAG.fullmatch(first))


def is_well_known(reference: ImageReference) -> bool:
    """Check whether an image's repository is in the table of well-known images."""
    place, _, name = reference.repository.rpartition("/")
    return name in NAMES.get(place, ())


def knows_tags(reference: ImageReference) -> bool:
    """Check whether a wrong tag of an image would be recognized. kubelab's own have every tag."""
    if reference.path.startswith("kubelab/") or reference.path.replace("_", "-") in SAMPLE_TAGS:
        return True
    return reference.repository.removeprefix(f"{HUB}/") in VERSIONS


def _is_wrong_repository(domain: str, place: str, name: str) -> bool:
    """Check whether an unlisted repository is a mistaken reference to a well-known one."""
    likely = (*VERSIONS, "hello-world") if place == HUB else NAMES.get(place, ())
    if is_typo_of(name, likely):
        return True
    if place in (HUB, *REGISTRIES):
        # Simulated images such as `pause` and `agnhost` may omit their registry and namespace.
        short = place == HUB and name in base_images.IMAGES
        return not short and any(name in names for names in NAMES.values())
    owner = place.removeprefix(f"{domain}/")
    owners = [other.partition("/")[2] for other in NAMES if other.startswith(f"{domain}/")]
    return is_typo_of(owner, owners) and any(name in names for names in NAMES.values())


def _is_valid_tag(versions: str, tag: str) -> bool:
    """Check whether a tag is valid for an official image: a version or word, plus any suffixes."""
    first, *more = tag.split("-")
    if any(is_typo_of(_strip_version(part), TAG_WORDS) for part in (first, *more)):
        return False
    match = re.fullmatch(r"(\d+)(?:\.(\d+)(?:\.(\d{1,3}))?)?((?:alpha|beta|rc)\d*|[ab]\d+)?", first)
    if match is None:
        return _strip_version(first) in TAG_WORDS
    major, minor = int(match[1]), int(match[2] or 0)
    lines = [tuple(map(int, line.split("."))) for line in versions.split()]
    if match[2] is None:
        # Allow for future major versions.
        return major <= lines[-1][0] + 2
    last = next((line[1] for line in lines if major <= line[0]), -1)
    return minor <= last


def _strip_version(word: str) -> str:
    """Strip the version from a word such as `alpine3.20`."""
    return word.rstrip("0123456789.")


@lru_cache(maxsize=1000)
def _is_one_typo_away(word: str, known: str) -> bool:
    """Check whether a word differs from a known word by one typo."""
    if word == known or not have_same_digits(word, known):
        return False
    is_shuffled = len(known) > 5 and word[:1] == known[0] and sorted(word) == sorted(known)
    # Among short names, another letter is often another image.
    is_long = len(known.partition(".")[0]) >= 5
    return is_swap(word, known) or is_shuffled or (is_long and is_one_edit(word, known))


def is_typo_of(word: str, known: Iterable[str]) -> bool:
    """Check whether a word is not a known word but is a typo of one."""
    names = tuple(known)
    return word not in names and any(_is_one_typo_away(word, name) for name in names)
