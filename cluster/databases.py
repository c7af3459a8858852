#!/usr/bin/env python3
"""Runs a private MariaDB, MySQL or PostgreSQL on loopback, configured for links. Use it as a program or as a module.

A new server has the database `shop`; on PostgreSQL it contains the schema `shop` and the publication `trivet`. The user
`trivet` has the rights of a source, and `writer` those of write-behind. DIRECTORY/password holds their password. The
administrator `root` connects only through the socket in DIRECTORY. Commits survive a kill, but not a loss of power.
"""

import argparse
import contextlib
import fcntl
import hashlib
import json
import os
import secrets
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Self

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "trivet"
TOOLS = CACHE / "tools"
# The server and the client of each engine.
PROGRAMS = {"mariadb": ("mariadbd", "mariadb"), "mysql": ("mysqld", "mysql"), "postgres": ("postgres", "psql")}
# Further versions of an engine. Each has its programs in the folder of the cache with its name.
VERSIONS = {"postgres14": "postgres", "postgres18": "postgres"}
ENGINES = [*PROGRAMS, *VERSIONS]
START_SECONDS_MAX = 240
EXIT_MISSING = 3
NOBODY = 65534

INNODB = ["innodb_buffer_pool_size=64M", "innodb_flush_log_at_trx_commit=2", "innodb_use_native_aio=0", "innodb_doublewrite=0",
          "innodb_flush_method=fsync", "performance_schema=OFF", "character_set_server=utf8mb4"]
BINLOG = ["log_bin=binlog", "binlog_format=ROW", "binlog_row_image=FULL", "binlog_row_metadata=FULL", "sync_binlog=0",
          "bind_address=127.0.0.1", "skip_name_resolve", "pid_file=server.pid"]
# The settings that also apply while the data directory is created.
STORAGE = {
    "mariadb": [*INNODB, "innodb_log_file_size=16M", "key_buffer_size=1M", "aria_pagecache_buffer_size=8M"],
    "mysql": [*INNODB, "innodb_redo_log_capacity=32M", "auto_generate_certs=OFF", "mysqlx=OFF"],
    "postgres": [],
}
SETTINGS = {
    "mariadb": BINLOG,
    "mysql": [*BINLOG, "gtid_mode=ON", "enforce_gtid_consistency=ON"],
    "postgres": ["listen_addresses=127.0.0.1", "wal_level=logical", "max_slot_wal_keep_size=4GB", "max_wal_senders=64", "fsync=off",
                 "max_replication_slots=64", "shared_buffers=32MB", "dynamic_shared_memory_type=mmap", "jit=off"],
}
MYSQL_SETUP = """
SET sql_log_bin = 0;
CREATE DATABASE shop;
CREATE USER trivet IDENTIFIED BY '{password}', writer IDENTIFIED BY '{password}';
GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO trivet;
GRANT SELECT ON shop.* TO trivet;
GRANT SELECT, INSERT, UPDATE, DELETE ON shop.* TO writer;
"""
MARIADB_SETUP = "DELETE FROM mysql.global_priv WHERE host NOT IN ('localhost', '%'); FLUSH PRIVILEGES;"
POSTGRES_SETUP = r"""
ALTER DATABASE postgres RENAME TO shop;
\connect shop
CREATE SCHEMA shop;
ALTER ROLE root SET search_path = shop, public;
CREATE USER trivet REPLICATION PASSWORD '{password}';
CREATE USER writer PASSWORD '{password}';
GRANT USAGE ON SCHEMA shop TO trivet, writer;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO trivet;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT, INSERT, UPDATE, DELETE ON TABLES TO writer;
CREATE PUBLICATION trivet FOR ALL TABLES WITH (publish_via_partition_root = true);
"""


class Failed(Exception):
    """A program or a statement has failed."""


class Missing(Failed):
    """The engine is not installed."""


def find(engine: str) -> tuple[Path, Path]:
    """Returns the programs of the server and of the client."""
    prefixes = {
        "mariadb": [TOOLS / "usr", Path("/usr")],
        "postgres": [path for root in (Path("/"), TOOLS) for path in sorted(root.glob("usr/lib/postgresql/*"), reverse=True)],
    }
    for prefix in prefixes.get(engine, [CACHE / engine]):
        server, client = (shutil.which(name, path=f"{prefix}/sbin:{prefix}/bin") for name in PROGRAMS[VERSIONS.get(engine, engine)])
        if server and client:
            return Path(server), Path(client)
    function = f"install_{engine}" if engine in prefixes else "install_database_versions"
    raise Missing(f"{engine} is not installed: run `. cluster/lib.sh && {function}`")


def run(*command: str | Path, text: str = "") -> str:
    """Runs a program with this input, and returns its output."""
    done = subprocess.run(command, input=text, capture_output=True, encoding="utf-8", cwd="/", check=False)
    if done.returncode != 0:
        raise Failed(f"{Path(command[0]).name} failed: {(done.stderr or done.stdout).strip()}")
    return done.stdout


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


