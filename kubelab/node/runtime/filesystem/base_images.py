"""The base systems of images: their directories, files, tools and sizes.

Most images are based on Debian and have the GNU tools. Small ones are based on BusyBox or on
Alpine, which also uses BusyBox. `get_base_system` infers the base system from the image name. Sizes
are the compressed sizes in the registry, in MB.

Upstream: the layers and configuration of Docker Hub's official images. Not simulated: the programs
in `/bin` as files, and most of `/etc` and `/usr`.
"""

from __future__ import annotations

from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

from kubelab.node.runtime.filesystem.files import IMAGE_DIRECTORIES
from kubelab.node.runtime.filesystem.modes import with_permissions

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class BaseSystem(NamedTuple):
    """The base system of an image."""

    name: str
    version: str
    directories: tuple[str, ...]
    gnu: bool = False
    # Whether name resolution follows musl instead of glibc.
    musl: bool = False


_EXTRA_DIRECTORIES = (
    "media",
    "mnt",
    "opt",
    "run",
    "sbin",
    "srv",
    "usr/bin",
    "usr/lib",
    "usr/local/bin",
    "usr/sbin",
    "usr/share",
    "var/cache",
    "var/lib",
    "var/log",
    "var/tmp",
)
BUSYBOX = BaseSystem("BusyBox", "1.38.0", (*IMAGE_DIRECTORIES, "usr/sbin", "var/spool", "var/www"))
ALPINE = BaseSystem(
    "Alpine Linux",
    "3.22",
    (*(name for name in IMAGE_DIRECTORIES if name != "lib64"), *_EXTRA_DIRECTORIES),
    musl=True,
)
DEBIAN = BaseSystem(
    "Debian GNU/Linux", "12 (bookworm)", (*IMAGE_DIRECTORIES, *_EXTRA_DIRECTORIES, "boot"), gnu=True
)
UBUNTU = BaseSystem(
    "Ubuntu", "24.04 LTS", (*IMAGE_DIRECTORIES, *_EXTRA_DIRECTORIES, "boot"), gnu=True
)

