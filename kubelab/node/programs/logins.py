"""What a client sends to log in to a database, what the server replies, and database URLs.

Upstream: the connection URLs of libpq, MySQL, MongoDB and Redis. Not simulated: TLS, and all
options but libpq's `user` and `password` and MongoDB's `authSource`.
"""

from __future__ import annotations

import re
from typing import NamedTuple
from urllib.parse import parse_qs, unquote, urlsplit

from kubelab.node.runtime.custom_images.description import DATABASE_URL
from kubelab.node.runtime.filesystem.refusals import Cause, LoginFault
from kubelab.node.runtime.process import Process

# The server that each scheme speaks to, with its default port and user.
SCHEMES = {
    "postgres": ("postgres", 5432, "postgres"),
    "postgresql": ("postgres", 5432, "postgres"),
    "mysql": ("mysql", 3306, "root"),
    "mariadb": ("mysql", 3306, "root"),
    "mongodb": ("mongo", 27017, ""),
    "redis": ("redis", 6379, ""),
}
# Of any other protocol, only the connection is simulated. These have a usual port.
OTHER_URL = re.compile(r"(?!(?:https?|tcp)://)([a-z][a-z0-9+.:-]{0,40})://", re.IGNORECASE)
OTHER_PORTS = {
    "amqp": 5672, "amqps": 5671, "rediss": 6379, "nats": 4222, "kafka": 9092, "mqtt": 1883,
    "mqtts": 8883, "memcached": 11211, "smtp": 25, "smtps": 465, "ldap": 389, "ldaps": 636,
    "ws": 80, "wss": 443, "mongodb+srv": 27017, "jdbc:postgresql": 5432, "jdbc:mysql": 3306,
    "jdbc:mariadb": 3306,
}  # fmt: skip
# libpq and JDBC also take a login from the options, in which an `@` ends no password.
LOGIN_OPTIONS = re.compile(r"[?;&]\w{0,20}(?:user|pass|pwd)\w{0,20}=.*", re.IGNORECASE | re.DOTALL)


class Login(NamedTuple):
    """A client's attempt to log in to a database. The response is a `LoginResult`."""

    user: str = ""
    password: str = ""
    database: str = ""
    # Whether the client uses the server's Unix socket.
    is_local: bool = False

    def __repr__(self) -> str:
        return f"login as {self.user}" if self.user else "login"


class AppLogin(NamedTuple):
    """The login of an app, which will use the same one again. An empty `protocol` suits any."""

    login: Login
    protocol: str = ""

    def __repr__(self) -> str:
        return repr(self.login)


class PasswordChange(NamedTuple):
    """A statement such as `ALTER USER`, from a client that has logged in."""

    user: str
    new_password: str

    def __repr__(self) -> str:
        return f"a new password for {self.user}"


class LoginResult(NamedTuple):
    """The names of the server's databases, or its error for a refused login.

    Attributes:
        fault: The reason for the refusal, which the error usually keeps to itself.
        subject: The user, the database or the program that the fault is about.
        variable: The server's variable that the client agrees with, but that its data does not.
    """

    databases: tuple[str, ...] = ()
    error: str = ""
    fault: LoginFault | None = None
    subject: str = ""
    variable: str = ""

    @property
    def values(self) -> dict[str, object]:
        """The values of a refusal with the cause `LOGIN_REFUSED`."""
        statement = "db.changeUserPassword" if self.variable.startswith("MONGO") else "ALTER USER"
        return {str(self.fault): True, "variable": self.variable, "statement": statement}


class DatabaseUrl(NamedTuple):
    """A parsed URL. `shown` is the URL without its password and its options.

    There is no `request` if the protocol is not simulated.
    """

    host: str
    port: int
    request: AppLogin | None
    shown: str


def parse_database_url(url: str) -> DatabaseUrl | None:
    """Parse the URL of a database or a broker. Return None for HTTP and TCP. Raises ValueError."""
    match = DATABASE_URL.match(url)
    if match is None:
        return _parse_other_url(url)
    protocol, port, user = SCHEMES[match[1]]
    parts = urlsplit(url)
    if "@" in "".join(urlsplit(LOGIN_OPTIONS.sub("", url))[2:]):
        raise ValueError("a character of the password is not percent-encoded")
    user, database = unquote(parts.username or "") or user, unquote(parts.path.strip("/"))
    password, options = unquote(parts.password or ""), parse_qs(parts.query)
    if protocol == "postgres":
        user, password = options.get("user", [user])[-1], options.get("password", [password])[-1]
        database = database or user
    elif protocol == "mongo":
        # MongoDB looks for the user in this database.
        database = options.get("authSource", [database])[0]
    request = AppLogin(Login(user, password, database), protocol)
    return DatabaseUrl(parts.hostname or "localhost", parts.port or port, request, hide_login(url))


def _parse_other_url(url: str) -> DatabaseUrl | None:
    match = OTHER_URL.match(url)
    if match is None:
        return None
    parts = urlsplit("//" + re.split("[,;]", remove_login(url[match.end() :]))[0])
    port = parts.port or OTHER_PORTS.get(match[1].lower())
    if not port:
        raise ValueError("the URL has no port, and its scheme has no usual one")
    return DatabaseUrl(parts.hostname or "localhost", port, None, hide_login(url))


def remove_login(text: str) -> str:
    """Return what follows a URL's scheme without a login, whether before the host or in options."""
    return LOGIN_OPTIONS.sub("", text).rpartition("@")[2]


def hide_login(url: str) -> str:
    """Return a URL without its user and password, and a database's also without its options."""
    scheme, separator, rest = url.partition("://")
    if not separator:
        return url
    if not OTHER_URL.match(url):
        # The path of an ordinary URL may have an `@` too.
        has_login = re.match(r"[^/?]*@|[^/?:]*:(?!\d*(?:[/?]|$)).*@", rest)
        return f"{scheme}://{remove_login(rest) if has_login else LOGIN_OPTIONS.sub('', rest)}"
    address, slash, database = remove_login(rest).partition("?")[0].partition("/")
    # If the host is missing, the password stands where the port would.
    address = re.sub(r":(?!\d+(?:,|$)).*", "", address)
    return f"{scheme}://{address}{slash}{database}"


def record_refused_login(process: Process, result: LoginResult) -> None:
    """Record the server's reason as the cause of whatever the client now does about it."""
    if result.fault:
        process.files.record_refusal(Cause.LOGIN_REFUSED, result.subject, **result.values)