class Server:
    """A server with its files in `directory`. It ends at the latest with the thread that has started it.

    `settings` have the form `name=value`. With `tls`, DIRECTORY/ca.pem has signed a certificate for `localhost`.
    With `fresh`, the data is not copied from the cache, so PostgreSQL gets a system id of its own.
    """

    def __init__(self, engine: str, directory: str | Path, port: int = 0, settings: Sequence[str] = (), *,
                 tls: bool = False, fresh: bool = False) -> None:
        self.version, self.engine = engine, VERSIONS.get(engine, engine)
        self.directory, self.port = Path(directory).resolve(), port or free_port()
        self.settings, self.tls, self.fresh = list(settings), tls, fresh
        self.program, self.client_program = find(engine)
        self.data, self.password_file = self.directory / "data", self.directory / "password"
        self.process: subprocess.Popen[bytes] | None = None
        # PostgreSQL treats SIGQUIT as a crash, but ends its children and frees its shared memory.
        self.crash = signal.SIGQUIT if self.engine == "postgres" else signal.SIGKILL

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> None:
        """Starts the server with the data that it had before, if any, and waits until it answers."""
        self.directory.mkdir(parents=True, exist_ok=True)
        self.directory.chmod(0o700)
        (self.directory / "server.json").write_text(json.dumps({"engine": self.version, "port": self.port}))
        if not self.data.exists():
            self.password_file.unlink(missing_ok=True)
            self._create_data()
        if self.tls and not (self.directory / "server.pem").exists():
            self._create_certificates()
        command = [*self._change_user(), "setpriv", "--pdeathsig", self.crash.name, str(self.program), *self._arguments()]
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/", start_new_session=True)
        system = "template1" if self.engine == "postgres" else "mysql"
        deadline = time.monotonic() + START_SECONDS_MAX
        while True:
            with contextlib.suppress(Failed):
                self.sql("SELECT 1", system)
                break
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.kill()
                raise Failed(f"{self.engine} did not start:\n{(self.directory / 'log').read_text(errors='replace')[-2000:]}")
            time.sleep(0.1)
        if not self.password_file.exists():
            password = secrets.token_hex(12)
            setup = {"mariadb": MYSQL_SETUP + MARIADB_SETUP, "mysql": MYSQL_SETUP, "postgres": POSTGRES_SETUP}[self.engine]
            self.sql(setup.format(password=password), system)
            self.password_file.write_text(password + "\n")

    def kill(self) -> None:
        """Ends the server as a crash would."""
        if self.process:
            self.process.send_signal(self.crash)
            self.process.send_signal(signal.SIGCONT)
            self.process.wait()
            self.process = None

    def client(self, database: str = "shop") -> list[str]:
        """The command of the administrator's client."""
        if self.engine == "postgres":
            return [str(self.client_program), "-X", "-h", str(self.directory), "-p", str(self.port), "-U", "root", "-d", database]
        return [str(self.client_program), "--no-defaults", "--protocol=socket", f"--socket={self.directory}/socket", "--user=root",
                "--default-character-set=utf8mb4", f"--database={database}"]

    def sql(self, statements: str, database: str = "shop") -> str:
        """Runs statements as the administrator. Returns a line for each row, with tabs between the values."""
        plain = ["-qAt", "-F", "\t", "-v", "ON_ERROR_STOP=1"] if self.engine == "postgres" else ["--batch", "--raw", "--skip-column-names"]
        return run(*self.client(database), *plain, text=statements)

    def connection(self, name: str, tables: Sequence[str], user: str = "trivet") -> str:
        """The section of a connections file that lets these tables use the server."""
        scheme = "postgres" if self.engine == "postgres" else "mysql"
        host, tls = ("localhost", f'ca_file = "{self.directory}/ca.pem"') if self.tls else ("127.0.0.1", "tls = false")
        return (f'[{name}]\nurl = "{scheme}://{user}@{host}:{self.port}/shop"\npassword_file = "{self.password_file}"\n'
                f"{tls}\ntables = {json.dumps(list(tables))}\n")

    def _change_user(self) -> list[str]:
        """PostgreSQL refuses to run as root. Prepares the directory for another user, and returns the command that becomes it."""
        if self.engine != "postgres" or os.geteuid() != 0:
            return []
        nobody = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]
        try:
            run(*nobody, "test", "-x", self.directory.parent)
            if self.version in VERSIONS:
                # These programs have the paths of their files built in, so a copy would not help.
                run(*nobody, "test", "-x", self.program)
        except Failed:
            # Only root can reach the files, or this namespace has no other user.
            return ["unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
        if self.program.is_relative_to(TOOLS):
            for part in ("usr/lib/postgresql", "usr/share/postgresql"):
                shutil.copytree(TOOLS / part, self.directory / part, ignore=shutil.ignore_patterns("bitcode", "man"), dirs_exist_ok=True)
            self.program = self.directory / self.program.relative_to(TOOLS)
        run("chown", "-R", f"{NOBODY}:{NOBODY}", self.directory)
        return nobody

    def _storage_arguments(self) -> list[str]:
        if self.engine == "postgres":
            return ["-D", str(self.data)]
        paths = [f"basedir={self.program.parent.parent}", f"datadir={self.data}", f"tmpdir={self.directory}"]
        user = ["user=root"] if os.geteuid() == 0 else []
        return [f"--{setting}" for setting in ("no-defaults", *paths, *user, *STORAGE[self.engine])]

    def _arguments(self) -> list[str]:
        here = self.directory
        if self.engine == "postgres":
            own, tls = [f"unix_socket_directories={here}"], ["ssl=on", f"ssl_cert_file={here}/server.pem", f"ssl_key_file={here}/server.key"]
        else:
            own, tls = [f"socket={here}/socket", f"server_id={self.port}"], [f"ssl_cert={here}/server.pem", f"ssl_key={here}/server.key"]
        settings = [f"port={self.port}", *SETTINGS[self.engine], *own, *(tls if self.tls else []), *self.settings]
        return self._storage_arguments() + [f"--{setting}" for setting in settings]

    def _create_data(self) -> None:
        """Copies an empty data directory from the cache, because initialising one takes seconds."""
        version = hashlib.sha256(repr((self.program, self.program.stat().st_mtime, STORAGE[self.engine])).encode()).hexdigest()[:12]
        cached = CACHE / "databases" / f"{self.engine}-{version}"
        cached.parent.mkdir(parents=True, exist_ok=True)
        with cached.with_suffix(".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if cached.exists() and not self.fresh:
                shutil.copytree(cached, self.data)
                return
            self._initialise()
            if not cached.exists():
                draft = cached.with_suffix(".draft")
                shutil.copytree(self.data, draft, dirs_exist_ok=True)
                draft.rename(cached)

    def _initialise(self) -> None:
        user, arguments = self._change_user(), self._storage_arguments()
        if self.engine == "postgres":
            run(*user, self.program.with_name("initdb"), *arguments, "--username=root", "--encoding=UTF8", "--locale=C.UTF-8",
                "--auth-local=trust", "--auth-host=scram-sha-256", "--no-sync", "--wal-segsize=1")
        elif self.engine == "mariadb":
            run(self.client_program.with_name("mariadb-install-db"), *(word for word in arguments if word != "--user=root"),
                "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve")
        else:
            run(self.program, *arguments, "--initialize-insecure")
            (self.data / "auto.cnf").unlink()  # Each copy creates a server UUID of its own.

    def _create_certificates(self) -> None:
        here = self.directory
        request = ["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-days", "365"]
        run(*request, "-subj", "/CN=authority", "-keyout", here / "ca.key", "-out", here / "ca.pem")
        run(*request, "-subj", "/CN=localhost", "-keyout", here / "server.key", "-out", here / "server.pem", "-CA", here / "ca.pem",
            "-CAkey", here / "ca.key", "-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=CA:FALSE")


def serve(options: argparse.Namespace) -> None:
    parent = os.getppid()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, lambda *_: sys.exit(0))
    with Server(options.engine, options.directory, options.port, options.set, tls=options.tls, fresh=options.fresh) as server:
        assert server.process
        print(f"ready on port {server.port} with pid {server.process.pid}", flush=True)
        while os.getppid() == parent:
            if server.process.poll() is not None:
                raise Failed(f"{server.engine} has ended: see {server.directory}/log")
            if select.select([0] if options.until_stdin_closes else [], [], [], 0.2)[0] and not os.read(0, 4096):
                return


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("find", help="print the paths of server and client").add_argument("engine", choices=ENGINES)
    serving = commands.add_parser("serve", help="run a server until SIGTERM, or until the parent process ends")
    serving.add_argument("engine", choices=ENGINES)
    serving.add_argument("directory", type=Path)
    serving.add_argument("--port", type=int, default=0, help="default: a free port")
    serving.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting of the server")
    serving.add_argument("--tls", action="store_true", help="offer TLS for the name localhost, signed by DIRECTORY/ca.pem")
    serving.add_argument("--fresh", action="store_true", help="initialise the data instead of copying it from the cache")
    serving.add_argument("--until-stdin-closes", action="store_true", help="also end when the standard input closes")
    asking = commands.add_parser("sql", help="run statements as the administrator")
    asking.add_argument("directory", type=Path)
    asking.add_argument("statements", nargs="?", help="default: the standard input")
    options = parser.parse_args()
    try:
        if options.command == "find":
            print(*find(options.engine), sep="\n")
        elif options.command == "serve":
            serve(options)
        else:
            server = Server(directory=options.directory, **json.loads((options.directory / "server.json").read_text()))
            print(server.sql(options.statements or sys.stdin.read()), end="")
    except (Failed, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(EXIT_MISSING if isinstance(error, Missing) else 1)


if __name__ == "__main__":
    main()
