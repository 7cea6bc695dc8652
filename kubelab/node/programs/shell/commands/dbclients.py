"""The command-line clients of databases, such as psql, mysql, mongosh and redis-cli.

Each connects to a server, by default the one in its own pod, and logs in. It then runs the
statements on its command line or, if there are none, those on stdin. A client is called again after
each response and each line of input, and keeps its state in `script.heard`.

Upstream: the clients in the official Docker Hub images. Of SQL, only selecting a number, listing
the databases and changing a password are simulated.
"""

from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple
from urllib.parse import unquote, urlsplit

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.programs import databases, redis_protocol
from kubelab.node.programs.logins import Login, LoginResult, PasswordChange, record_refused_login
from kubelab.node.programs.shell.language.control import AGAIN, READ
from kubelab.node.programs.shell.language.invocation import build_environment

if TYPE_CHECKING:
    from kubelab.network.payloads import Exchange
    from kubelab.node.programs.shell.language.script import Script


class ClientProgram(NamedTuple):
    """A client program, with its output on success and its output and exit code on failure."""

    port: int
    works: str
    fails: str
    code: int = 1


_PSQL = 'psql: error: connection to server at "{host}", port {port} failed: '
_MYSQL = "ERROR 2003 (HY000): Can't connect to MySQL server on '{host}:{port}' (111)"
CLIENTS = {
    "pg_isready": ClientProgram(
        5432, "{host}:{port} - accepting connections\n", "{host}:{port} - no response", 2
    ),
    "psql": ClientProgram(5432, "", _PSQL + "{reason}", 2),
    "mysqladmin": ClientProgram(
        3306, "mysqld is alive\n", "mysqladmin: connect to server at '{host}' failed"
    ),
    "healthcheck.sh": ClientProgram(3306, "", "healthcheck connect failed"),
    "mysql": ClientProgram(3306, "", _MYSQL),
    "mongosh": ClientProgram(27017, "", "MongoNetworkError: connect ECONNREFUSED {host}:{port}"),
    "rabbitmq-diagnostics": ClientProgram(
        5672,
        "Ping succeeded\n",
        "Error: unable to perform an operation on node",
        69,
    ),
    "redis-cli": ClientProgram(6379, "", "Could not connect to Redis at {host}:{port}: {reason}"),
}
UNKNOWN_HOST = {
    "psql": (
        'psql: error: could not translate host name "{host}" to address: Name or service not known'
    ),
    "mysql": "ERROR 2005 (HY000): Unknown MySQL server host '{host}' (-2)",
    "mongosh": "MongoNetworkError: getaddrinfo ENOTFOUND {host}",
}
ALIASES = {
    "mariadb": "mysql",
    "mariadb-admin": "mysqladmin",
    "mongo": "mongosh",
    "rabbitmqctl": "rabbitmq-diagnostics",
}
_POSTGRES = Syntax("host|h= port|p= user|U|username= database|d|dbname=")
_MYSQL_LOGIN = Syntax(
    "host|h= port|P= user|u= password|p=?",
    harmless="protocol= S|socket= connect-timeout|connect_timeout= s|silent skip-ssl ssl-mode= "
    "default-character-set= no-defaults",
    ignored="defaults-file= defaults-extra-file= wait|w=?",
)
OPTIONS = {
    "psql": _POSTGRES.extend(
        "command|c= file|f= tuples-only|t W|password l|list A|no-align",
        harmless="q|quiet w|no-password X|no-psqlrc v|set|variable= 1|single-transaction",
    ),
    "pg_isready": _POSTGRES.extend("quiet|q", harmless="t|timeout="),
    "mysql": _MYSQL_LOGIN.extend(
        "database|D= execute|e= skip-column-names|N", harmless="B|batch r|raw f|force"
    ),
    "mysqladmin": _MYSQL_LOGIN,
    "healthcheck.sh": Syntax(harmless="connect innodb_initialized su-mysql su= no-defaults"),
    "mongosh": Syntax(
        "host= port= user|u|username= password|p= eval= file|f=",
        harmless="quiet norc authenticationDatabase= disableImplicitSessions",
    ),
    "rabbitmq-diagnostics": Syntax("host|n|node= port=", harmless="q|quiet s|silent t|timeout="),
    "redis-cli": Syntax(
        "host|h= port|p= password|a|pass= u= n= user= raw",
        harmless="no-auth-warning c",
        stops_after=1,
    ),
}
# The commands of the administration tools that only check whether the server responds.
HEALTH_CHECKS = {
    "mysqladmin": "ping|status|version",
    "rabbitmq-diagnostics": r"ping|status|await_startup|is_running|node_health_check|check_.*",
}
# The prompts of the clients that run statements.
PROMPTS = {
    "psql": "{database}=# ",
    "mysql": "mysql> ",
    "mongosh": "test> ",
    "redis-cli": "{host}:{port}> ",
}
# The statements that change a password.
_PASSWORD = r"'(?P<password>(?:[^']|'')*)'"
PASSWORD_CHANGES = {
    "psql": r'(?i)alter\s+(?:user|role)\s+"?(?P<user>[\w$-]+)"?\s+(?:with\s+)?(?:encrypted\s+)?'
    rf"password\s+{_PASSWORD}",
    "mysql": r"(?i)alter\s+user\s+['`\"]?(?P<user>[\w$-]+)['`\"]?(?:@\S+)?\s+identified\s+"
    rf"(?:with\s+\S+\s+)?by\s+{_PASSWORD}",
    "mongosh": r"db(?:\.getSiblingDB\(.admin.\))?\.changeUserPassword\(\s*['\"](?P<user>[\w$-]+)"
    r"['\"]\s*,\s*(?P<quote>['\"])(?P<password>.*)(?P=quote)\s*\)",
}
# A semicolon ends a statement, except in quotes.
STATEMENT = re.compile(r"""(?:'[^']*'|"[^"]*"|[^;])+""")


