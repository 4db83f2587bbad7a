"""Composes postgresql.pg_hba with the inventory's rules, and finds the clients that it refuses.

The syntax is that of "The pg_hba.conf File" in PostgreSQL's manual.
"""
from __future__ import annotations

import ipaddress
import re
import zlib
from typing import Any, Callable, Iterable, Iterator, Mapping, NamedTuple, Optional, Sequence

NAME = r'(?:"[^"]*"|[^\s",#])+'
FIELD = re.compile(rf"#.*|{NAME}(?:,\s*{NAME})*")
TCP_TYPES = ("host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc")
INCLUDES = ("include", "include_if_exists", "include_dir")
PASSWORD_METHODS = ("scram-sha-256", "md5", "password")
METHODS = (*PASSWORD_METHODS, "trust", "reject", "gss", "sspi", "ident", "peer", "ldap", "radius",
           "cert", "pam", "bsd", "oauth")

Client = Mapping[str, Any]
# The conditions under which a rule matches, such as ("address", "samenet"), which only the server
# can evaluate. It is empty if the rule matches for certain, and None if it does not.
Doubts = Optional[frozenset]


class Rule(NamedTuple):
    """One line. Names keep their quotes, which turn a keyword into a name."""

    type: str
    databases: tuple[str, ...]
    users: tuple[str, ...]
    address: str
    method: str
    options: tuple[str, ...]

    def text(self) -> str:
        return " ".join(filter(None, (self.type, ",".join(self.databases), ",".join(self.users),
                                      self.address, self.method, *self.options)))

    def marked(self) -> str:
        """The line as the role writes it. The checksum tells it from an edited or copied one."""
        # The options are left out, since the mark is also shown where their secrets are hidden.
        checksum = zlib.crc32(self._replace(options=()).text().encode())
        return f"{self.text()} # Ansible {checksum:08x}"

    def network(self) -> ipaddress.IPv4Network | ipaddress.IPv6Network | None:
        return ipaddress.ip_network(self.address) if "/" in self.address else None


def parse(line: str) -> Rule | None:
    """None for a comment, and for a line that is not valid."""
    fields = [it for it in FIELD.findall(line) if not it.startswith("#")]
    if len(fields) == 2 and fields[0] in INCLUDES:
        return Rule(fields[0], (), (), "", "", (fields[1],))
    if len(fields) < 4 or unquoted(fields[0]) not in ("local", *TCP_TYPES):
        return None
    kind, databases, users, *rest = fields
    address = ""
    if unquoted(kind) != "local":
        address = rest.pop(0)
        try:
            if re.fullmatch(r"[\d.]+|.*:[^/]*", unquoted(address)) and rest:
                address += f"/{prefix_length(rest.pop(0))}"
            if "/" in address:
                address = str(ipaddress.ip_network(unquoted(address), strict=False))
        except ValueError:
            return None
    if not rest or unquoted(rest[0]) not in METHODS:
        return None
    return Rule(unquoted(kind), tuple(re.findall(NAME, databases)), tuple(re.findall(NAME, users)),
                address, unquoted(rest[0]), tuple(rest[1:]))


def prefix_length(mask: str) -> int:
    address = ipaddress.ip_address(mask)
    bits = f"{int(address):0{address.max_prefixlen}b}"
    if "01" in bits:
        raise ValueError("the mask is not a prefix")
    return bits.count("1")


def unquoted(name: str) -> str:
    return re.sub(r'"((?:[^"]|"")*)"', lambda it: it[1].replace('""', '"'), name)


def lines_of(entries: str | Iterable[str] | None) -> list[str]:
    """An entry of the configuration can have several lines, and a line can be continued."""
    text = entries if isinstance(entries, str) else "\n".join(map(str, entries or ()))
    return [it.strip() for it in re.sub(r"\\\r?\n", "", text).split("\n") if it.strip()]


def rules_of(lines: Iterable[str]) -> list[Rule]:
    return [rule for rule in map(parse, lines) if rule]


