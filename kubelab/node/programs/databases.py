"""Databases and message queues. All accept connections, and Redis also stores data.

Redis supports its most common commands. It saves its data to its working directory, `/data`, at its
save points and on SIGTERM, or after every write with `appendonly yes`. It loads the data again on
startup. If Redis is killed, it loses everything written since it last saved.

PostgreSQL, MySQL, MariaDB and MongoDB check logins against their users (`database_accounts.py`).
A Redis replica stores nothing, and passes reads on to its primary.

Upstream: the official Docker Hub images. Not simulated: queries and privileges.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from contextlib import suppress
from fnmatch import fnmatchcase
from itertools import pairwise
from typing import Any

from kubelab.network.payloads import GRPC_HEALTH, Exchange, HttpRequest, HttpResponse
from kubelab.node.programs import database_accounts, database_setup, redis_waiters
from kubelab.node.programs.database_accounts import Accounts
from kubelab.node.programs.database_setup import DUMP_FILE
from kubelab.node.programs.logins import AppLogin, Login, LoginResult, PasswordChange
from kubelab.node.programs.redis_protocol import SimpleString, decode, with_password
from kubelab.node.programs.redis_protocol import encode as encoded
from kubelab.node.programs.server_setup import StartRefused, has_official_files, mark_guess
from kubelab.node.runtime.arguments import (
    PORT,
    list_arguments,
    report_ignored,
    report_unused_arguments,
)
from kubelab.node.runtime.filesystem import base_images
from kubelab.node.runtime.filesystem.disk import ACCOUNTS_FILE, normalize_path
from kubelab.node.runtime.filesystem.modes import READ
from kubelab.node.runtime.filesystem.refusals import Cause, LoginFault
from kubelab.node.runtime.filesystem.tar import write_entry
from kubelab.node.runtime.process import Deferred, Process, Server, Unhandled

# A server remembers the latest login of this many pods.
MAX_LOGINS = 1000
NOAUTH = "NOAUTH Authentication required."
WRONGPASS = "WRONGPASS invalid username-password pair or user is disabled."
NEEDLESS_AUTH = "ERR AUTH called without any password configured"
FATAL_CONFIG = "*** FATAL CONFIG FILE ERROR ***"
# Redis saves after this many seconds if there were that many writes, for each pair of numbers.
DEFAULT_SAVE_POINTS = "3600 1 300 100 60 10000"
# The key under which a dump holds the expiration times.
DEADLINES = "\0deadlines"
DAEMON_OPTIONS = {
    "mysql": ("--daemonize", "-D"),
    "mongo": ("--fork",),
    "memcached": ("-d", "--daemon"),
    "rabbitmq": ("-detached",),
}
SERVER_COMMANDS = (
    r"(?:\S*/)?(?:redis-server|postgres|mysqld|mariadbd|mongod|memcached|rabbitmq-server|etcd)"
)
# The Redis settings that are simulated, with their valid values and the error for any other value.
REDIS_SETTINGS = {
    "port": (PORT, "argument couldn't be parsed into an integer"),
    "appendonly": ("yes|no", "argument must be 'yes' or 'no'"),
    "maxmemory": (r"[0-9]{1,18}([kmg]b?|b)?", "argument must be a memory value"),
    "save": (r"(\d+ +\d+( +|$))*|['\"]{2}", "Invalid save parameters"),
    **dict.fromkeys(("replicaof", "slaveof"), (r"\S+ +\d{1,5}|no one", "Invalid master port")),
    **dict.fromkeys(("requirepass", "masterauth", "maxmemory-policy", "include"), (".*", "")),
}
# The Redis commands that only read data, which are the ones that a replica accepts.
READ_COMMANDS = (
    "get mget exists ttl keys dbsize llen lrange hget hgetall hexists hkeys hvals hlen sismember "
    "smembers scard"
)
# Real Redis commands that are not simulated.
UNSIMULATED_COMMANDS = (
    "acl bgsave client cluster command debug decrby eval exec getset hello hmget hmset "
    "lindex lrem memory monitor mset multi persist publish rename replicaof role save scan select "
    "sentinel shutdown slaveof slowlog spop strlen subscribe time type xadd xread zadd zrange"
)


class WrongType(Exception):
    """Raised for a command on a key that holds another type of value."""


class TcpServer(Server):
    """A database or queue that accepts connections on its port and checks passwords."""

    steady = True

    ports = {
        "redis": 6379,
        "postgres": 5432,
        "mysql": 3306,
        "mariadb": 3306,
        "mongo": 27017,
        "memcached": 11211,
        "rabbitmq": 5672,
        "etcd": 2379,
    }
    # Additional HTTP ports for status and management.
    beside = {"etcd": (2381,), "rabbitmq": (15672,)}
    passwords = {
        "postgres": ("POSTGRES_PASSWORD", "POSTGRES_HOST_AUTH_METHOD"),
        "mysql": (
            "MYSQL_ROOT_PASSWORD",
            "MYSQL_ALLOW_EMPTY_PASSWORD",
            "MYSQL_RANDOM_ROOT_PASSWORD",
        ),
    }
    refusals = {
        "postgres": "Error: Database is uninitialized and superuser password is not specified.",
        "mysql": "[ERROR] Database is uninitialized and password option is not specified",
    }

    def __init__(self, name: str) -> None:
        self.name = name
        # What the server has stored, and what its variables ask for.
        self.accounts, self.wanted = Accounts(), Accounts()
        # The latest login of each app and its time, by IP address.
        self.logins: dict[str, tuple[AppLogin, int]] = {}

    def start(self, process: Process) -> None:
        mark_guess(process)
        if "--version" in process.argv:
            # The entrypoint sets nothing up for this option.
            process.log(f"kubelab: the version banner of {process.config.image} is not simulated")
            process.exit(0)
            return
        try:
            self._check(process, database_setup.run_entrypoint, database_setup.check_user)
            self._open_data(process)
        except StartRefused as refusal:
            process.write(f"{refusal}\n")
            process.exit(refusal.exit_code)
            return
        port = self.read_port(process)
        process.listen(port)
        declared = [port for port, protocol in process.config.ports if protocol == "TCP"]
        # A vendor's image may be configured for other ports.
        for other in (*self.beside.get(self.name, ()), *(declared if process.unknown else ())):
            process.listen(other)
        process.log(f"{self.name}: ready to accept connections on port {port}")
        if self.is_daemon(process):
            process.daemonize()

    def _check(self, process: Process, *steps: Callable[[Process, str], None]) -> None:
        """Take steps of the official image's startup. Raises StartRefused."""
        for step in steps if has_official_files(process, self.name) else ():
            # In an opened cluster, the server had already passed this point.
            with suppress(*[StartRefused] * process.is_resumed):
                step(process, self.name)

    def _open_data(self, process: Process) -> None:
        """Read the server's data, or create it on the first start. Raises StartRefused."""
        path = self.get_accounts_path(process)
        self.wanted = database_accounts.read_accounts(process, self.name)
        if stored := Accounts.parse((path and process.files.text(path)) or ""):
            self.accounts = stored
            database_setup.check_data_version(process, self.name, stored.version)
        else:
            self._check(process, database_setup.check_database_exists)
            names = self.passwords.get(self.name)
            if names and not process.unknown and not process.get_setting(*names):
                process.files.record_refusal(Cause.MISSING_VARIABLE, names[0])
                raise StartRefused(self.refusals[self.name])
            self._check(process, database_setup.check_new_directory)
            self._initialize(process)
        self._check(process, database_setup.check_files)

    def is_daemon(self, process: Process) -> bool:
        """Check whether the server has been told to move to the background."""
        return not set(process.argv).isdisjoint(DAEMON_OPTIONS.get(self.name, ()))

    def read_port(self, process: Process) -> int:
        """Return the port on the command line or the default one, and report other arguments."""
        option = rf"(?:--port[ =]|-c ?port=)({PORT})\b"
        report_unused_arguments(
            process, SERVER_COMMANDS, option, *DAEMON_OPTIONS.get(self.name, ())
        )
        match = re.search(option, " ".join(process.argv))
        return int(match[1]) if match else self.ports[self.name]

    def get_accounts_path(self, process: Process) -> str:
        """Return the file that keeps the accounts, if the data directory is on a volume."""
        folder = process.env.get("PGDATA") or database_setup.DATA_DIRECTORIES.get(self.name, "")
        return f"{folder}/{ACCOUNTS_FILE}" if folder and process.files.is_mounted(folder) else ""

    def _initialize(self, process: Process) -> None:
        """Create the users and databases that the environment asks for."""
        version = database_setup.get_data_version(process, self.name)
        self.accounts = Accounts(dict(self.wanted.passwords), self.wanted.databases, version)
        is_random = process.get_setting(*database_accounts.RANDOM_PASSWORD)
        if is_random and self.name in ("mysql", "mariadb"):
            process.log(f"GENERATED ROOT PASSWORD: {self.accounts.passwords['root']}")
        self._store_accounts(process)

    def _store_accounts(self, process: Process) -> None:
        with suppress(OSError):
            if path := self.get_accounts_path(process):
                write_entry(process.files, path, self.accounts.dump())

    def save_state(self) -> str:
        # Without a volume, a changed password exists only here.
        return self.accounts.dump() if self.accounts.altered else ""

    def restore_state(self, process: Process, state: str) -> None:
        self.accounts = Accounts.parse(state) or self.accounts

    def list_ignored_passwords(self) -> list[tuple[str, str]]:
        """Return each user whose variable has changed since the data was created, with its name."""
        stored, wanted = self.accounts, self.wanted
        return [
            (user, variable)
            for user, variable in wanted.variables.items()
            if stored.passwords.get(user) not in (None, wanted.passwords[user])
            and user not in stored.altered
        ]

    def accept_handshake(self, process: Process, port: int, request: HttpRequest) -> bool:
        return True

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        if isinstance(payload, Login | AppLogin):
            return self._log_in(process, payload)
        if isinstance(payload, PasswordChange):
            return self._change_password(process, payload)
        if self.name == "etcd" and payload == GRPC_HEALTH and port not in self.beside["etcd"]:
            return "SERVING"
        return HttpResponse(200, "ok", tls=payload.tls) if type(payload) is HttpRequest else "ok"

    def _log_in(self, process: Process, request: Login | AppLogin) -> LoginResult:
        peer = process.peer[0]
        if isinstance(request, AppLogin):
            self.logins.pop(peer, None)
            self.logins[peer] = request, process.now
            if len(self.logins) > MAX_LOGINS:
                del self.logins[next(iter(self.logins))]
        result = self.check_login(process, request, peer)
        if result.error:
            process.log(result.error)
        return result

    def check_login(self, process: Process, request: Login | AppLogin, peer: str) -> LoginResult:
        """Judge a login from an IP address, without any effect."""
        login, protocol = request if isinstance(request, AppLogin) else (request, "")
        stored = self.accounts
        if protocol not in ("", "mysql" if self.name == "mariadb" else self.name):
            error = f"the server does not speak the protocol of {protocol}"
            return LoginResult((), error, LoginFault.OTHER_PROTOCOL, self.name)
        if protocol and (result := self._check_url(process, login)):
            return result
        error = database_accounts.find_error(process, self.name, stored, login, peer)
        if not error:
            return LoginResult(stored.databases)
        return database_accounts.explain_error(
            error,
            login,
            stored,
            self.wanted,
            is_on_disk=bool(self.get_accounts_path(process)),
            is_trusted=self.name == "postgres" and peer == process.ip,
        )

    def _check_url(self, process: Process, login: Login) -> LoginResult | None:
        """Judge what only matters to an app that goes on to query. Return None if nothing does."""
        users, may_have_others = self.accounts.passwords, database_accounts.may_have_others(process)
        if may_have_others and login.user and login.user not in {**users, **self.wanted.passwords}:
            # An app usually has a user of its own, which kubelab has not seen being created.
            return LoginResult(self.accounts.databases)
        if self.name != "mongo":
            return None
        error = "MongoServerError: Authentication failed."
        if users and not login.user:
            error = "MongoServerError: Command find requires authentication"
            return LoginResult((), error, LoginFault.NO_PASSWORD)
        if login.user and not users and not self.wanted.passwords:
            return LoginResult((), error, LoginFault.UNKNOWN_USER, login.user)
        if login.user in users and login.database not in ("", "admin") and not may_have_others:
            return LoginResult((), error, LoginFault.AUTH_SOURCE, login.user)
        return None

    def _change_password(self, process: Process, change: PasswordChange) -> LoginResult:
        accounts, user = self.accounts, change.user
        if user in accounts.passwords:
            accounts.passwords[user] = change.new_password
            accounts.altered = tuple(dict.fromkeys((*accounts.altered, user)))
            self._store_accounts(process)
            process.note_effect("data")
            return LoginResult(accounts.databases)
        if not accounts.passwords or database_accounts.may_have_others(process):
            return LoginResult(error=f"kubelab: the password of {user} is not simulated")
        errors = {
            "postgres": f'ERROR:  role "{user}" does not exist',
            "mongo": f"MongoServerError: User {user}@admin not found",
        }
        default = f"ERROR 1396 (HY000): Operation ALTER USER failed for '{user}'@'%'"
        return LoginResult(error=errors.get(self.name, default))


