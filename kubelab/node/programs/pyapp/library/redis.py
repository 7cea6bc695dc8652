"""The `redis` client for an app. It sends each command to the simulated Redis over the network.

Upstream: redis-py. Not simulated: pipelines, publish and subscribe, scripts, and more than one
database.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

from kubelab.network.payloads import Exchange
from kubelab.node.programs import redis_protocol, redis_waiters
from kubelab.node.programs.pyapp.library import clients
from kubelab.node.programs.pyapp.library.attributes import define_exception
from kubelab.node.programs.pyapp.library.system import OUTPUT
from kubelab.node.programs.pyapp.tasks import (
    ArgumentNotSimulated,
    NetworkRequest,
    NotSimulated,
    get_current_run,
)

if TYPE_CHECKING:
    from kubelab.node.programs.pyapp.interpreter import Interpreter

RedisError = define_exception("redis.exceptions.RedisError", Exception)
RedisConnectionError = define_exception("redis.exceptions.ConnectionError", RedisError)
RedisTimeoutError = define_exception("redis.exceptions.TimeoutError", RedisError)
ResponseError = define_exception("redis.exceptions.ResponseError", RedisError)
DataError = define_exception("redis.exceptions.DataError", RedisError)

# Commands whose arguments and replies need no conversion.
_PLAIN = (
    "get append exists ttl dbsize lpush rpush lpop rpop llen lrange hget hdel hkeys hvals hlen "
    "sadd srem scard sismember"
)
_BOOLEAN = "ping setex setnx expire flushall flushdb ltrim hexists"

Keys = str | bytes | Iterable[str | bytes]


class Redis:
    def __init__(
        self,
        host: str = "localhost",
        port: int = 6379,
        db: int | str = 0,
        password: str | None = None,
        socket_timeout: float | None = None,
        socket_connect_timeout: float | None = None,
        decode_responses: bool = False,
        **options: Any,
    ) -> None:
        self._host, self._port, self._decode = host, port, decode_responses
        if db and str(db) != "0":
            OUTPUT.write(f"kubelab: Redis database {db} shares its keys with all others here\n")
        self._password = password
        self._timeout = socket_timeout or socket_connect_timeout
        self._read_timeout = socket_timeout
        if options.get("connection_pool") is not None:
            vars(self).update(vars(options["connection_pool"]))

    @classmethod
    def from_url(cls, url: str, **options: Any) -> Redis:
        parts = urlsplit(url)
        return cls(
            parts.hostname or "localhost",
            parts.port or 6379,
            **{"db": parts.path.strip("/"), "password": parts.password, **options},
        )

    def execute_command(self, *words: object) -> Any:
        return self._execute(
            partial(clients.connect, self._host, self._port, timeout=self._timeout), words
        )

    def _execute(self, send: Callable[[str], Exchange], words: Iterable[object]) -> object:
        address = f"{self._host}:{self._port}"
        payload = redis_protocol.encode([_encode_argument(word) for word in words])
        payload = redis_protocol.with_password(payload, self._password or "")
        try:
            reply = send(payload).body
        except TimeoutError:
            raise RedisTimeoutError("Timeout connecting to server") from None
        except OSError as error:
            text = f"Error {error.errno} connecting to {address}. {error.strerror or error}."
            raise RedisConnectionError(text) from None
        if reply.startswith("-"):
            raise ResponseError(reply[1:].strip().removeprefix("ERR "))
        try:
            return self._convert_reply(redis_protocol.decode(reply))
        except ValueError:
            raise RedisConnectionError(f"Protocol Error: {address} is not a Redis server") from None

    def _convert_reply(self, value: object) -> object:
        if isinstance(value, list):
            return [self._convert_reply(item) for item in value]
        if isinstance(value, str) and not self._decode:
            return value.encode("utf-8", "surrogateescape")
        return value

    def __getattr__(self, name: str) -> Any:
        if name in f"{_PLAIN} {_BOOLEAN}".split():
            return partial(self._call, name)
        if name.startswith("_"):
            raise AttributeError(name)
        methods = [one for one in vars(Redis) if not one.startswith("_")]
        choices = ", ".join(sorted([*methods, *_PLAIN.split(), *_BOOLEAN.split()]))
        raise NotSimulated(
            f"the Redis client's method {name!r} is not simulated; you can use {choices}"
        )

    def _call(self, command: str, /, *words: object, **options: object) -> object:
        if command in ("lpop", "rpop") and (len(words) == 2 or "count" in options):
            raise ArgumentNotSimulated(f"{command} with a count is not simulated; pop in a loop")
        if options:
            raise ArgumentNotSimulated(
                f"keyword arguments of the Redis client's {command} are not simulated; pass "
                f"{', '.join(options)} by position"
            )
        reply = self.execute_command(command, *words)
        return bool(reply) if command in _BOOLEAN.split() else reply

    def set(
        self,
        name: str,
        value: object,
        ex: object = None,
        px: object = None,
        nx: bool = False,
        **others: object,
    ) -> bool | None:
        if others:
            raise ArgumentNotSimulated(
                f"the Redis client's set simulates only ex, px and nx, got {', '.join(others)}"
            )
        options = (*(("EX", ex) if ex else ()), *(("PX", px) if px else ()), *("NX",) * nx)
        return True if self.execute_command("SET", name, value, *options) else None

    def blpop(self, keys: Keys, timeout: float | None = 0) -> tuple[object, ...] | None:
        return self._wait_for_element("LPOP", keys, timeout)

    def brpop(self, keys: Keys, timeout: float | None = 0) -> tuple[object, ...] | None:
        return self._wait_for_element("RPOP", keys, timeout)

    def _wait_for_element(
        self, side: str, keys: Keys, timeout: float | None
    ) -> tuple[object, ...] | None:
        names = [keys] if isinstance(keys, (str, bytes)) else list(keys)
        if not names:
            raise ResponseError(f"wrong number of arguments for 'b{side.lower()}' command")
        wanted = _parse_timeout(timeout)
        # As in redis-py, `socket_timeout` also ends a command that is meant to block.
        seconds = min(filter(None, (wanted, self._read_timeout)), default=0)
        run = get_current_run()
        deadline_ns = (
            run.perform_once(lambda: run.process.now) + round(seconds * 1e9) if seconds else 0
        )
        reply = self._execute(
            self._send_and_wait, (redis_waiters.WAIT_COMMAND, side, deadline_ns, *names)
        )
        if isinstance(reply, list):
            return tuple(reply)
        if seconds != wanted:
            raise RedisTimeoutError(f"Timeout reading from {self._host}:{self._port}")
        return None

    def _send_and_wait(self, payload: str) -> Exchange:
        seconds = redis_waiters.HOLD_SECONDS + 5.0
        arguments = ("connect", str(self._host), int(self._port), "TCP", payload, seconds)
        try:
            return clients.send_request(
                NetworkRequest(arguments, repeat_on=redis_waiters.ASK_AGAIN)
            )
        except TimeoutError:
            # A server that is killed closes a real connection, which workers expect to handle.
            raise RedisConnectionError(f"No connection to {self._host}:{self._port}.") from None

    def incr(self, name: str, amount: int = 1) -> Any:
        return self.execute_command("INCRBY", name, amount)

    def decr(self, name: str, amount: int = 1) -> Any:
        return self.incr(name, -amount)

    incrby, decrby = incr, decr

    def delete(self, *names: str) -> Any:
        return self.execute_command("DEL", *names)

    def keys(self, pattern: str = "*") -> Any:
        return self.execute_command("KEYS", pattern)

    def mget(self, keys: str | list[str], *more: str) -> Any:
        return self.execute_command("MGET", *(keys if isinstance(keys, list) else [keys]), *more)

    def hset(
        self,
        name: str,
        key: str | None = None,
        value: object = None,
        mapping: Mapping[str, object] | None = None,
    ) -> Any:
        fields = {**({} if key is None else {key: value}), **(mapping or {})}
        return self.execute_command("HSET", name, *(w for pair in fields.items() for w in pair))

    def hincrby(self, name: str, key: str, amount: int = 1) -> Any:
        return self.execute_command("HINCRBY", name, key, amount)

    def hgetall(self, name: str) -> dict[object, object]:
        words = self.execute_command("HGETALL", name)
        return dict(zip(words[::2], words[1::2], strict=True))

    def smembers(self, name: str) -> Any:
        return {*self.execute_command("SMEMBERS", name)}

    def close(self) -> None:
        pass


def _parse_timeout(timeout: float | None) -> float:
    try:
        seconds = float(_encode_argument(timeout or 0))
    except ValueError:
        seconds = math.nan
    if seconds < 0:
        raise ResponseError("timeout is negative")
    if not math.isfinite(seconds * 1e9):
        raise ResponseError("timeout is not a float or out of range")
    return seconds


def _encode_argument(value: object) -> str:
    if isinstance(value, timedelta):
        return str(int(value.total_seconds()))
    if isinstance(value, bytes):
        return value.decode("utf-8", "surrogateescape")
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        raise DataError(
            f"Invalid input of type: {type(value).__name__!r}. "
            "Convert to a bytes, string, int or float first."
        )
    return str(value)


def build_exceptions_module(interpreter: Interpreter) -> dict[str, object]:
    errors = (RedisError, RedisConnectionError, RedisTimeoutError, ResponseError, DataError)
    return {error.__name__: error for error in errors}


def build_redis_module(interpreter: Interpreter) -> dict[str, object]:
    return {
        **build_exceptions_module(interpreter),
        "exceptions": interpreter.import_simulated("redis.exceptions"),
        "Redis": Redis,
        "StrictRedis": Redis,
        "ConnectionPool": Redis,
        "from_url": Redis.from_url,
    }