def hidden(text: str) -> str:
    """The text without the values of options such as ldapbindpasswd and radiussecrets."""
    return re.sub(r"(?i)(passw(?:or)?d|secrets?)=.*", r"\1=(hidden)", text)


def hba_lists(config: Mapping[str, Any]) -> dict[str, Any]:
    """pg_hba and its variants for a role, such as pg_hba_primary."""
    return {key: value for key, value in (config.get("postgresql") or {}).items()
            if key.startswith("pg_hba")}


def read_inventory(access: object) -> tuple[list[Rule], list[Rule], list[str]]:
    """The rules, the absent rules, and the problems."""
    if not isinstance(access, list):
        return [], [], ["matriarch_access must be a list, and all variables in it must be defined."]
    rules: list[Rule] = []
    absent: list[Rule] = []
    problems = []
    for number, entry in enumerate(access, 1):
        is_absent = isinstance(entry, Mapping) and list(entry) == ["absent"]
        line = entry["absent"] if is_absent else entry
        is_plain = isinstance(line, str) and not re.search(r"[\x00-\x1f#]|\\\s*$", line)
        # The fields leave out a stray quote or comma, with which PostgreSQL reads another rule.
        rule = parse(line) if is_plain and not FIELD.sub("", line).strip() else None
        if rule is None:
            problems.append(
                f'matriarch_access: entry {number} must be one line of pg_hba.conf without "#",'
                ' such as "hostssl shop shop 10.0.0.10/32 scram-sha-256", or "absent: LINE".')
        elif rule in rules + absent:
            problems.append(f'matriarch_access: "{hidden(rule.text())}" is listed twice.')
        else:
            (absent if is_absent else rules).append(rule)
    return rules, absent, problems


def compose(config: Mapping[str, Any], access: object, agent_roles: Sequence[str],
            own_keys: Mapping[str, Sequence[str]]) -> dict[str, Any]:
    """The members' lines in their order, and then the inventory's rules in theirs.

    config is the dynamic configuration. own_keys has the pg_hba keys of each member's own file.
    With any problem, the list stays as it is.
    """
    lists = hba_lists(config)
    before = lines_of(lists.get("pg_hba"))
    rules, absent, problems = read_inventory(access)
    hiding = [f"postgresql.{key} in the dynamic configuration" for key in lists if key != "pg_hba"]
    hiding += [f"postgresql.{key} in the file of {member}"
               for member, keys in own_keys.items() for key in keys]
    problems += [f"{it} would hide matriarch_access. Move its lines to postgresql.pg_hba of the"
                 " dynamic configuration." for it in hiding]
    if not rules_of(before):
        problems.append("The dynamic configuration has no postgresql.pg_hba, so matriarch_access"
                        " would replace the members' files. Copy their lines there first.")

    def is_for_agents(rule: Rule) -> bool:
        return bool(rule.users) and all(unquoted(it) in agent_roles for it in rule.users)

    def is_for_own_host(rule: Rule) -> bool:
        return (rule.type == "local" or rule.address in ("samehost", "localhost")
                or bool((network := rule.network()) and network.is_loopback))

    others = [(line, rule) for line, rule in zip(before, map(parse, before))
              if not (rule and line == rule.marked())]
    # PgBouncer connects from these hosts, and "matriarch member" keeps their lines up to date.
    member_hosts = {rule.address for _, rule in others
                    if rule and is_for_agents(rule) and "replication" in rule.databases
                    and rule.method != "reject"
                    and (network := rule.network()) and network.num_addresses == 1}
    kept = []
    for line, rule in others:
        if line.startswith("#"):
            kept.append(line)
        elif rule is None:
            problems.append(f'The role cannot read the line "{hidden(line)}" of postgresql.pg_hba.'
                            " Rewrite it with matriarch edit-config.")
        elif is_for_agents(rule) or is_for_own_host(rule):
            kept.append(line)
            if rule in absent:
                problems.append(f'"{hidden(rule.text())}" is one of the members\' lines. If they'
                                " do not need it, remove it with matriarch edit-config.")
        elif rule in rules + absent:
            continue
        elif rule.address in member_hosts:
            kept.append(line)
        else:
            problems.append("postgresql.pg_hba has a line that the role did not write. Add it to"
                            " matriarch_access, or remove it with the entry"
                            f" - absent: {hidden(rule.text())}")
    after = kept + [it.marked() for it in rules]
    if not problems and not rules_of(after):
        problems.append("matriarch_access would leave postgresql.pg_hba empty.")
    if problems:
        after = before
    return {"problems": problems, "lines": after, "differs": after != before}