class Redis(TcpServer):
    """Redis, with strings, counters, lists, hashes, sets and expiration.

    A hash is stored as a dictionary of strings, and a set as a dictionary of empty strings.
    """

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.held: dict[str, Any] = {}
        # When each temporary key expires, and the time of the current command, in nanoseconds.
        self.deadlines: dict[str, int] = {}
        self.now = 0
        self.waiters = redis_waiters.Waiters()
        self.saved_ns = self.unsaved_writes = 0
        # When the next snapshot is due, if one is scheduled.
        self.snapshot_ns: int | None = None
        self.settings = {"maxmemory": "0", "maxmemory-policy": "noeviction", "appendonly": "no"}

    def _open_data(self, process: Process) -> None:
        if error := self._load_settings(process):
            raise StartRefused(error)
        # The option `dir` is not simulated, and names a directory that may well be writable.
        if self.settings["appendonly"] == "yes" and "dir" not in self.settings:
            self._check(process, database_setup.check_append_directory)
        self.saved_ns = process.now
        self.load_keys(_read_dump(process))
        process.become((f"redis-server *:{self.settings.get('port', self.ports['redis'])}",))

    def is_daemon(self, process: Process) -> bool:
        return self.settings.get("daemonize") == "yes"

    def signal(self, process: Process, name: str) -> type[Unhandled] | None:
        if name == "SIGTERM" and self._list_save_points():
            self._save(process)
        result = super().signal(process, name)
        if process.exited:
            self.waiters.disconnect(process)
        return result

    def timer(self, process: Process, name: str) -> None:
        if name == redis_waiters.TIMER:
            self.waiters.wake(process, self.held)
        else:
            self._save(process)

    def _save(self, process: Process) -> None:
        self.saved_ns, self.unsaved_writes, self.snapshot_ns = process.now, 0, None
        if self.held or _read_dump(process):
            try:
                process.files.write(f"{process.working_dir}/{DUMP_FILE}", self.save_state())
            except OSError:
                process.log(f"Failed opening the RDB file {DUMP_FILE} for saving")

    def _list_save_points(self) -> list[tuple[int, int]]:
        """Return the seconds and the number of writes of each save point."""
        pairs = re.findall(r"([0-9]{1,9}) +([0-9]{1,9})", self.settings["save"])
        return [(int(seconds), int(writes)) for seconds, writes in pairs]

    def _record_write(self, process: Process) -> None:
        """Save now, or schedule a snapshot for the first save point that has enough writes."""
        process.note_effect("data")
        if self.settings["appendonly"] == "yes":
            self._save(process)
            return
        self.unsaved_writes += 1
        points = self._list_save_points()
        waits = [seconds for seconds, writes in points if self.unsaved_writes >= writes]
        if waits and (due := self.saved_ns + min(waits) * 10**9) != self.snapshot_ns:
            self.snapshot_ns = due
            process.after(max(0, due - process.now) / 1e9, "snapshot", background=True)

    def restore_state(self, process: Process, state: str) -> None:
        """Put back the keys of a saved cluster, which Redis may not have written to disk yet."""
        self.load_keys(state)
        if self.save_state() != (_read_dump(process) or "{}"):
            self._record_write(process)

    def save_state(self) -> str:
        return json.dumps({**self.held, DEADLINES: self.deadlines} if self.deadlines else self.held)

    def load_keys(self, dump: str) -> None:
        self.held = json.loads(dump) if dump else {}
        self.deadlines = self.held.pop(DEADLINES, {})

    def _load_settings(self, process: Process) -> str:
        """Read the configuration file and the command line, and return a fatal error or ""."""
        settings, name = self.settings, ""
        if base_images.is_bitnami(process.image):
            settings["requirepass"] = process.get_setting("REDIS_PASSWORD")
        elif process.image.last.startswith("gb-"):
            # The guestbook's followers have the name of their primary built in.
            primary = "redis-leader" if "follower" in process.image.last else "redis-master"
            settings["replicaof"] = f"{primary} 6379"
        ignored, words = [], list_arguments(process)
        for word, following in zip(words, (*words[1:], "--"), strict=False):
            # This happens if a shell expands an empty variable. Only `save` may stand alone.
            is_bare = word[2:] in REDIS_SETTINGS and word != "--save" and following[:2] == "--"
            if word.startswith("--") and is_bare and not process.is_resumed:
                return f"{FATAL_CONFIG}\n>>> '{word[2:]}'\nwrong number of arguments"
            if word.startswith("--"):
                name, _, value = word[2:].partition(" ")
                settings[name := name.lower()] = value
            elif name and name != "include":
                settings[name] = f"{settings[name]} {word}".strip()
            elif (
                text := process.files.text(normalize_path(word, process.working_dir))
            ) is not None:
                path = normalize_path(word, process.working_dir)
                if not process.files.try_access(path, READ) and not process.is_resumed:
                    return f"Fatal error, can't open config file '{word}': Permission denied"
                self._read_configuration(text)
            elif not re.fullmatch(rf"{SERVER_COMMANDS}|\S*entrypoint\.sh", word):
                if not process.unknown and process.custom is None and word.endswith(".conf"):
                    process.files.record_missing(word, normalize_path(word, process.working_dir))
                    return (
                        f"Fatal error, can't open config file '{word}': No such file or directory"
                    )
                ignored.append(word)
        if settings.get("port") == "0":
            # Redis then listens only on its TLS port or its socket.
            ignored.append(f"--port {settings.pop('port')}")
        for name, value in settings.items():
            pattern, reason = REDIS_SETTINGS.get(name, (".*", ""))
            if name == "port" and value.isdecimal():
                reason = "argument must be between 0 and 65535 inclusive"
            if not re.fullmatch(pattern, value, re.IGNORECASE | re.DOTALL):
                return f"{FATAL_CONFIG}\n>>> '{name} \"{value}\"'\n{reason}"
        ignored += [f"--{name}" for name in settings if name not in REDIS_SETTINGS]
        report_ignored(process, " ".join(ignored))
        settings.setdefault("save", DEFAULT_SAVE_POINTS)
        settings["maxmemory"] = _parse_size(settings["maxmemory"])
        return ""

    def _read_configuration(self, text: str) -> None:
        for key, value in re.findall(r"^[ \t]*([^\s#]\S*)(.*)", text, re.MULTILINE):
            key, value = key.lower(), value.strip().strip("\"'")
            # Each `save` line adds a save point, and an empty one removes them all.
            earlier = self.settings.get(key, "") if key == "save" and value else ""
            self.settings[key] = f"{earlier} {value}".strip()

    def read_port(self, process: Process) -> int:
        return int(self.settings.get("port", self.ports[self.name]))

    @property
    def primary(self) -> tuple[str, int] | None:
        """The host and port of the server that this one replicates, if any."""
        text = self.settings.get("replicaof") or self.settings.get("slaveof", "")
        match = re.fullmatch(r"(\S+) +([0-9]{1,5})", text)
        return (match[1], int(match[2])) if match else None

    def handle(self, process: Process, flow: int, port: int, payload: Any) -> None:
        """Let a blocking pop wait, or pass a read on to the primary."""
        words = _split_request(str(payload))[1]
        if words[0].lower() == redis_waiters.WAIT_COMMAND:
            self.waiters.add(process, flow, words[3:], int(words[2]))
            self.waiters.wake(process, self.held)
            return
        command = encoded(words)
        request = with_password(command, self.settings.get("masterauth", ""))
        process.ask(str(flow), "connect", *(self.primary or ()), "TCP", request)

    def answered(self, process: Process, key: str, result: Any) -> None:
        """Return the primary's reply to the client."""
        if isinstance(result, Exchange) and not result.error:
            process.respond(int(key), result.body)
        else:
            text = "-kubelab: this replica reads from its primary, which is unreachable\r\n"
            process.respond(int(key), text)

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        if isinstance(payload, AppLogin):
            return self._log_in(process, payload)
        password, words = _split_request(str(payload or "PING"))
        if not words:
            return "-ERR Protocol error\r\n"
        self.now = process.now
        self.do_del(*(key for key, deadline in self.deadlines.items() if deadline <= self.now))
        name, args = words[0].lower(), words[1:]
        required = self.settings.get("requirepass", "")
        if required and password != required:
            if password is None:
                return f"-{NOAUTH}\r\n"
            return f"-{WRONGPASS}\r\n"
        if name == "auth":
            return "+OK\r\n" if required else f"-{NEEDLESS_AUTH}\r\n"
        command = getattr(self, f"do_{name}", None)
        is_blocking = name == redis_waiters.WAIT_COMMAND
        if is_blocking:
            command = self._pop_or_wait
        if name == "config" and len(args) == 2 and args[0].lower() == "get":
            return encoded(self.setting(process, args[1]))
        if name in ("blpop", "brpop"):
            return (
                f"-kubelab: the Redis command {name.upper()} is simulated only in Python apps\r\n"
            )
        if name == "config" or name in UNSIMULATED_COMMANDS.split():
            return f"-kubelab: the Redis command {name.upper()} is not simulated\r\n"
        if command is None:
            return f"-ERR unknown command '{words[0]}'\r\n"
        is_write = name not in ("ping", "info", *READ_COMMANDS.split())
        if self.primary and is_write:
            return "-READONLY You can't write against a read only replica.\r\n"
        if self.primary and name in READ_COMMANDS.split():
            return Deferred
        try:
            result = command(*args)
        except WrongType:
            return "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n"
        except TypeError:
            return f"-ERR wrong number of arguments for '{name}' command\r\n"
        except ValueError:
            return "-ERR value is not an integer or out of range\r\n"
        if result is Deferred:
            return Deferred
        # A blocking pop that has timed out has changed nothing.
        if is_write and not (is_blocking and result is None):
            self._record_write(process)
            self.waiters.wake(process, self.held)
        return encoded(result)

    def _check_url(self, process: Process, login: Login) -> LoginResult:
        required = self.settings.get("requirepass", "")
        # Other users come from access control lists, which are not simulated.
        if login.password == required or login.user not in ("", "default"):
            return LoginResult()
        if not required:
            return LoginResult((), NEEDLESS_AUTH, LoginFault.NEEDLESS_PASSWORD)
        if not login.password:
            return LoginResult((), NOAUTH, LoginFault.NO_PASSWORD)
        return LoginResult((), WRONGPASS, LoginFault.WRONG_PASSWORD)

    def _pop_or_wait(
        self, side: str, deadline: str, *keys: str
    ) -> list[str | None] | type[Deferred] | None:
        """Pop from the first list that has an element. Without one, wait until the deadline."""
        has_expired = int(deadline) != 0 and int(deadline) <= self.now
        for key in keys:
            if self._value(key, []):
                return [key, self._pop(key, 0 if side == "LPOP" else -1)]
        return None if has_expired else Deferred

    def _pop(self, key: str, index: int) -> str | None:
        elements: list[str] = self._value(key, [])
        # Redis keeps no empty list.
        if len(elements) == 1:
            self.do_del(key)
        return elements.pop(index) if elements else None

    def setting(self, process: Process, name: str) -> list[str]:
        """Handle CONFIG GET."""
        return [name, self.settings[name]] if name in self.settings else []

    # Commands. Their return values are encoded in the Redis protocol.

    def do_ping(self, text: str = "") -> Any:
        return text or SimpleString("PONG")

    def _value(self, key: str, empty: Any, *, create: bool = False) -> Any:
        """Return a key's value, or `empty` if it has none. Raises WrongType."""
        value = self.held.setdefault(key, empty) if create else self.held.get(key, empty)
        if type(value) is not type(empty):
            raise WrongType
        return value

    def do_set(self, key: str, value: str, *options: str) -> Any:
        flags = [option.upper() for option in options]
        if ("NX" in flags and key in self.held) or ("XX" in flags and key not in self.held):
            return None
        units = {"EX": 10**9, "PX": 10**6}
        lifetimes = [int(n) * units[flag] for flag, n in pairwise(flags) if flag in units]
        self.held[key] = value
        self.deadlines.pop(key, None)
        if lifetimes:
            self.deadlines[key] = self.now + lifetimes[0]
        return SimpleString("OK")

    def do_setex(self, key: str, seconds: str, value: str) -> Any:
        return self.do_set(key, value, "EX", seconds)

    def do_setnx(self, key: str, value: str) -> int:
        return self.do_set(key, value, "NX") is not None

    def do_get(self, key: str) -> Any:
        return self._value(key, "") if key in self.held else None

    def do_mget(self, *keys: str) -> list[str | None]:
        return [value if isinstance(value, str) else None for value in map(self.held.get, keys)]

    def do_append(self, key: str, text: str) -> int:
        self.held[key] = self._value(key, "") + text
        return len(self.held[key])

    def do_expire(self, key: str, seconds: str) -> int:
        if key in self.held:
            self.deadlines[key] = self.now + int(seconds) * 10**9
        return key in self.held

    def do_ttl(self, key: str) -> int:
        if key in self.deadlines:
            return round((self.deadlines[key] - self.now) / 1e9)
        return -1 if key in self.held else -2

    def do_del(self, *keys: str) -> int:
        for key in keys:
            self.deadlines.pop(key, None)
        return sum(self.held.pop(key, None) is not None for key in keys)

    def do_exists(self, *keys: str) -> int:
        return sum(key in self.held for key in keys)

    def do_incr(self, key: str, step: str = "1") -> int:
        self.held[key] = str(int(self._value(key, "0")) + int(step))
        return int(self.held[key])

    do_incrby = do_incr

    def do_decr(self, key: str) -> int:
        return self.do_incr(key, "-1")

    def do_keys(self, pattern: str) -> list[str]:
        return [key for key in self.held if fnmatchcase(key, pattern)]

    def do_dbsize(self) -> int:
        return len(self.held)

    def do_flushall(self) -> Any:
        self.held, self.deadlines = {}, {}
        return SimpleString("OK")

    do_flushdb = do_flushall

    def do_rpush(self, key: str, *values: str) -> int:
        self._value(key, [], create=True).extend(values)
        return len(self.held[key])

    def do_lpush(self, key: str, *values: str) -> int:
        self.held[key] = [*reversed(values), *self._value(key, [])]
        return len(self.held[key])

    def do_lpop(self, key: str) -> Any:
        return self._pop(key, 0)

    def do_rpop(self, key: str) -> Any:
        return self._pop(key, -1)

    def do_llen(self, key: str) -> int:
        return len(self._value(key, []))

    def do_lrange(self, key: str, first: str, last: str) -> list[str]:
        end = None if last == "-1" else int(last) + 1
        return list(self._value(key, []))[int(first) : end]

    def do_ltrim(self, key: str, first: str, last: str) -> Any:
        self._value(key, [])[:] = self.do_lrange(key, first, last)
        return SimpleString("OK")

    def do_hset(self, key: str, *words: str) -> int:
        if not words or len(words) % 2:
            raise TypeError
        fields = self._value(key, {}, create=True)
        before = len(fields)
        fields.update(zip(words[::2], words[1::2], strict=True))
        return len(fields) - before

    def do_hget(self, key: str, field: str) -> Any:
        return self._value(key, {}).get(field)

    def do_hgetall(self, key: str) -> list[str]:
        return [word for pair in self._value(key, {}).items() for word in pair]

    def do_hincrby(self, key: str, field: str, step: str) -> int:
        value = int(self.do_hget(key, field) or 0) + int(step)
        self.do_hset(key, field, str(value))
        return value

    def do_hdel(self, key: str, *names: str) -> int:
        fields = self._value(key, {})
        present = [name for name in dict.fromkeys(names) if name in fields]
        for name in present:
            del fields[name]
        if not fields:
            self.do_del(key)
        return len(present)

    def do_hexists(self, key: str, field: str) -> int:
        return field in self._value(key, {})

    def do_hkeys(self, key: str) -> list[str]:
        return list(self._value(key, {}))

    def do_hvals(self, key: str) -> list[str]:
        return list(self._value(key, {}).values())

    def do_hlen(self, key: str) -> int:
        return len(self._value(key, {}))

    def do_sadd(self, key: str, *members: str) -> int:
        return self.do_hset(key, *(word for member in members for word in (member, "")))

    do_srem, do_sismember, do_smembers, do_scard = do_hdel, do_hexists, do_hkeys, do_hlen

    def do_info(self, *_: str) -> str:
        if self.primary:
            return f"# Replication\r\nrole:slave\r\nmaster_host:{self.primary[0]}\r\n"
        return "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n"


