"""The parts of apt and dpkg that a Kubernetes upgrade needs.

Installed packages are recorded in dpkg's status file. The available versions come from the
repositories in `/etc/apt/sources.list.d`, as of the last `apt-get update`. Packages unrelated to
Kubernetes are not simulated.

Upstream: the repositories at pkgs.k8s.io, one for each minor version.
"""

from __future__ import annotations

import fnmatch
import re
from typing import Any

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.kubeadm import packages
from kubelab.node.kubeadm.packages import (
    DPKG,
    KUBERNETES_PACKAGES,
    LISTS,
    RELEASES,
    REVISION,
    SOURCES,
    Package,
)

READING_LISTS = "Reading package lists... Done\n"
BUILDING_TREE = (
    f"{READING_LISTS}Building dependency tree... Done\nReading state information... Done\n"
)
HELD_ERROR = "E: Held packages were changed and -y was used without --allow-change-held-packages."
DOWNGRADE_ERROR = "E: Packages were downgraded and -y was used without --allow-downgrades."
# Installation guides ask for these packages, whose programs every node has or does not need.
PREREQUISITES = (
    "apt-transport-https ca-certificates conntrack containerd curl dnsutils etcd-client gnupg gpg "
    "iproute2 ipset iptables ipvsadm jq nftables openssl socat wget"
)
VERSION_ADVICE = f"Use the installed packages, or Kubernetes {' or '.join(RELEASES)}."
APT = Syntax(
    "allow-change-held-packages allow-downgrades",
    harmless="y|yes|assume-yes q|quiet no-install-recommends only-upgrade",
)


def _load_installed(script: Any) -> dict[str, Package]:
    return packages.parse_dpkg_status(script.files.text(DPKG) or "")


def _save_installed(script: Any, installed: dict[str, Package]) -> None:
    script.files.write(DPKG, packages.format_dpkg_status(installed))


def _get_configured_repositories(script: Any) -> list[str]:
    """Return the minor versions whose repositories are configured, and report other sources."""
    files, minors = script.process.runtime.disk.read_files(SOURCES.rpartition("/")[0]), []
    text = "\n".join(files[path] for path in sorted(files) if path.endswith(".list"))
    for url in re.findall(r"^[^#\n]*?(https?://\S+)", text, re.MULTILINE):
        match = re.search(r"/core:/stable:/v([\d.]+)/deb", url)
        if match and not _is_too_old(match[1]):
            minors.append(match[1])
        else:
            script.error(NotSimulated(f"the repository {url}", VERSION_ADVICE).describe("apt"))
    return minors


def _is_too_old(version: str) -> bool:
    """Check whether a version precedes all simulated releases."""
    minor = _get_version_key(version)[:2]
    return len(minor) == 2 and minor < min(map(_get_version_key, RELEASES))


def _get_downloaded_repositories(script: Any) -> list[str]:
    """Return the minor versions whose package lists have been downloaded."""
    return [minor for minor in RELEASES if script.files.is_file(LISTS.format(minor))]


def _get_available_versions(script: Any) -> list[tuple[str, str]]:
    """Return the installable Kubernetes versions, newest first, each with its minor version."""
    return [
        (f"{release}-{REVISION}", minor)
        for minor in reversed(_get_downloaded_repositories(script))
        for release in reversed(RELEASES[minor])
    ]


def _get_version_key(version: str) -> list[int]:
    return [int(part) for part in re.findall(r"\d+", version)]


def apt_get(script: Any, args: list[str]) -> int:
    """Run `apt-get update`, `apt-get install [-y] NAME[=VERSION]…` or `apt-get upgrade`."""
    verb, rest = APT.require_subcommand(args, ("update", "install", "upgrade", "dist-upgrade"))
    options = APT.parse(rest)
    if verb == "update":
        return _update_package_lists(script)
    if verb in ("upgrade", "dist-upgrade"):
        held_packages = [
            name
            for name, held_packages in _load_installed(script).items()
            if _is_held(held_packages)
        ]
        kept = "The following packages have been kept back:\n" + f"  {' '.join(held_packages)}\n"
        end = f"0 upgraded, 0 newly installed, 0 to remove and {len(held_packages)} not upgraded.\n"
        script.write(
            f"{BUILDING_TREE}Calculating upgrade... Done\n{kept if held_packages else ''}{end}"
        )
        return 0
    return _install_packages(script, options.operands, options)


