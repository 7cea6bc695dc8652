"""The users, passwords and databases of a server, and how it judges a login.

An official image creates them from its variables only if the data directory is empty. After that,
it ignores those variables, and only a statement such as `ALTER USER` changes a password.

Upstream: docker-entrypoint.sh in the official images. Not simulated: privileges.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from typing import Self

from kubelab.node.programs.logins import Login, LoginResult
from kubelab.node.runtime.filesystem.refusals import LoginFault
from kubelab.node.runtime.process import Process

INIT_SCRIPTS = "/docker-entrypoint-initdb.d"
RANDOM_PASSWORD = ("MYSQL_RANDOM_ROOT_PASSWORD", "MARIADB_RANDOM_ROOT_PASSWORD")


@dataclass
class Accounts:
    """What a server has stored, or what its variables ask for.

    Attributes:
        passwords: The password of each user. If there are none, every login succeeds.
        version: The major version of the PostgreSQL that has created the data, if it is known.
        altered: The users whose password a statement has changed.
        variables: The variable that gives each user's password. This is not stored.
    """

    passwords: dict[str, str] = field(default_factory=dict)
    databases: tuple[str, ...] = ()
    version: str = ""
    altered: tuple[str, ...] = ()
    variables: dict[str, str] = field(default_factory=dict)

    @classmethod
    def parse(cls, text: str) -> Self | None:
        """Read what `dump` has written. Data from earlier releases has only the first two parts."""
        try:
            passwords, databases, *more = json.loads(text)
            version, altered = more or ("", ())
            names = tuple(map(str, databases))
            return cls(dict(passwords), names, str(version), tuple(map(str, altered)))
        except (ValueError, TypeError):
            return None

    def dump(self) -> str:
        more = [self.version, self.altered] if self.version or self.altered else []
        return json.dumps([self.passwords, self.databases, *more])

    def add_user(self, process: Process, user: str, *variables: str, always: bool = False) -> None:
        """Add a user with the first of these passwords that is set, or `always` with none."""
        if variable := next((one for one in variables if process.get_setting(one)), ""):
            self.passwords[user], self.variables[user] = process.get_setting(variable), variable
        elif always:
            self.passwords[user] = ""


def read_accounts(process: Process, name: str) -> Accounts:
    """Return the users and databases that a server's variables ask for."""
    read, accounts = process.get_setting, Accounts()
    if name == "postgres":
        user = read("POSTGRES_USER", "POSTGRESQL_USERNAME") or "postgres"
        database = read("POSTGRES_DB", "POSTGRES_DATABASE", "POSTGRESQL_DATABASE") or user
        accounts.databases = tuple(sorted({"postgres", "template0", "template1", database}))
        if read("POSTGRES_HOST_AUTH_METHOD") != "trust":
            accounts.add_user(process, user, "POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD")
        accounts.add_user(
            process, "postgres", "POSTGRES_POSTGRES_PASSWORD", "POSTGRESQL_POSTGRES_PASSWORD"
        )
    elif name in ("mysql", "mariadb"):
        database = read("MYSQL_DATABASE", "MARIADB_DATABASE") or "mysql"
        system = ("information_schema", "mysql", "performance_schema", "sys")
        accounts.databases = tuple(sorted({*system, database}))
        if read(*RANDOM_PASSWORD):
            accounts.passwords["root"] = process.container_id[:32]
        else:
            variables = "MYSQL_ROOT_PASSWORD", "MARIADB_ROOT_PASSWORD"
            accounts.add_user(process, "root", *variables, always=not process.unknown)
        if user := read("MYSQL_USER", "MARIADB_USER"):
            accounts.add_user(process, user, "MYSQL_PASSWORD", "MARIADB_PASSWORD", always=True)
    elif name == "mongo":
        accounts.databases = ("admin", "config", "local")
        user = read("MONGO_INITDB_ROOT_USERNAME", "MONGODB_ROOT_USER") or "root"
        accounts.add_user(process, user, "MONGO_INITDB_ROOT_PASSWORD", "MONGODB_ROOT_PASSWORD")
    return accounts


def may_have_others(process: Process) -> bool:
    """Check whether a script, or a vendor's variable, may have created users and databases."""
    return process.unknown or bool(process.files.names(INIT_SCRIPTS))


def find_error(process: Process, name: str, stored: Accounts, login: Login, peer: str) -> str:
    """Return the server's error for a login from an IP address, or "" if it succeeds."""
    user, is_own = login.user, peer == process.ip
    is_wrong = bool(stored.passwords) and stored.passwords.get(user) != login.password
    is_missing = login.database not in ("", *stored.databases) and not may_have_others(process)
    if name == "postgres":
        # The official image trusts connections from its own container.
        if is_wrong and is_own and user not in stored.passwords:
            return f'FATAL:  role "{user}" does not exist'
        if is_wrong and not is_own and not login.password:
            return "fe_sendauth: no password supplied"
        if is_wrong and not is_own:
            return f'FATAL:  password authentication failed for user "{user}"'
        return f'FATAL:  database "{login.database}" does not exist' if is_missing else ""
    if name == "mongo":
        is_anonymous = not user and not login.password
        return "MongoServerError: Authentication failed." if is_wrong and not is_anonymous else ""
    if is_wrong:
        host = "localhost" if login.is_local else "127.0.0.1" if is_own else peer
        used = "YES" if login.password else "NO"
        return (
            f"ERROR 1045 (28000): Access denied for user '{user}'@'{host}' (using password: {used})"
        )
    if is_missing and stored.databases:
        return f"ERROR 1049 (42000): Unknown database '{login.database}'"
    return ""


def explain_error(
    error: str,
    login: Login,
    stored: Accounts,
    wanted: Accounts,
    *,
    is_on_disk: bool,
    is_trusted: bool,
) -> LoginResult:
    """Return a refusal with its reason. `wanted` is what the server's variables ask for now."""
    user, password = login.user, stored.passwords.get(login.user)
    if stored.passwords and password is None:
        fault = LoginFault.IGNORED_USER if user in wanted.passwords else LoginFault.UNKNOWN_USER
        return LoginResult((), error, fault, user)
    if password in (None, login.password) or is_trusted:
        is_wanted = login.database in wanted.databases
        fault = LoginFault.IGNORED_DATABASE if is_wanted else LoginFault.UNKNOWN_DATABASE
        return LoginResult((), error, fault, login.database)
    if not login.password:
        fault = LoginFault.NO_PASSWORD
    elif login.password.strip() == (password or "").strip():
        fault = LoginFault.WHITESPACE
    elif user in stored.altered:
        fault = LoginFault.ALTERED_PASSWORD
    elif wanted.passwords.get(user) == login.password and user in wanted.variables:
        return LoginResult((), error, LoginFault.IGNORED_PASSWORD, user, wanted.variables[user])
    elif is_on_disk and wanted.passwords.get(user) != password:
        fault = LoginFault.FIRST_PASSWORD
    else:
        # The server agrees with its variables, so the disk is not to blame.
        fault = LoginFault.WRONG_PASSWORD
    return LoginResult((), error, fault, user)