@dataclass
class Session:
    """The state of a running client. `statements` holds those that have not run yet."""

    name: str
    host: str
    port: str
    login: Login
    statements: list[str]
    is_local: bool = False
    asks_password: bool = False
    is_interactive: bool = False
    # Whether to print values without headings, as `psql -t` and `mysql -N` do.
    is_bare: bool = False
    is_quiet: bool = False
    is_unaligned: bool = False
    is_connected: bool = False
    has_prompted: bool = False
    databases: tuple[str, ...] = ()


def _start_session(script: Script, name: str, args: list[str]) -> Session:
    """Read a client's options, its URL and its environment variables. Raises ValueError."""
    client, env = CLIENTS[name], build_environment(script)
    arguments = OPTIONS[name].parse(args)
    command = " ".join(arguments.operands)
    if name in HEALTH_CHECKS and not re.fullmatch(HEALTH_CHECKS[name], command):
        raise NotSimulated(f"the command '{command}'", "Only health checks are.")
    OPTIONS[name].report_ignored(arguments, name, script.error)
    if name == "redis-cli" and arguments.get("n", "0") != "0":
        script.error("kubelab: this Redis has a single database, so -n was ignored")
    operands = [word for word in arguments.operands if "://" not in word]
    url = urlsplit(next((word for word in args if re.match(r"[\w+]+://", word)), ""))
    host, _, port = arguments.get("host").partition(",")[0].rpartition("://")[2].partition(":")
    host = host or url.hostname or ""
    port = arguments.get("port") or port or str(url.port or "")
    login = Login(unquote(url.username or ""), unquote(url.password or ""), url.path.strip("/"))
    login = _read_login(name, arguments, operands, login, env)
    if name in ("psql", "pg_isready"):
        host, port = host or env.get("PGHOST", ""), port or env.get("PGPORT", "")
    statements = [text for key, text in arguments.sequence if key in ("command", "execute", "eval")]
    statements += ["\\l"] * ("l" in arguments)
    statements += [f"\\i {path}" for path in arguments.get_all("file")]
    if name == "redis-cli":
        statements = [shlex.join(operands)] if operands else []
    is_local = host in ("", "localhost") or host.startswith("/") or "@" in host
    return Session(
        name,
        "127.0.0.1" if is_local else host,
        port if re.fullmatch(r"[0-9]{1,5}", port) else str(client.port),
        login._replace(is_local=is_local),
        statements,
        is_local=is_local,
        asks_password=not login.password and arguments.has("password" if name == "mysql" else "W"),
        is_interactive=not statements,
        is_bare=arguments.has("tuples-only", "skip-column-names", "raw"),
        is_quiet="quiet" in arguments,
        is_unaligned="A" in arguments,
    )


