"""The load testing tools `hey` and `ab`.

Each command parses its options, hands the run to the load generator (`kubelab/addons/load`), and
prints the result in the layout of the real tool. Both keep a fixed number of requests in flight, so
their rate drops when the server slows down. Response sizes and connection phases are not simulated,
and the lines about them are left out.

Upstream: github.com/rakyll/hey, and ApacheBench from the Apache HTTP Server.
"""

from __future__ import annotations

import math
import re
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.api.formats import durations
from kubelab.node.programs.shell.language.control import WAIT
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.work import (
    MAX_CONNECTIONS,
    MAX_RPS,
    MAX_TIMEOUT_SECONDS,
    STAND_IN_NOTE,
    Benchmark,
    BenchmarkResult,
    check_url,
    describe_sampling,
)
from kubelab.sim.kernel import SECOND

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

MAX_REQUESTS = 10_000_000
MAX_SECONDS = 86_400
HEY = Syntax(
    "n= c= q= z= t= m= H= d= D= T= A= host= disable-keepalive",
    harmless="cpus= disable-compression disable-redirects",
    ignored="a= h2",
    style="go",
)
AB = Syntax("n= c= t= s= m= H= p= T= C= k i", harmless="r q l d S", ignored="A=")
HEY_USAGE = (
    "Usage: hey [-n requests] [-c workers] [-q rate] [-z duration] [-t timeout] [-m method] "
    "[-H header] [-host host] [-disable-keepalive] <url>"
)
AB_USAGE = (
    "Usage: ab [-n requests] [-c concurrency] [-t timelimit] [-s timeout] [-k] [-r] [-m method] "
    "[-H header] http[s]://hostname[:port]/path"
)
HEY_ERRORS = {
    "timeout": "context deadline exceeded (Client.Timeout exceeded while awaiting headers)",
    "refused": "dial tcp {host}: connect: connection refused",
    "reset": "read: connection reset by peer",
    "dns": "dial tcp: lookup {host}: no such host",
    "tls": "http: server gave HTTP response to HTTPS client",
}
AB_ERRORS = {
    "timeout": "apr_pollset_poll: The timeout specified has expired (70007)",
    "refused": "apr_socket_recv: Connection refused (111)",
    "reset": "apr_socket_recv: Connection reset by peer (104)",
    "dns": "apr_sockaddr_info_get() for {host}: Name or service not known (670002)",
    "tls": "SSL handshake failed (1).",
}
NOT_SIMULATED = "kubelab does not simulate load on this server"


class BenchmarkOptions:
    """The options and the URL of a command line. Raises ValueError for invalid ones."""

    def __init__(self, script: Script, tool: str, syntax: Syntax, args: list[str]) -> None:
        options = syntax.parse(args)
        syntax.report_ignored(options, tool, script.error)
        self.values, urls = {name: options.get(name) for name in options.values}, options.operands
        lines = options.get_all("H") + [f"Host:{host}" for host in options.get_all("host")]
        names = {"T": "Content-Type", **({"A": "Accept"} if tool == "hey" else {"C": "Cookie"})}
        lines += [
            f"{names[key]}:{'; '.join(options.get_all(key))}" for key in names if key in options
        ]
        self.body = options.get("d") if tool == "hey" else ""
        if path := options.get("D") or options.get("p"):
            text = script.files.text(normalize_path(path, script.directory))
            if text is None:
                raise ValueError(f"could not open the data file {path}: No such file or directory")
            self.body = text
        pairs = (line.partition(":") for line in lines)
        self.headers = [(name.strip(), text.strip()) for name, _, text in pairs]
        if len(urls) != 1:
            raise ValueError(f"expected one URL, got {len(urls)}")
        self.url = check_url(urls[0])

    def get_number(self, name: str, default: float, least: float, most: float) -> float:
        """Return the value of a numeric option."""
        text = self.values.get(name)
        if text is None:
            return default
        if not re.fullmatch(r"[0-9]{1,12}(\.[0-9]+)?", text) or not least <= float(text) <= most:
            raise ValueError(f"-{name} must be a number from {least} to {most}, got '{text}'")
        return float(text)