# The size, base system and version variable of each well-known image.
IMAGES = {
    "nginx": (72, DEBIAN, "NGINX_VERSION"), "httpd": (58, DEBIAN, "HTTPD_VERSION"),
    "redis": (45, DEBIAN, "REDIS_VERSION"), "postgres": (158, DEBIAN, "PG_VERSION"),
    "mysql": (240, DEBIAN, "MYSQL_VERSION"), "mariadb": (125, UBUNTU, "MARIADB_VERSION"),
    "mongo": (280, UBUNTU, "MONGO_VERSION"), "rabbitmq": (110, UBUNTU, "RABBITMQ_VERSION"),
    "memcached": (33, DEBIAN, "MEMCACHED_VERSION"), "wordpress": (235, DEBIAN, "PHP_VERSION"),
    "python": (380, DEBIAN, "PYTHON_VERSION"), "node": (400, DEBIAN, "NODE_VERSION"),
    "perl": (340, DEBIAN, "PERL_VERSION"), "golang": (300, DEBIAN, "GOLANG_VERSION"),
    "php": (180, DEBIAN, "PHP_VERSION"), "ruby": (370, DEBIAN, "RUBY_VERSION"),
    "debian": (48, DEBIAN, ""), "ubuntu": (30, UBUNTU, ""), "alpine": (3.8, ALPINE, ""),
    "busybox": (2.2, BUSYBOX, ""), "curl": (9.6, ALPINE, ""), "hello-world": (0.01, BUSYBOX, ""),
    "pause": (0.32, BUSYBOX, ""), "agnhost": (53, ALPINE, ""), "etcd": (59, BUSYBOX, ""),
    "coredns": (22, BUSYBOX, ""), "netshoot": (200, ALPINE, ""), "bash": (6, ALPINE, ""),
    "jessie-dnsutils": (74, DEBIAN, ""), "dnsutils": (74, DEBIAN, ""),
}  # fmt: skip
# Other names under which vendors publish a well-known server.
ALIASES = {
    "nginx-unprivileged": "nginx",
    "nginx-slim": "nginx",
    "postgresql": "postgres",
    "mongodb": "mongo",
    "gb-redis-follower": "redis",
    "gb-redisslave": "redis",
}
# The servers that vendors package with files and scripts of their own.
REPACKAGED = (
    "nginx", "httpd", "redis", "postgres", "mysql", "mariadb", "mongo", "rabbitmq", "memcached",
    "etcd",
)  # fmt: skip
# The namespaces whose images have the official contents.
OFFICIAL_NAMESPACES = ("", "library", "e2e-test-images", "nginx", "nginxinc")
# Language images, which can run any program.
LANGUAGES = ("python", "node", "perl", "golang", "php", "ruby", "wordpress")
# The approximate size of an Alpine variant relative to the standard image.
ALPINE_SIZE_RATIO = 0.4
# The document roots of web servers, and the path of nginx's configuration.
DOCUMENT_ROOTS = {"nginx": "/usr/share/nginx/html", "httpd": "/usr/local/apache2/htdocs"}
CONFIGURATION = "/etc/nginx/nginx.conf"
WELCOME = """<!DOCTYPE html>
<html>
<head>
<title>Welcome to nginx!</title>
</head>
<body>
<h1>Welcome to nginx!</h1>
</body>
</html>
"""
OWN_FILES: dict[str, dict[str, str]] = {
    "nginx": {
        f"{DOCUMENT_ROOTS['nginx']}/index.html": WELCOME,
        f"{DOCUMENT_ROOTS['nginx']}/50x.html": "<h1>An error occurred.</h1>\n",
        CONFIGURATION: "events {}\nhttp {\n    include /etc/nginx/conf.d/*.conf;\n}\n",
        "/etc/nginx/conf.d/default.conf": (
            "server {\n    listen 80;\n    server_name localhost;\n    location / {\n"
            f"        root {DOCUMENT_ROOTS['nginx']};\n        index index.html index.htm;\n    "
            f"}}\n}}\n"
        ),
        "/var/log/nginx/": "",
        "/var/cache/nginx/": "",
    },
    "httpd": {
        f"{DOCUMENT_ROOTS['httpd']}/index.html": "<html><body><h1>It works!</h1></body></html>\n",
        "/usr/local/apache2/logs/": "",
    },
}
# The files of the nginx image that a configuration can include.
NGINX_INCLUDES = {
    f"/etc/nginx/{name}": "# kubelab does not simulate the settings in this file.\n"
    for name in ("mime.types", "fastcgi.conf", "fastcgi_params", "scgi_params", "uwsgi_params")
}
# The kinds of temporary files for which nginx creates a directory when it starts.
NGINX_TEMP_PATHS = {
    "client_body_temp_path": "client_temp",
    "proxy_temp_path": "proxy_temp",
    "fastcgi_temp_path": "fastcgi_temp",
    "uwsgi_temp_path": "uwsgi_temp",
    "scgi_temp_path": "scgi_temp",
}
_DEFAULT_SITE = "/etc/nginx/conf.d/default.conf"
_UNPRIVILEGED_SITE = OWN_FILES["nginx"][_DEFAULT_SITE].replace("listen 80;", "listen 8080;")
OWN_FILES["nginx-unprivileged"] = {
    **OWN_FILES["nginx"],
    CONFIGURATION: "pid /tmp/nginx.pid;\nevents {}\nhttp {\n"
    + "".join(f"    {name} /tmp/{folder};\n" for name, folder in NGINX_TEMP_PATHS.items())
    + "    include /etc/nginx/conf.d/*.conf;\n}\n",
    _DEFAULT_SITE: _UNPRIVILEGED_SITE,
}
OWN_FILES["bitnami/nginx"] = {
    "/app/index.html": WELCOME,
    CONFIGURATION: "events {}\nhttp {\n    include /opt/bitnami/nginx/conf/server_blocks/*.conf;\n"
    + _UNPRIVILEGED_SITE.replace(DOCUMENT_ROOTS["nginx"], "/app")
    + "}\n",
}
# The lines that an image adds to /etc/passwd and to /etc/group.
ACCOUNTS = {
    "agnhost": (
        "user-defined-in-image:x:1000:1000::/home/user-defined-in-image:/bin/sh\n",
        "user-defined-in-image:x:1000:\ngroup-defined-in-image:x:50000:user-defined-in-image\n",
    ),
    "nginx": ("nginx:x:101:101:nginx user:/nonexistent:/bin/false\n", "nginx:x:101:\n"),
}
ACCOUNTS["nginx-unprivileged"] = ACCOUNTS["nginx"]
# The account of an image's program, with its UID, GID and the modes of its directories.
# The first of those is its home.
SERVICE_ACCOUNTS = {
    "curl": ("curl_user", 100, 101, {"/home/curl_user": 0o755}),
    "memcached": ("memcache", 11211, 11211, {"/home/memcache": 0o755}),
    "node": ("node", 1000, 1000, {"/home/node": 0o755}),
    "redis": ("redis", 999, 999, {"/data": 0o755}),
    "postgres": ("postgres", 999, 999, {
        "/var/lib/postgresql": 0o1777, "/var/lib/postgresql/data": 0o1777,
        "/var/run/postgresql": 0o3777,
    }),
    "mysql": ("mysql", 999, 999, {"/var/lib/mysql": 0o1777, "/var/run/mysqld": 0o1777}),
    "mariadb": ("mysql", 999, 999, {"/var/lib/mysql": 0o755, "/run/mysqld": 0o1777}),
    "mongo": ("mongodb", 999, 999, {"/data/db": 0o755, "/data/configdb": 0o755}),
    "rabbitmq": ("rabbitmq", 999, 999, {"/var/lib/rabbitmq": 0o1777}),
}  # fmt: skip
# The IDs that differ in an image's Alpine variant.
ALPINE_IDS = {"postgres": (70, 70), "redis": (999, 1000), "rabbitmq": (100, 101)}