def _read_login(
    name: str, arguments: Options, operands: list[str], url: Login, env: dict[str, str]
) -> Login:
    """Combine the credentials in a client's options, URL and environment."""
    first, second, *_ = (*operands, "", "")
    if name == "psql":
        user = arguments.get("user") or url.user or second or env.get("PGUSER", "root")
        database = url.database or arguments.get("database") or first
        database = "" if "://" in database else database
        password = url.password or env.get("PGPASSWORD", "")
        return Login(user, password, database or env.get("PGDATABASE", user))
    if name == "redis-cli":
        password = arguments.get("password") or url.password or env.get("REDISCLI_AUTH", "")
        return Login(password=password)
    user = arguments.get("user") or url.user
    password = arguments.get("password") or url.password
    if name == "mysql":
        database = arguments.get("database") or first
        return Login(user or "root", password or env.get("MYSQL_PWD", ""), database)
    return Login(user, password)


def run_client(script: Script, name: str, args: list[str]) -> int | type[AGAIN] | type[READ]:
    """Run a client until it has finished or has to wait for the server or for input."""
    if not script.heard:
        script.heard.append(_start_session(script, ALIASES.get(name, name), args))
    session: Session = script.heard[0]
    if len(script.heard) > 1:
        status = on_response(script, script.heard.pop(), session)
        if status is not None:
            return status
    if session.asks_password:
        line = _read_line(script, session, "Enter password: ")
        if line is None:
            return READ
        session.login = session.login._replace(password=line.rstrip("\n"))
        session.asks_password = False
    if not session.is_connected and session.name != "redis-cli":
        return _send(script, session, session.login if session.name in PROMPTS else "ping")
    while session.statements or session.is_interactive:
        if not session.statements:
            names = {"host": session.host, "port": session.port, "database": session.login.database}
            line = _read_line(script, session, PROMPTS[session.name].format(**names))
            if line is None:
                return READ
            if not line or line.strip().rstrip(";()").lower() in ("exit", "quit", "\\q"):
                break
            session.statements.append(line)
        text = session.statements.pop(0).strip()
        if text and session.name == "redis-cli":
            return _send_redis_command(script, session, text)
        statements = list(filter(None, map(str.strip, STATEMENT.findall(text))))
        for position, statement in enumerate(statements, 1):
            if match := re.fullmatch(PASSWORD_CHANGES[session.name], statement):
                session.statements.insert(0, ";".join(statements[position:]))
                change = PasswordChange(match["user"], match["password"].replace("''", "'"))
                return _send(script, session, change)
            _run_statement(script, session, statement)
    return 0


def _read_line(script: Script, session: Session, prompt: str) -> str | None:
    """Show a prompt once if there is a terminal, and return the next line if it has arrived."""
    if script.tty and not session.has_prompted:
        script.write(prompt)
    line = script.take_line()
    session.has_prompted = line is None
    return line


def _send(script: Script, session: Session, payload: object) -> type[AGAIN]:
    script.pending = ("again", "again")
    process, port = script.process, int(session.port)
    process.runtime.ask(
        process, script.key, "connect", session.host, port, "TCP", payload, tool=session.name
    )
    return AGAIN


def _send_redis_command(script: Script, session: Session, text: str) -> type[AGAIN]:
    words = shlex.split(text)
    if len(words) > 1 and words[0].lower() == "auth":
        session.login = Login(password=words[-1])
    command = redis_protocol.encode(words)
    return _send(script, session, redis_protocol.with_password(command, session.login.password))