def _start(script: Script, benchmark: Benchmark) -> type[WAIT]:
    script.pending = ("benchmark", benchmark.tool, benchmark.url, str(benchmark.workers))
    script.process.runtime.ask(script.process, script.key, "benchmark", benchmark.url, benchmark)
    return WAIT


def hey(script: Script, args: list[str]) -> int | type[WAIT]:
    """Run `hey [OPTIONS] URL`."""
    try:
        options = BenchmarkOptions(
            script, "hey", HEY, [re.sub(r"^(-[nctq])(?=[0-9]+$)", r"\1=", word) for word in args]
        )
        workers = int(options.get_number("c", 50, 1, MAX_CONNECTIONS))
        requests = int(options.get_number("n", 200, 1, MAX_REQUESTS))
        seconds = durations.parse_go(options.values.get("z", "0")) / SECOND
        if not 0 <= seconds <= MAX_SECONDS:
            raise ValueError(f"-z must be at most 24h, got '{options.values['z']}'")
        if not seconds and requests < workers:
            raise ValueError("-n cannot be less than -c.")
        benchmark = Benchmark(
            "hey",
            options.url,
            workers,
            # Each worker sends the same number of requests, so hey rounds down.
            requests=0 if seconds else requests // workers * workers,
            seconds=seconds,
            worker_rps=options.get_number("q", 0, 0, MAX_RPS),
            timeout=options.get_number("t", 20, 0, MAX_TIMEOUT_SECONDS) or MAX_TIMEOUT_SECONDS,
            keepalive="disable-keepalive" not in options.values,
            method=options.values.get("m", "GET").upper(),
            body=options.body,
            headers=tuple(options.headers),
        )
    except NotSimulated:
        raise
    except ValueError as error:
        script.error(f"hey: {error}\n{HEY_USAGE}")
        return 1
    return _start(script, benchmark)


def ab(script: Script, args: list[str]) -> int | type[WAIT]:
    """Run `ab [OPTIONS] URL`."""
    try:
        options = BenchmarkOptions(script, "ab", AB, args)
        values = options.values
        seconds = options.get_number("t", 0, 0, MAX_SECONDS)
        requests = int(options.get_number("n", 50_000 if seconds else 1, 1, MAX_REQUESTS))
        workers = int(options.get_number("c", 1, 1, MAX_CONNECTIONS))
        if not urlsplit(options.url).path:
            raise ValueError("invalid URL")
        if workers > requests:
            raise ValueError("Cannot use concurrency level greater than total number of requests")
        benchmark = Benchmark(
            "ab",
            options.url,
            workers,
            requests=requests,
            seconds=seconds,
            timeout=options.get_number("s", 30, 1, MAX_TIMEOUT_SECONDS),
            keepalive="k" in values,
            method=values.get("m", "POST" if "p" in values else "HEAD" if "i" in values else "GET"),
            body=options.body,
            headers=tuple(options.headers),
        )
    except NotSimulated:
        raise
    except ValueError as error:
        script.error(f"ab: {error}\n{AB_USAGE}")
        return 22
    script.write(
        f"This is ApacheBench, Version 2.3\n\nBenchmarking {urlsplit(options.url).hostname} "
    )
    script.write("(be patient)\n")
    return _start(script, benchmark)


def print_report(script: Script, result: BenchmarkResult, tool: str, url: str, workers: str) -> int:
    """Print the result of a run and return the tool's exit code."""
    if result.problem:
        script.error(f"{tool}: {result.problem}")
        return 1
    if result.reaches_stand_in:
        script.write(f"kubelab: {STAND_IN_NOTE}\n")
    if result.sampled:
        script.write(f"kubelab: {describe_sampling(result.sampled, result.requests)}\n")
    elif result.statuses and not result.reaches_app:
        script.error(
            "kubelab: the pods log only a few sample requests, so their logs do not show how this "
            "load was balanced"
        )
    if tool == "hey":
        script.write("\n".join(_hey_report(result, url)) + "\n")
        return 0
    if result.errors and not result.statuses:
        text = AB_ERRORS.get(result.errors[0][0], NOT_SIMULATED)
        script.error(text.format(host=urlsplit(url).hostname))
        return 1
    script.write("\n".join(_ab_report(result, url, int(workers))) + "\n")
    return 0


