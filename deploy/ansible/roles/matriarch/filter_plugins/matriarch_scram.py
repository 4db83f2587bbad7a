"""Turns a password into the SCRAM verifier that PostgreSQL would store (RFC 5802 and 7677)."""
from __future__ import annotations

import base64
import hashlib
import hmac
import secrets
import stringprep
import unicodedata
from typing import Any, Callable, Mapping, Sequence

PREFIX = "SCRAM-SHA-256$"
PROHIBITED = (
    stringprep.in_table_a1, stringprep.in_table_c21_c22, stringprep.in_table_c3,
    stringprep.in_table_c4, stringprep.in_table_c5, stringprep.in_table_c6,
    stringprep.in_table_c7, stringprep.in_table_c8, stringprep.in_table_c9,
)


def prepared(password: str) -> str:
    """SASLprep (RFC 4013) as in PostgreSQL, which takes a password that fails it unchanged."""
    mapped = "".join(" " if stringprep.in_table_c12(it) else "" if stringprep.in_table_b1(it)
                     else it for it in password)
    if not mapped or any(table(it) for it in mapped for table in PROHIBITED):
        return password
    right_to_left = [stringprep.in_table_d1(it) for it in mapped]
    if any(right_to_left) and (any(map(stringprep.in_table_d2, mapped))
                               or not (right_to_left[0] and right_to_left[-1])):
        return password
    return unicodedata.normalize("NFKC", mapped)


def verifier(password: object, stored: str | None, iterations: int) -> str:
    """The verifier for a password; one that is given in its place is returned unchanged.

    stored is "ITERATIONS:SALT" of the role's present verifier. Using it again gives the same
    verifier for the same password, so that nothing changes.
    """
    text = str(password)
    if text.startswith(PREFIX):
        return text
    count, salt = (stored or f"{iterations}:{encoded(secrets.token_bytes(16))}").split(":")
    key = hashlib.pbkdf2_hmac("sha256", prepared(text).encode(), base64.b64decode(salt), int(count))
    stored_key = hashlib.sha256(hmac.digest(key, b"Client Key", "sha256")).digest()
    server_key = hmac.digest(key, b"Server Key", "sha256")
    return f"{PREFIX}{count}:{salt}${encoded(stored_key)}:{encoded(server_key)}"


def changes(roles: Sequence[Mapping[str, Any]] | None, catalog: Mapping[str, Any],
            digests: Mapping[str, str | None]) -> dict[str, str | None]:
    """The roles that are missing or have another password, each with its verifier, if any.

    digests has the SHA-256 of each role's present verifier.
    """
    result = {}
    for role in roles or []:
        if role.get("state") == "absent":
            continue
        name, wanted = role["name"], None
        if "password" in role:
            wanted = verifier(role["password"], catalog["roles"].get(name), catalog["iterations"])
        if name not in digests or (
                wanted and hashlib.sha256(wanted.encode()).hexdigest() != digests[name]):
            result[name] = wanted
    return result


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"matriarch_changed_roles": changes}