def on_response(script: Script, exchange: Exchange, session: Session) -> int | None:
    """Print a server's response. Return the client's exit code, or None if it goes on."""
    client, name, result = CLIENTS[session.name], session.name, exchange.payload
    host = "/var/run/postgresql" if name == "pg_isready" and session.is_local else session.host
    if name == "pg_isready" and session.is_quiet:
        return client.code if exchange.error else 0
    if exchange.error and not exchange.address and name in UNKNOWN_HOST:
        script.error(UNKNOWN_HOST[name].format(host=host))
        return client.code
    if exchange.error:
        reason = exchange.error.rpartition(": ")[2] if exchange.address else "Name does not resolve"
        script.error(client.fails.format(host=host, port=session.port, reason=reason))
        return client.code
    if name not in PROMPTS:
        script.write(client.works.format(host=host, port=session.port))
        return 0
    if name == "redis-cli":
        reply, is_typed = str(result), script.terminal and not session.is_bare
        script.write(
            f"{_format_for_terminal(reply) if is_typed else databases.format_reply(reply)}\n"
        )
    elif session.is_connected:
        return _report_password_change(script, session, result)
    elif not isinstance(result, LoginResult):
        script.error("kubelab: this server is a stand-in, so the password was not checked")
    elif result.error:
        prefix = _PSQL.format(host=host, port=session.port) if name == "psql" else ""
        script.error(prefix + result.error)
        record_refused_login(script.process, result)
        return client.code
    else:
        session.databases = result.databases
    session.is_connected = True
    return None


def _report_password_change(script: Script, session: Session, result: object) -> int | None:
    if not isinstance(result, LoginResult):
        script.error("kubelab: this server is a stand-in, so the password was not changed")
    elif result.error:
        script.error(result.error)
        return None if session.is_interactive or result.error.startswith("kubelab:") else 1
    elif not session.is_quiet:
        script.write({"psql": "ALTER ROLE\n", "mongosh": "{ ok: 1 }\n"}.get(session.name, ""))
    return None


def _format_for_terminal(reply: str) -> str:
    """Format a reply as redis-cli prints it on a terminal."""
    if reply[:1] not in (":", "$", "*"):
        return "(error) " * reply.startswith("-") + databases.format_reply(reply)
    value = redis_protocol.decode(reply)
    if isinstance(value, list):
        lines = (f'{number}) "{item}"' for number, item in enumerate(value, 1))
        return "\n".join(lines) or "(empty array)"
    if isinstance(value, str):
        return value if "\r\n" in value else f'"{value}"'
    return "(nil)" if value is None else f"(integer) {value}"


def _run_statement(script: Script, session: Session, statement: str) -> None:
    """Print the result of a statement, or say that it is not simulated."""
    is_postgres = session.name == "psql"
    if match := re.fullmatch(r"select\s+(\d+)", statement, re.IGNORECASE):
        _print_column(script, session, "?column?" if is_postgres else match[1], (match[1],))
    elif re.fullmatch(r"show\s+(databases|dbs)|\\l(ist)?", statement, re.IGNORECASE):
        _print_column(script, session, "Name" if is_postgres else "Database", session.databases)
    elif session.name == "mongosh" and "ping" in statement:
        script.write("1\n" if statement.endswith(".ok") else "{ ok: 1 }\n")
    else:
        script.error(
            f"kubelab: queries are not simulated, so this one did nothing: {statement[:80]}"
        )


def _print_column(script: Script, session: Session, heading: str, rows: tuple[str, ...]) -> None:
    """Print a result that has a single column."""
    if session.is_bare or session.name == "mongosh":
        lines = list(rows)
    elif session.name == "psql":
        width = max(map(len, (heading, *rows)))
        lines = [f" {heading:^{width}} ", "-" * (width + 2)]
        lines += [f" {row.rjust(width) if row.isdecimal() else row}" for row in rows]
        lines = [heading, *rows] if session.is_unaligned else lines
        lines += [f"({len(rows)} {'row' if len(rows) == 1 else 'rows'})", ""]
    else:
        lines = [heading, *rows]
    script.write("".join(f"{line}\n" for line in lines))