def difference(config: Mapping[str, Any], after: Sequence[str]) -> list[str]:
    """The removed lines, and the whole new list, since its order matters."""
    before = rules_of(lines_of(hba_lists(config).get("pg_hba")))
    rules = rules_of(after)
    return ([f"- {hidden(it.text())}" for it in before if it not in rules]
            + [f"{' ' if it in before else '+'} {hidden(it.text())}" for it in rules])


def replaced_lines(config: Mapping[str, Any], change: Mapping[str, Any],
                   has_access: bool) -> list[str]:
    """The problems with the pg_hba keys of matriarch_config, each of which replaces a list."""
    before = hba_lists(config)
    erases = change.get("postgresql", {}) is None
    changed = dict.fromkeys(before) if erases else hba_lists(change)
    if has_access:
        return [f"Remove postgresql.{key} from matriarch_config: it would replace the rules of"
                " matriarch_access." for key in changed]

    def in_force(lists: Mapping[str, Any], key: str) -> list[Rule]:
        return rules_of(lines_of(lists.get("pg_hba") if lists.get(key) is None else lists[key]))

    return [f'postgresql.{key} in matriarch_config would remove "{hidden(rule.text())}". Use'
            " matriarch_access, which keeps the members' lines."
            for key in changed for rule in in_force(before, key)
            if rule not in in_force({**before, **changed}, key)]


def doubts(rule: Rule, client: Client) -> Doubts:
    if rule.type in INCLUDES:
        return frozenset({(rule.type, rule.options)})
    is_tcp = client["address"] is not None
    if not {"local": not is_tcp, "host": is_tcp,
            "hostssl": client["ssl"], "hostnossl": is_tcp and not client["ssl"],
            "hostgssenc": client["gss"], "hostnogssenc": is_tcp and not client["gss"]}[rule.type]:
        return None
    found = set()
    for field, names, matches in (("database", rule.databases, matches_database),
                                  ("user", rule.users, matches_user),
                                  ("address", (rule.address,), matches_address)):
        results = [matches(it, client) for it in names]
        if None in results and True not in results:
            found.add((field, tuple(it for it, result in zip(names, results) if result is None)))
        elif True not in results:
            return None
    return frozenset(found)


def matches_name(written: str, name: str) -> bool | None:
    return None if written.startswith(("@", "/", '"/')) else unquoted(written) == name


def matches_database(written: str, client: Client) -> bool | None:
    database = client["database"]
    if database is None:
        return None if written.startswith("@") else written == "replication"
    if written in ("samerole", "samegroup"):
        return database in client["groups"]
    keywords = {"all": True, "sameuser": database == client["user"], "replication": False}
    return keywords[written] if written in keywords else matches_name(written, database)


def matches_user(written: str, client: Client) -> bool | None:
    if written.startswith("+"):
        return unquoted(written[1:]) in client["groups"]
    return written == "all" or matches_name(written, client["user"])


def matches_address(written: str, client: Client) -> bool | None:
    if written in ("", "all"):
        return True
    address = ipaddress.ip_address(client["address"])
    if "/" in written:
        return address in ipaddress.ip_network(written)
    return True if written in ("samehost", "samenet") and address.is_loopback else None