def _update_package_lists(script: Any) -> int:
    """Download the package lists of all repositories."""
    wanted, errors = _get_configured_repositories(script), []
    for minor in _get_downloaded_repositories(script):
        script.files.remove(LISTS.format(minor))
    script.write("Hit:1 http://deb.debian.org/debian trixie InRelease\n")
    for number, minor in enumerate(wanted, 2):
        url = packages.REPOSITORY.format(minor).rstrip("/")
        if minor not in RELEASES:
            script.write(f"Err:{number} {url}  InRelease\n  403  Forbidden\n")
            errors.append(f"E: The repository '{url}  InRelease' is not signed.")
            continue
        script.files.make_directory(LISTS.rpartition("/")[0])
        script.files.write(LISTS.format(minor), "")
        script.write(f"Get:{number} {url}  InRelease [1,227 B]\n")
    script.write(READING_LISTS)
    for line in errors:
        script.error(line)
    return 100 if errors else 0


def _is_held(package: Package) -> bool:
    return package["Status"].startswith("hold")


def _install_packages(script: Any, names: list[str], options: Options) -> int:
    """Install the requested or newest version of each package."""
    installed, chosen = _load_installed(script), dict[str, tuple[str, str]]()
    available = _get_available_versions(script)
    script.write(BUILDING_TREE)
    for name, _, wanted in (word.partition("=") for word in names):
        if name in PREREQUISITES.split():
            script.error(f"kubelab: skipped {name}, which needs no installation on this node")
            continue
        if name not in installed:
            raise NotSimulated(f"the package {name}", verdict="unknown or not simulated")
        if name not in KUBERNETES_PACKAGES or not (wanted or available):
            script.write(f"{name} is already the newest version ({installed[name]['Version']}).\n")
            continue
        if _is_too_old(wanted):
            raise NotSimulated(f"{name} {wanted}", VERSION_ADVICE)
        fits = [row for row in available if fnmatch.fnmatchcase(row[0], wanted or "*")]
        if not fits:
            script.error(f"E: Version '{wanted}' for '{name}' was not found")
            return 100
        chosen[name] = fits[0]
        if wanted:
            version, minor = fits[0]
            place = f"isv:kubernetes:core:stable:v{minor}:pkgs.k8s.io [amd64]"
            script.write(f"Selected version '{version}' ({place}) for '{name}'\n")
    changed = {name: row for name, row in chosen.items() if row[0] != installed[name]["Version"]}
    for name in [name for name in chosen if name not in changed]:
        script.write(f"{name} is already the newest version ({installed[name]['Version']}).\n")
    return _change_versions(
        script, installed, {name: row[0] for name, row in changed.items()}, options
    )


def _change_versions(
    script: Any, installed: dict[str, Package], changed: dict[str, str], options: Options
) -> int:
    """Replace installed packages with other versions."""
    older = [
        n
        for n, v in changed.items()
        if _get_version_key(v) < _get_version_key(installed[n]["Version"])
    ]
    held_packages = [name for name in changed if _is_held(installed[name])]
    newer = [name for name in changed if name not in older]
    for about, names in (
        ("held packages will be changed", held_packages),
        ("packages will be DOWNGRADED", older),
        ("packages will be upgraded", newer),
    ):
        if names:
            script.write(f"The following {about}:\n  {' '.join(names)}\n")
    counts = f"{len(changed) - len(older)} upgraded, 0 newly installed, "
    more = f"{len(older)} downgraded, " if older else ""
    script.write(f"{counts}{more}0 to remove and 0 not upgraded.\n")
    for wrong, flag, text in (
        (held_packages, "allow-change-held-packages", HELD_ERROR),
        (older, "allow-downgrades", DOWNGRADE_ERROR),
    ):
        if wrong and flag not in options:
            script.error(text)
            return 100
    for name, version in changed.items():
        before = installed[name]["Version"]
        script.write(
            f"Preparing to unpack .../{name}_{version}_amd64.deb ...\n"
            f"Unpacking {name} ({version}) over ({before}) ...\n"
        )
        installed[name]["Version"] = version
    script.write("".join(f"Setting up {name} ({v}) ...\n" for name, v in changed.items()))
    _save_installed(script, installed)
    return 0