def _compute_percentile(result: BenchmarkResult, percent: int) -> float:
    remaining = math.ceil(sum(count for _, count in result.histogram) * percent / 100)
    for latency, count in result.histogram:
        remaining -= count
        if remaining <= 0:
            return min(max(latency, result.fastest), result.slowest)
    return 0.0


def _hey_report(result: BenchmarkResult, url: str) -> list[str]:
    lines = ["", "Summary:", f"  Total:\t{result.seconds:.4f} secs"]
    if result.statuses:
        lines += [
            f"  Slowest:\t{result.slowest:.4f} secs",
            f"  Fastest:\t{result.fastest:.4f} secs",
            f"  Average:\t{result.mean:.4f} secs",
        ]
    lines += [f"  Requests/sec:\t{result.rps:.4f}", ""]
    if result.statuses:
        width, counts = (result.slowest - result.fastest) / 10, [0] * 11
        for latency, count in result.histogram:
            index = math.ceil((latency - result.fastest) / width - 1e-3) if width > 1e-9 else 0
            counts[min(10, max(0, index))] += count
        lines.append("Response time histogram:")
        for index, count in enumerate(counts):
            bar = "■" * round(40 * count / max(counts))
            lines.append(f"  {result.fastest + index * width:.3f} [{count}]\t|{bar}")
        lines += ["", "Latency distribution:"]
        percents = (10, 25, 50, 75, 90, 95, 99)
        lines += [f"  {p}% in {_compute_percentile(result, p):.4f} secs" for p in percents]
        lines += ["", "Status code distribution:"]
        lines += [f"  [{status}]\t{count} responses" for status, count in result.statuses]
        lines.append("")
    if result.errors:
        lines.append("Error distribution:")
        for error, count in result.errors:
            text = HEY_ERRORS.get(error, NOT_SIMULATED).format(host=urlsplit(url).netloc)
            lines.append(f'  [{count}]\tGet "{url}": {text}')
    return lines


def _ab_report(result: BenchmarkResult, url: str, workers: int) -> list[str]:
    parts = urlsplit(url)
    per_request = 1000 / result.rps if result.rps else 0.0
    unsuccessful = sum(count for status, count in result.statuses if not 200 <= status < 300)
    fields = [
        ("Server Hostname", parts.hostname),
        ("Server Port", parts.port or (443 if parts.scheme == "https" else 80)),
        ("Document Path", parts.path),
        ("Concurrency Level", workers),
        ("Time taken for tests", f"{result.seconds:.3f} seconds"),
        ("Complete requests", result.requests),
        ("Failed requests", sum(count for _, count in result.errors)),
        *([("Non-2xx responses", unsuccessful)] if unsuccessful else []),
        ("Requests per second", f"{result.rps:.2f} [#/sec] (mean)"),
        ("Time per request", f"{per_request * workers:.3f} [ms] (mean)"),
        ("Time per request", f"{per_request:.3f} [ms] (mean, across all concurrent requests)"),
    ]
    return [
        "",
        *(f"{name + ':':<24}{value}" for name, value in fields),
        "",
        "Percentage of the requests served within a certain time (ms)",
        *(
            f" {p:3}% {_compute_percentile(result, p) * 1000:6.0f}"
            for p in (50, 66, 75, 80, 90, 95, 98, 99)
        ),
        f" 100% {result.slowest * 1000:6.0f} (longest request)",
    ]


COMMANDS = {"hey": hey, "ab": ab}
