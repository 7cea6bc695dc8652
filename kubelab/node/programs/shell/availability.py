"""Which commands a real image contains, for commands that the shell does not implement.

A command that the real image lacks is "not found", as it would be there. For a command that the
image has or may have, that message would be false, so kubelab says that it is not simulated.

Upstream: the applets of BusyBox, and the essential packages of Debian.
"""

from __future__ import annotations

import posixpath
import re
from typing import TYPE_CHECKING

from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.filesystem.disk import with_trailing_slash

if TYPE_CHECKING:
    from kubelab.node.runtime.images import ImageReference
    from kubelab.node.runtime.process import Process

# Commands that both BusyBox and Debian's base image contain.
COMMON_COMMANDS = (
    "adduser addgroup blkid cksum comm dmesg expand factor flock fold getopt groups gunzip gzip "
    "link logger login logname mkfifo mknod more mountpoint nsenter od passwd paste renice "
    "sha512sum shred shuf split stat stty su taskset tty umount unlink unshare who zcat"
)
BUSYBOX_COMMANDS = (
    "arp arping bc brctl bunzip2 bzip2 cal crond crontab dos2unix ftpget fuser hexdump ifconfig "
    "iostat ipcalc less lsmod lsof mpstat ping6 pmap pstree route strings telnet top tree unzip vi "
    "watch whois xxd"
)
DEBIAN_COMMANDS = (
    "apt-cache chsh dpkg findmnt fmt getent groupadd join ldconfig ldd locale lsblk lscpu lsns "
    "base32 csplit mawk numfmt perl pr tput unexpand "
    "useradd userdel usermod"
)
NODE_COMMANDS = (
    "bridge ethtool git iptables-restore poweroff python3 reboot scp shutdown socat strace "
    "systemd-cgls systemd-cgtop tc"
)
# Images that contain many more tools than their base system.
TOOLBOXES = ("netshoot", "dnsutils", "jessie-dnsutils", "agnhost")
# The files that a real kernel provides everywhere, and those that a real node has as well.
KERNEL_FILES = re.compile(
    r"/sys/(block|class|devices|kernel|module)\b|/proc/(\d+($|/(?!root))|self|sys|net|cpuinfo|"
    r"meminfo|loadavg|uptime|version|stat|modules|swaps|cgroups|cmdline|mounts)"
)
NODE_FILES = re.compile(
    r"/opt/cni|(/var)?/run/(containerd|netns|systemd)|/var/lib/(containerd|cni)|"
    r"/var/log/(syslog|kern\.log)|/etc/containerd/config\.toml|/var/lib/etcd/member/wal|/var/lib/kubelet/pki/kubelet\."
)


def lacks_command(process: Process, word: str) -> bool:
    """Check whether the shell implements a command that the container's real image lacks."""
    if word.rpartition("/")[2] != "bash" or process.custom is not None:
        return False
    return base_images.lacks_bash(process.image) and "bash" not in process.packages


def has_getent(image: ImageReference) -> bool:
    """Check whether an image has getent, which comes with the C library and not with BusyBox."""
    is_busybox = base_images.get_base_system(image) is base_images.BUSYBOX
    return not (is_busybox and image.last in base_images.IMAGES)


def has_bind_tools(process: Process) -> bool:
    """Check whether a container's nslookup is BIND's.

    Only BusyBox, and Alpine without the bind-tools package, have another one. An unknown image
    in which a user runs nslookup is most likely a toolbox.
    """
    image = process.image
    if process.system.gnu or image.last in TOOLBOXES or "bind-tools" in process.packages:
        return True
    is_small = image.last in base_images.IMAGES or re.search("busybox|alpine", image.full)
    return not is_small and process.custom is None


def is_standard_command(image: ImageReference, word: str) -> bool:
    """Check whether a command belongs to the base system of an image."""
    name = word.rpartition("/")[2]
    own = DEBIAN_COMMANDS if base_images.get_base_system(image).gnu else BUSYBOX_COMMANDS
    return image.last not in base_images.BARE_IMAGES and name in f"{COMMON_COMMANDS} {own}".split()


def is_unsimulated_node_file(process: Process, path: str) -> bool:
    """Check whether a path is one that a real node has and a simulated one lacks."""
    return process.files.is_mounted("/") and bool(NODE_FILES.match(path))


def explain_missing_file(process: Process, error: str) -> str:
    """Return kubelab's notice for an error about a file that may really exist, or ""."""
    if "no such file" not in error.lower() and "nonexistent" not in error:
        return ""
    match = re.search(r"[ '](/[^\s':]+)", error)
    if match is None:
        return ""
    is_node = process.files.is_mounted("/")
    if is_node and match[1].startswith("/var/lib/minikube/certs"):
        return f"kubelab: {match[1]} is not simulated. The certificates are in /etc/kubernetes/pki."
    host_paths = [
        posixpath.join(mount.host_path, match[1][len(folder) :])
        for mount in process.config.mounts
        if match[1].startswith(folder := with_trailing_slash(mount.container_path))
    ]
    if KERNEL_FILES.match(match[1]) or any(map(NODE_FILES.match, host_paths)):
        return f"kubelab: a real machine may have {match[1]}, but it is not simulated"
    if not process.unknown or process.custom is not None:
        return ""
    if match[1].startswith("/tmp/") or process.files.is_mounted(match[1]):
        return ""
    return f"kubelab: the real image may contain {match[1]}, but its files are not simulated"


def explain_missing(process: Process, word: str) -> str:
    """Return kubelab's notice for a command that may exist in the real image, or else ""."""
    image = process.image
    if image.last in base_images.BARE_IMAGES or lacks_command(process, word):
        return ""
    is_node_command = word in f"{DEBIAN_COMMANDS} {NODE_COMMANDS}".split()
    if is_standard_command(image, word) or (is_node_command and process.files.is_mounted("/")):
        return f"kubelab: the command {word} is not simulated"
    if process.unknown or image.last in TOOLBOXES:
        return f"kubelab: {word} was not run, because the programs in this image are not simulated"
    if process.packages and "/" not in word:
        return f"kubelab: {word} was not run, because installed packages are not simulated"
    return ""