def accepts_same_proof(new: Rule, old: Rule, client: Client) -> bool:
    """Whether a client that has logged in by the old rule has what the new one asks for."""
    if (new.method, new.options) in ((old.method, old.options), ("trust", ())):
        return True
    return (new.method in PASSWORD_METHODS and old.method in PASSWORD_METHODS
            and set(new.options) <= set(old.options)
            and (new.method == old.method or new.method != "scram-sha-256" or client["scram"]))


def endangered(before: Sequence[Rule], after: Sequence[Rule], client: Client) -> Iterator[Rule]:
    """The old rules that may have admitted the client, and with which the new list may not."""
    passed: list[frozenset] = []

    # If a rule has decided, its conditions hold, and those of the earlier ones do not.
    def still_admitted(old: Rule, assumed: frozenset) -> bool:
        for new in after:
            needed = doubts(new, client)
            if needed is None or any(it <= needed | assumed for it in passed):
                continue
            if not accepts_same_proof(new, old, client):
                return False
            if needed <= assumed:
                return True
        return False

    for rule in before:
        conditions = doubts(rule, client)
        if conditions is not None and not any(it <= conditions for it in passed):
            if rule.method != "reject" and not still_admitted(rule, conditions):
                yield rule
            passed.append(conditions)


def refused_clients(config: Mapping[str, Any], after: Sequence[str], access: object,
                    clients: Iterable[Client]) -> dict[str, list[str]]:
    """The connected clients that could not log in again: "accepted" if their lines are absent."""
    before = rules_of(lines_of(hba_lists(config).get("pg_hba")))
    rules = rules_of(after)
    _, absent, _ = read_inventory(access)
    result: dict[str, set[str]] = {"problems": set(), "accepted": set()}
    for client in clients:
        database = client["database"]
        who = (f"{client['user']} from {client['address'] or 'the Unix socket'} to "
               + ("replication" if database is None else f"the database {database}"))
        for rule in endangered(before, rules, client):
            if rule in absent:
                result["accepted"].add(f"The connected client {who} may be unable to log in again,"
                                       f' because "{hidden(rule.text())}" is absent.')
            else:
                result["problems"].add(
                    f"The new rules may refuse the connected client {who}. Admit it, disconnect"
                    f" it, or mark its line with the entry - absent: {hidden(rule.text())}")
    return {key: sorted(value) for key, value in result.items()}


def pooled_clients(results: Sequence[Iterable[Mapping[str, Any]]]) -> list[Client]:
    """From the rows of SHOW CLIENTS and SHOW DATABASES. PgBouncer admits by SCRAM only."""
    clients, databases = results
    real = {it["name"]: it["database"] for it in databases if it["name"] != "pgbouncer"}
    return [{"user": it["user"], "database": real[it["database"]],
             "address": None if it["addr"] == "unix" else it["addr"],
             "ssl": bool(it["tls"]), "gss": False, "groups": [it["user"]], "scram": True}
            for it in clients if it["database"] in real and it["user"] != "(nouser)"]


def pooler_sockets(config: Mapping[str, Any], own: Mapping[str, Any]) -> list[dict[str, str]]:
    """libpq's parameters for the consoles of a member's PgBouncers, if they apply pg_hba."""
    applies = str((config.get("security") or {}).get("pgbouncer_hba")).lower()
    if applies not in ("true", "on", "yes", "1"):
        return []
    sockets = own.get("socket") or (config.get("pgbouncer") or {}).get("socket")
    return [{"host": directory, "port": port, "user": "pgbouncer", "connect_timeout": "30"}
            for directory, _, port in (it.rpartition("/.s.PGSQL.") for it in lines_of(sockets))]


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "matriarch_compose": compose,
            "matriarch_difference": difference,
            "matriarch_hba_lists": hba_lists,
            "matriarch_hidden": hidden,
            "matriarch_pooled_clients": pooled_clients,
            "matriarch_pooler_sockets": pooler_sockets,
            "matriarch_refused_clients": refused_clients,
            "matriarch_replaced_lines": replaced_lines,
        }
