"""Checks the inventory's roles and databases, and orders the changes. No result has a password."""
from __future__ import annotations

import re
from typing import Any, Callable, Iterator, Mapping, Sequence

# The modules put names into SQL without escaping them, and PostgreSQL truncates longer ones.
NAME = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.-]{0,62}")
NAME_RULE = "must be text of up to 63 ASCII letters, digits, _, . and -"
VERIFIER = re.compile(
    r"SCRAM-SHA-256\$[1-9]\d{0,8}:(?=[^$])(?:[\w+/]{4})*(?:[\w+/]{2}==|[\w+/]{3}=)?"
    r"\$[\w+/]{43}=:[\w+/]{43}=".replace(r"\w", "A-Za-z0-9"), re.ASCII)
BUILT_IN_DATABASES = ("postgres", "template0", "template1")

Entry = Mapping[str, Any]


def declared(roles: object, databases: object) -> dict[str, Any]:
    """The entries in one form, and what is wrong with them on any cluster."""
    problems: list[str] = []
    result: dict[str, Any] = {"problems": problems, "roles": [], "databases": []}
    for role in entries("matriarch_roles", roles, ("password",), problems):
        name = role["name"]
        if name.startswith("pg_") or name.lower() in ("public", "none"):
            problems.append(f"matriarch_roles: the name {name} is reserved.")
        if "password" in role and (problem := password_problem(role["password"])):
            problems.append(f"matriarch_roles: the password of {name} {problem}.")
        result["roles"].append({"name": name, "state": role["state"]})
    for database in entries("matriarch_databases", databases, ("owner", "extensions"), problems):
        name, owner = database["name"], database.get("owner", "")
        if "owner" in database and not is_name(owner):
            problems.append(f"matriarch_databases: the owner of {name} {NAME_RULE}.")
            owner = ""
        if name in BUILT_IN_DATABASES and (
                owner or database["state"] == "absent" or name == "template0"):
            problems.append(f"matriarch_databases: {name} belongs to the cluster. Only the"
                            " extensions of postgres and template1 can be declared.")
        extensions = database.get("extensions")
        if isinstance(extensions, list):
            extensions = [{"name": it} if isinstance(it, str) else it for it in extensions]
        source = f"matriarch_databases, extensions of {name}"
        result["databases"].append({
            "name": name, "state": database["state"], "owner": owner,
            "extensions": list(entries(source, extensions, (), problems))})
    return result


def entries(source: str, value: object, keys: Sequence[str],
            problems: list[str]) -> Iterator[Entry]:
    """The well-formed entries. The others are not quoted: a typo can put a password anywhere."""
    if value is None:
        return
    if not isinstance(value, list):
        problems.append(f"{source} must be a list, and all variables in it must be defined.")
        return
    allowed = ("name", *keys, "state")
    seen = set()
    for number, entry in enumerate(value, 1):
        if not isinstance(entry, Mapping) or not set(entry) <= set(allowed):
            problems.append(f"{source}: entry {number} must be a mapping with no other keys than"
                            f" {', '.join(allowed)}.")
        elif not is_name(entry.get("name")):
            problems.append(f"{source}: the name of entry {number} {NAME_RULE}.")
        elif entry.get("state", "present") not in ("present", "absent"):
            problems.append(f"{source}: the state of {entry['name']} must be present or absent.")
        elif entry["name"] in seen:
            problems.append(f"{source}: {entry['name']} is listed twice.")
        else:
            seen.add(entry["name"])
            yield {"state": "present", **entry}


def is_name(value: object) -> bool:
    return isinstance(value, str) and bool(NAME.fullmatch(value))


def password_problem(password: object) -> str | None:
    # A value from Ansible Vault is no str before ansible-core 2.19.
    if not (isinstance(password, str) or hasattr(type(password), "__ENCRYPTED__")):
        return "must be text; put it in quotes, and define all variables in it"
    text = str(password)
    if not text:
        return "is empty; omit the key to leave the password alone"
    if re.search("[\0\n\r\ud800-\udfff]", text):
        return "contains a line break, a zero byte or invalid UTF-8"
    if re.fullmatch("md5[0-9a-f]{32}", text):
        return "is an MD5 hash; give the password or a SCRAM verifier"
    if text.startswith("SCRAM-SHA-256$") and not VERIFIER.fullmatch(text):
        return "is not a valid SCRAM verifier"
    return None


def plan(wanted: Mapping[str, Any], own_roles: Sequence[str], catalog: Mapping[str, Any],
         available: Mapping[str, Mapping[str, str | None]], check_mode: bool) -> dict[str, Any]:
    """The items for the modules.

    catalog has the leader's roles, and its databases with their owners. available has, for each
    member, the extensions whose files it has, each with the schema that it requires. "pending" is
    what the modules cannot examine in check mode.
    """
    def named(kind: str, state: str) -> list[Entry]:
        return [it for it in wanted[kind] if it["state"] == state]

    roles = [it["name"] for it in named("roles", "present")]
    dropped_roles = [it["name"] for it in named("roles", "absent")]
    problems = [f"matriarch_roles: the cluster manages the role {it} itself."
                for it in roles + dropped_roles if it in own_roles]
    pending: list[str] = []
    extensions = []
    for database in named("databases", "present"):
        name, owner = database["name"], database["owner"]
        if owner in own_roles or owner in dropped_roles:
            why = "absent" if owner in dropped_roles else "a role of the cluster"
            problems.append(f"matriarch_databases: {owner} cannot own {name}, because it is {why}.")
        elif owner and owner not in roles and owner not in catalog["roles"]:
            problems.append(f"matriarch_databases: the owner {owner} of {name} does not exist."
                            " Add it to matriarch_roles.")
        is_planned = check_mode and name not in catalog["databases"]
        for extension in database["extensions"]:
            if extension["state"] == "absent":
                continue
            what = f"the extension {extension['name']} in {name}"
            lacking = ", ".join(it for it in available if extension["name"] not in available[it])
            if lacking and check_mode:
                pending.append(f"The next run creates {what}, or fails if"
                               f" matriarch_postgresql_packages does not install it on {lacking}.")
            elif lacking:
                problems.append(f"matriarch_databases: {what} has no files on {lacking}. Add its"
                                " package to matriarch_postgresql_packages.")
            elif is_planned:
                pending.append(f"The next run creates {what}.")
            else:
                # Without a schema, the session's search_path would put it into pg_catalog.
                schema = next(iter(available.values()))[extension["name"]] or "public"
                extensions.append({"database": name, "schema": schema, **extension})
        # The list has an extension after those that it needs.
        extensions += [{"database": name, **it} for it in reversed(database["extensions"])
                       if it["state"] == "absent" and not is_planned]
    return {
        "problems": problems,
        "pending": pending,
        "databases": [{"name": it["name"], "owner": it["owner"]}
                      for it in named("databases", "present")
                      if it["name"] not in catalog["databases"]
                      or it["owner"] not in ("", catalog["databases"][it["name"]])],
        "extensions": extensions,
        "dropped_databases": [it["name"] for it in named("databases", "absent")
                              if it["name"] in catalog["databases"]],
        "dropped_roles": [it for it in dropped_roles if it in catalog["roles"]],
    }


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"matriarch_declared": declared, "matriarch_catalog_plan": plan}