def get_family(reference: ImageReference) -> str:
    """Return the name of the official image that has the same program, such as `postgres`."""
    return ALIASES.get(reference.last, reference.last)


def get_namespace(reference: ImageReference) -> str:
    """Return the path segment before an image's name, such as `library` or `bitnami`."""
    return reference.path.rpartition("/")[0].rpartition("/")[2]


def is_official(reference: ImageReference) -> bool:
    """Check whether an image is one of Docker Hub's official images, or a mirror of one."""
    return get_namespace(reference) == "library"


def is_repackaged(reference: ImageReference) -> bool:
    """Check whether an image is a vendor's own packaging of a well-known server."""
    is_vendor = get_namespace(reference) not in OFFICIAL_NAMESPACES
    return is_vendor and get_family(reference) in REPACKAGED


def is_bitnami(reference: ImageReference) -> bool:
    """Check whether an image is one of Bitnami's."""
    return get_namespace(reference).startswith("bitnami")


def is_known(reference: ImageReference) -> bool:
    """Check whether the programs in an image are known, as they are for kubelab's own images."""
    if reference.last in LANGUAGES or is_repackaged(reference):
        return False
    return get_family(reference) in IMAGES or "kubelab" in reference.path.split("/")


def get_base_system(reference: ImageReference) -> BaseSystem:
    """Return the base system of an image. Unknown images default to BusyBox."""
    if "alpine" in reference.tag:
        return ALPINE
    name = get_family(reference)
    return IMAGES[name][1] if name in IMAGES else BUSYBOX


def get_size_mb(reference: ImageReference) -> float | None:
    """Return the size of a well-known image in MB, or None for other images."""
    if reference.last not in IMAGES:
        return None
    size, system, _ = IMAGES[reference.last]
    return size * ALPINE_SIZE_RATIO if system is not ALPINE and "alpine" in reference.tag else size


def get_version_variable(reference: ImageReference) -> str:
    """Return the environment variable in which an image states its version, if it has one."""
    return IMAGES[reference.last][2] if reference.last in IMAGES else ""


def copy_files(reference: ImageReference) -> dict[str, str]:
    """Return a mutable copy of an image's files. Directory paths end with a slash."""
    names = (f"bitnami/{reference.last}" * is_bitnami(reference), reference.last)
    name = next((name for name in names if name in OWN_FILES), get_family(reference))
    return dict(_build_files(get_base_system(reference), name))


@lru_cache(maxsize=100)
def _build_files(system: BaseSystem, name: str) -> dict[str, str]:
    entries = {f"/{name}/": "" for name in system.directories}
    shell = "/bin/bash" if system.gnu else "/bin/sh"
    users, groups = ACCOUNTS.get(name, ("", ""))
    if name in SERVICE_ACCOUNTS:
        account, uid, gid, folders = SERVICE_ACCOUNTS[name]
        uid, gid = ALPINE_IDS.get(name, (uid, gid)) if system is ALPINE else (uid, gid)
        users += f"{account}:x:{uid}:{gid}::{next(iter(folders))}:/bin/sh\n"
        groups += f"{account}:x:{gid}:\n"
        for folder, mode in folders.items():
            entries[f"{folder}/"] = with_permissions("", mode, (uid, gid))
    entries["/etc/passwd"] = (
        f"root:x:0:0:root:/root:{shell}\n"
        f"nobody:x:65534:65534:nobody:/nonexistent:/bin/false\n{users}"
    )
    entries["/etc/group"] = f"root:x:0:\n{'nogroup' if system.gnu else 'nobody'}:x:65534:\n{groups}"
    if system is not BUSYBOX:
        entries["/etc/os-release"] = (
            f'PRETTY_NAME="{system.name} {system.version}"\nNAME="{system.name}"\n'
            f'VERSION_ID="{system.version.split()[0]}"\nID={system.name.split()[0].lower()}\n'
        )
    return {**entries, **OWN_FILES.get(name, {})}