def apt_mark(script: Any, args: list[str]) -> int:
    """Run `apt-mark hold|unhold NAME…` or `apt-mark showhold`."""
    verb, rest = Syntax().require_subcommand(args, ("hold", "unhold", "showhold"))
    names = Syntax().parse(rest).operands
    installed = _load_installed(script)
    if verb == "showhold":
        script.write(
            "".join(f"{name}\n" for name in sorted(installed) if _is_held(installed[name]))
        )
        return 0
    for name in names:
        if name not in installed:
            script.error(f"E: Unable to locate package {name}")
            return 100
        already = _is_held(installed[name]) == (verb == "hold")
        installed[name]["Status"] = f"{'hold' if verb == 'hold' else 'install'} ok installed"
        if already:
            script.write(f"{name} was already {'set' if verb == 'hold' else 'not'} on hold.\n")
        else:
            script.write(
                f"{name} set on hold.\n" if verb == "hold" else f"Canceled hold on {name}.\n"
            )
    _save_installed(script, installed)
    return 0


def apt_cache(script: Any, args: list[str]) -> int:
    """Run `apt-cache madison NAME` or `apt-cache policy NAME`."""
    verb, rest = Syntax().require_subcommand(args, ("madison", "policy"))
    for name in Syntax().parse(rest).operands:
        if name not in KUBERNETES_PACKAGES:
            raise NotSimulated(f"the repository of {name}")
        available = _get_available_versions(script)
        places = [packages.REPOSITORY.format(minor).rstrip("/") for _, minor in available]
        rows = list(zip(available, places, strict=True))
        if verb == "madison":
            script.write("".join(f"{name:>10} | {v} | {url}  Packages\n" for (v, _), url in rows))
            continue
        current = _load_installed(script)[name]["Version"]
        newest = available[0][0] if available else current
        script.write(f"{name}:\n  Installed: {current}\n  Candidate: {newest}\n  Version table:\n")
        for (version, _), url in rows:
            mark = "***" if version == current else "   "
            script.write(f" {mark} {version} 500\n        500 {url}  Packages\n")
    return 0


def apt(script: Any, args: list[str]) -> int:
    """Run `apt list --installed`, or pass the command on to apt-get or apt-cache."""
    if args[:1] == ["list"]:
        patterns = Syntax("installed").parse(args[1:]).operands or ["*"]
        for name, package in sorted(_load_installed(script).items()):
            if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns):
                script.write(f"{name}/now {package['Version']} amd64 [installed]\n")
        return 0
    return (apt_cache if args[:1] == ["policy"] else apt_get)(script, args)


def dpkg(script: Any, args: list[str]) -> int:
    """Run `dpkg -l [NAME…]` or `dpkg -s NAME`."""
    options = Syntax("l|list s|status", harmless="no-pager").parse(args)
    installed, names = _load_installed(script), options.operands
    if "s" in options:
        for name in names:
            if name not in installed:
                script.error(f"dpkg-query: package '{name}' is not installed")
                return 1
            script.write("".join(f"{key}: {value}\n" for key, value in installed[name].items()))
        return 0
    rows = [
        name
        for name in sorted(installed)
        if not names or any(fnmatch.fnmatch(name, pattern) for pattern in names)
    ]
    if not rows:
        script.error(f"dpkg-query: no packages found matching {' '.join(names)}")
        return 1
    width = max(map(len, rows))
    script.write(
        "Desired=Unknown/Install/Remove/Purge/Hold\n"
        "| Status=Not/Inst/Conf-files/Unpacked/halF-conf/Half-inst/trig-aWait/Trig-pend\n"
        "|/ Err?=(none)/Reinst-required (Status,Err: uppercase=bad)\n"
    )
    head = ("Name", "Version", "Architecture", "Description")
    for mark, row in (
        ("||/", head),
        *(
            (
                "hi " if _is_held(installed[name]) else "ii ",
                (name, installed[name]["Version"], "amd64", installed[name]["Description"]),
            )
            for name in rows
        ),
    ):
        script.write(f"{mark} {row[0]:{width}} {row[1]:23} {row[2]:12} {row[3]}\n")
    return 0


def kubelet(script: Any, args: list[str]) -> int:
    """Run `kubelet --version`."""
    if "version" in Syntax("version").parse(args):
        script.write(f"Kubernetes {packages.get_installed_version(script.files.text(DPKG))}\n")
        return 0
    script.error(
        "kubelet: running the kubelet directly is not simulated; use systemctl to start and stop it"
    )
    return 1


COMMANDS = {
    "apt-get": apt_get,
    "apt-mark": apt_mark,
    "apt-cache": apt_cache,
    "apt": apt,
    "dpkg": dpkg,
    "kubelet": kubelet,
}