def _read_dump(process: Process) -> str:
    return process.files.text(f"{process.working_dir}/{DUMP_FILE}") or ""


def _split_request(text: str) -> tuple[str | None, list[str]]:
    """Return the password of a leading AUTH command, if there is one, and the command to run."""
    words = _split_command(text)
    if len(words) < 2 or words[0].lower() != "auth":
        return None, words
    rest = text[len(encoded(words)) :] if text.startswith("*") else text.partition("\n")[2]
    return words[-1], _split_command(rest) or words


def _split_command(text: str) -> list[str]:
    """Split a command, which is either a RESP array or a line of words."""
    try:
        words = decode(text) if text.startswith("*") else text.split()
    except ValueError:
        return []
    return [str(word) for word in words] if isinstance(words, list) else []


def _parse_size(text: str) -> str:
    """Convert a size such as 2mb to bytes."""
    for unit, factor in (("kb", 1 << 10), ("mb", 1 << 20), ("gb", 1 << 30)):
        if text.lower().endswith(unit) and text[:-2].isdecimal():
            return str(int(text[:-2]) * factor)
    return text


def format_reply(text: str) -> str:
    """Format a reply as redis-cli prints it when stdout is not a terminal."""
    lines = text.split("\r\n")
    kept = [line[line[:1] in ("+", "-", ":") :] for line in lines if line[:1] not in ("$", "*")]
    return "\n".join(kept).rstrip("\n")
