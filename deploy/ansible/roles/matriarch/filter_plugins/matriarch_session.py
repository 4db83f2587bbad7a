"""How the role logs in to a member's PostgreSQL."""
from __future__ import annotations

import posixpath
from typing import Any, Callable, Mapping

# Sent with the login, which overrides the settings of the server, the role and the database.
SETTINGS = {
    # A statement can hold a verifier.
    "auto_explain.log_min_duration": "-1",
    "debug_print_parse": "off",
    "debug_print_plan": "off",
    "debug_print_rewritten": "off",
    "log_duration": "off",
    "log_min_duration_sample": "-1",
    "log_min_duration_statement": "-1",
    "log_min_error_statement": "panic",
    "log_statement": "none",
    "log_transaction_sample_rate": "0",
    "pg_stat_statements.track": "none",
    "pgaudit.log": "none",
    "pgaudit.role": "",
    "track_activities": "off",
    # The owner of a database can set these for it.
    "client_encoding": "UTF8",
    "default_transaction_isolation": r"read\ committed",
    "default_transaction_read_only": "off",
    "idle_in_transaction_session_timeout": "0",
    "local_preload_libraries": "",
    "role": "none",
    "search_path": "pg_catalog",
    "statement_timeout": "0",
    # The applications would queue behind a statement that waits for a lock.
    "lock_timeout": "10s",
}


def describe(settings: Mapping[str, Any], postmaster_pid: str) -> dict[str, Any]:
    """What the tasks need from a member's configuration and its server's postmaster.pid."""
    postgresql = settings["postgresql"]
    logins = {key: str(login["username"])
              for key, login in postgresql["authentication"].items()
              if login and "username" in login}
    superuser = logins.pop("superuser", "postgres")
    if "pgbouncer" in logins:
        logins["spare"] = logins["pgbouncer"] + "_spare"
    _, data_dir, _, port, socket_dir = postmaster_pid.splitlines()[:5]
    return {
        "superuser": superuser,
        "agent_roles": sorted(set(logins.values()) - {superuser}),
        "hba_keys": sorted(key for key in postgresql
                           if key.startswith("pg_hba") and postgresql[key]),
        "pgbouncer": settings.get("pgbouncer") or {},
        "port": int(port),
        "socket_dir": posixpath.join(data_dir, socket_dir),
    }


def connect_params(local: Mapping[str, Any]) -> dict[str, Any]:
    """libpq's parameters for a session of the superuser whose statements are recorded nowhere."""
    return {
        "host": local["socket_dir"],
        "port": local["port"],
        "user": local["superuser"],
        "application_name": "ansible",
        "connect_timeout": 30,
        "options": " ".join(f"-c {name}={value}" for name, value in SETTINGS.items()),
    }


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"matriarch_describe": describe, "matriarch_connect_params": connect_params}
