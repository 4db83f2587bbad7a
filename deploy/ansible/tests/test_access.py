"""The composition of pg_hba, and the check of the connected clients."""
from __future__ import annotations

import itertools
import random
import unittest
from typing import Any, Sequence
from unittest import mock

import matriarch_access as access

AGENTS = ["pgbouncer_lookup", "pgbouncer_lookup_spare", "replicator", "rewinder"]
LOOKUP = "all pgbouncer_lookup,pgbouncer_lookup_spare"
CATCH_ALL = "hostssl all all samenet scram-sha-256"
SHOP = "hostssl shop shop 10.0.0.10/32 scram-sha-256"
WIKI = "hostssl wiki wiki 10.0.0.0/24 scram-sha-256"
LDAP = 'hostssl all bob 10.0.0.0/24 ldap ldapserver=a ldapbindpasswd="top secret"'
# As "matriarch init --pool" writes them.
INITIAL = [
    "local all all peer",
    "host all all 127.0.0.1/32 scram-sha-256",
    "host replication replicator 127.0.0.1/32 scram-sha-256",
    f"hostssl {LOOKUP} samehost scram-sha-256",
    f"hostssl {LOOKUP} 10.0.0.1/32 scram-sha-256",
    f"host {LOOKUP} all reject",
    CATCH_ALL,
    "hostssl all all 10.0.0.1/32 scram-sha-256",
    "hostssl replication,postgres replicator 10.0.0.1/32 scram-sha-256",
    "hostssl postgres rewinder 10.0.0.1/32 scram-sha-256",
]
MEMBERS = [it for it in INITIAL if it != CATCH_ALL]


def config(lines: Any, **keys: Any) -> dict[str, Any]:
    return {"postgresql": {"pg_hba": lines, **keys}}


def compose(lines: Any, rules: object) -> dict[str, Any]:
    return access.compose(config(lines), rules, AGENTS, {"node1": []})


def marked(*lines: str) -> list[str]:
    return [it.marked() for it in access.rules_of(lines)]


def client(**fields: Any) -> dict[str, Any]:
    return {"user": "shop", "database": "shop", "address": "10.0.0.10", "ssl": True, "gss": False,
            "scram": True, "groups": ["shop", "apps"], **fields}


class Composition(unittest.TestCase):
    def assert_refused(self, lines: list[str], rules: object, text: str) -> None:
        result = compose(lines, rules)
        self.assertIn(text, "\n".join(result["problems"]))
        self.assertEqual((result["lines"], result["differs"]), (lines, False))

    def test_rules_follow_the_members_lines_in_their_order(self) -> None:
        rules = [WIKI, "host all bob all reject", {"absent": CATCH_ALL}, SHOP]
        first = compose(INITIAL, rules)
        self.assertEqual(first, {
            "problems": [], "differs": True,
            "lines": MEMBERS + marked(WIKI, "host all bob all reject", SHOP)})
        self.assertEqual(compose(first["lines"], rules), {**first, "differs": False})

    def test_own_rules_are_added_reordered_and_removed(self) -> None:
        for rules in ([SHOP, WIKI, LDAP], [WIKI, SHOP], [WIKI], []):
            self.assertEqual(compose(MEMBERS + marked(SHOP, WIKI), rules)["lines"],
                             MEMBERS + marked(*rules))

    def test_a_foreign_line_is_not_removed(self) -> None:
        for line in (CATCH_ALL, "host all all all reject", "host all postgres 10.0.0.9/32 md5",
                     "host all replicator,bob all md5", "host all all 0.0.0.0/0 md5",
                     "include other.conf"):
            self.assert_refused(MEMBERS + [line], [SHOP], f"- absent: {line}")
            self.assertEqual(compose(MEMBERS + [line], [{"absent": line}])["lines"], MEMBERS)

    def test_an_edited_copy_of_an_own_line_is_foreign(self) -> None:
        copy = marked(SHOP)[0].replace("10.0.0.10", "10.0.0.11")
        self.assert_refused(MEMBERS + marked(SHOP) + [copy], [SHOP], "did not write")

    def test_a_declared_line_is_adopted_in_any_spelling(self) -> None:
        for written, declared in (
                ("hostssl\twiki  wiki 10.0.0.7 255.255.255.0 scram-sha-256 # old", WIKI),
                ("host a, b all 2001:DB8:0::1/128 md5", "host a,b all 2001:db8::1/128 md5"),
                ("host a all 2001:db8:: ffff:ffff:: md5", "host a all 2001:db8::/32 md5")):
            self.assertEqual(compose([written] + MEMBERS, [declared])["lines"],
                             MEMBERS + marked(declared))

    def test_the_members_lines_neither_move_nor_go(self) -> None:
        for line in ("local all all peer", f"host {LOOKUP} all reject", MEMBERS[-1]):
            self.assert_refused(MEMBERS, [{"absent": line}], "one of the members' lines")
            self.assertEqual(compose(MEMBERS, [CATCH_ALL, line])["lines"][:-2], MEMBERS)

    def test_the_lines_of_an_added_member_stay(self) -> None:
        added = ["hostssl all all 10.0.0.4/32 scram-sha-256",
                 "hostssl replication,postgres replicator 10.0.0.4/32 scram-sha-256"]
        self.assertFalse(compose(MEMBERS + added + marked(SHOP), [SHOP])["differs"])
        self.assert_refused(MEMBERS + added[:1], [], "did not write")

    def test_a_network_with_replication_is_no_member(self) -> None:
        self.assert_refused(MEMBERS + ["host replication replicator 10.0.0.0/24 md5", WIKI], [],
                            "did not write")

    def test_a_line_for_a_members_pgbouncer_can_be_absent(self) -> None:
        line = "hostssl all all 10.0.0.1/32 scram-sha-256"
        self.assertEqual(compose(MEMBERS, [{"absent": line}])["lines"],
                         [it for it in MEMBERS if it != line])

    def test_comments_stay_and_entries_can_have_several_lines(self) -> None:
        result = compose(["# ours\nlocal all \\\n all peer\n" + SHOP], [SHOP])
        self.assertEqual(result["lines"], ["# ours", "local all  all peer"] + marked(SHOP))

    def test_no_list_is_empty(self) -> None:
        self.assert_refused(["# ours"] + marked(SHOP), [], "empty")
        for lines in (None, [], ["# nothing"]):
            self.assertIn("replace the members' files", compose(lines, [SHOP])["problems"][0])

    def test_a_list_that_is_not_in_force_is_refused(self) -> None:
        for dynamic, own in ((config(MEMBERS, pg_hba_replica=[SHOP]), []),
                             (config(MEMBERS), ["pg_hba"])):
            result = access.compose(dynamic, [SHOP], AGENTS, {"node1": [], "node2": own})
            self.assertIn("would hide", result["problems"][0])

    def test_an_unreadable_line_is_not_removed(self) -> None:
        self.assert_refused(MEMBERS + ["host all all 10.0.0.0 255.0.255.0 md5"], [], "cannot read")

    def test_bad_entries_are_refused(self) -> None:
        for entry in ("", "host all all md5", "host all all 10.0.0.1 md5", "hots a a all md5",
                      "host a a 10.0.0.0/33 md5", "host a a all scram", SHOP + " # why",
                      SHOP + "\nhost all all all trust", SHOP + " \\", 'host "a a all md5',
                      "host ,a a all md5", None, 1, [SHOP], {"absent": None}, {"rule": SHOP},
                      {"absent": SHOP, "state": "present"}):
            with self.subTest(entry):
                self.assert_refused(MEMBERS, [WIKI, entry], "entry 2 must be")
        self.assert_refused(MEMBERS, SHOP, "must be a list")
        self.assert_refused(MEMBERS, [SHOP, {"absent": SHOP}], "twice")

    def test_no_message_has_a_secret(self) -> None:
        messages = [*compose(MEMBERS + [LDAP], [])["problems"],
                    *compose(MEMBERS, [LDAP, LDAP])["problems"],
                    *access.difference(config([LDAP]), [LDAP.replace("bob", "eve")]),
                    *access.replaced_lines(config([LDAP]), config([SHOP]), False),
                    *access.refused_clients(config([LDAP]), [], [],
                                            [client(user="bob")])["problems"]]
        self.assertEqual(len(messages), 6)
        for message in messages:
            self.assertIn("ldapbindpasswd=(hidden)", message)
            self.assertNotIn("secret", message)

    def test_the_difference_shows_the_order(self) -> None:
        self.assertEqual(access.difference(config([CATCH_ALL, SHOP]), marked(WIKI, SHOP)),
                         [f"- {CATCH_ALL}", f"+ {WIKI}", f"  {SHOP}"])


class ListInConfiguration(unittest.TestCase):
    def test_a_list_may_add_lines(self) -> None:
        for change in (config(INITIAL), config([SHOP] + INITIAL), {"ttl": 30},
                       {"postgresql": {"pg_hba_primary": None}}):
            self.assertEqual(access.replaced_lines(config(INITIAL), change, False), [])

    def test_a_list_may_remove_none(self) -> None:
        for change in (config([SHOP]), config([]), config(None), {"postgresql": None},
                       {"postgresql": {"pg_hba_primary": [SHOP]}}):
            self.assertEqual(len(access.replaced_lines(config(INITIAL), change, False)),
                             len(INITIAL))

    def test_it_excludes_the_inventorys_rules(self) -> None:
        self.assertEqual(len(access.replaced_lines(config(INITIAL), config(INITIAL), True)), 1)


class ConnectedClients(unittest.TestCase):
    def refuses(self, before: Sequence[str], after: Sequence[str], **fields: Any) -> bool:
        return bool(access.refused_clients(config(before), after, [], [client(**fields)])
                    ["problems"])

    def test_each_field_decides(self) -> None:
        for line, admits in {
                "host all all all": True, "hostnossl all all all": False, "local all all": False,
                "hostgssenc all all all": False, "hostnogssenc all all all": True,
                "host wiki,shop all all": True, "host wiki all all": False,
                'host "all" all all': False, 'host "shop" "shop" all': True,
                "host sameuser all all": True, "host samerole all all": True,
                "host replication all all": False, "host all Shop all": False,
                "host all +apps all": True, "host all +staff all": False,
                'host all "+apps" all': False, "host all all 10.0.0.0/28": True,
                "host all all 10.0.0.0/29": False, "host all all ::/0": False,
                "host all all 10.0.0.0 255.255.255.0": True}.items():
            with self.subTest(line):
                self.assertEqual(self.refuses([SHOP], [line + " scram-sha-256"]), not admits)

    def test_other_kinds_of_clients(self) -> None:
        for fields, admitting, other in (
                ({"address": None, "ssl": False}, "local all all", "hostnossl all all all"),
                ({"database": None}, "host replication all all", "host all all all"),
                ({"database": "replication"}, "host all all all", "host replication all all"),
                ({"ssl": False}, "hostnossl all all all", "hostssl all all all"),
                ({"address": "2001:db8::1"}, "host all all ::/0", "host all all 0.0.0.0/0"),
                ({"address": "::1"}, "host all all samehost", "host all all app.example")):
            with self.subTest(fields):
                before = ["local all all md5", "host all,replication all all md5"]
                self.assertFalse(self.refuses(before, [admitting + " md5"], **fields))
                self.assertTrue(self.refuses(before, [other + " md5"], **fields))

    def test_the_first_match_wins(self) -> None:
        self.assertTrue(self.refuses([SHOP], ["host all shop all reject", SHOP]))
        self.assertFalse(self.refuses([SHOP], [SHOP, "host all shop all reject"]))

    def test_a_client_that_is_already_refused_is_no_obstacle(self) -> None:
        self.assertFalse(self.refuses([WIKI], []))
        self.assertFalse(self.refuses(["host all shop all reject", SHOP], []))

    def test_another_method_is_a_refusal(self) -> None:
        for old, new, scram, refuses in (
                ("scram-sha-256", "cert", True, True), ("trust", "md5", True, True),
                ("md5", "md5 clientcert=verify-full", True, True),
                ("md5 clientcert=verify-full", "md5", True, False), ("cert", "trust", True, False),
                ("md5", "scram-sha-256", True, False), ("md5", "scram-sha-256", False, True),
                ("ldap ldapserver=a", "ldap ldapserver=b", True, True)):
            with self.subTest(old=old, new=new):
                self.assertEqual(self.refuses([f"hostssl all all all {old}"],
                                              [f"hostssl all all all {new}"], scram=scram), refuses)

    def test_what_only_the_server_knows_is_not_guessed(self) -> None:
        for doubtful in ("host all all samenet", "host all all app.example", "host all @users all",
                         'host "/^s" all all'):
            grant, reject = doubtful + " md5", doubtful + " reject"
            with self.subTest(doubtful):
                self.assertTrue(self.refuses([SHOP], [grant]))
                self.assertTrue(self.refuses([SHOP], [reject, SHOP]))
                self.assertFalse(self.refuses([grant], [SHOP]))
                self.assertFalse(self.refuses([grant], [WIKI, grant]))
                self.assertFalse(self.refuses([reject, SHOP], [reject, WIKI, SHOP]))
        self.assertTrue(self.refuses([SHOP], ["include other.conf", SHOP]))

    def test_only_the_clients_of_an_absent_line_may_be_refused(self) -> None:
        result = access.refused_clients(
            config([SHOP, CATCH_ALL]), [], [{"absent": CATCH_ALL}],
            [client(), client(), client(user="bob")])
        self.assertEqual([len(it) for it in result.values()], [1, 1])
        self.assertRegex(result["problems"][0], f"shop from 10.0.0.10 .* absent: {SHOP}$")
        self.assertIn("bob from 10.0.0.10", result["accepted"][0])

    def test_the_result_is_that_of_trying_every_value_of_the_unknowns(self) -> None:
        unknown = ("samenet", "a.example", "b.example")
        rules = access.rules_of(
            f"host all {user} {address} {method}" for user in ("all", "bob")
            for address in (*unknown, "all") for method in ("md5", "cert", "reject"))

        def method(lines: Sequence[access.Rule], holding: Sequence[str]) -> str:
            with mock.patch.object(access, "matches_address", lambda it, _: it in holding):
                return next((it.method for it in lines if access.doubts(it, client()) is not None),
                            "reject")

        worlds = [("all", *itertools.compress(unknown, it))
                  for it in itertools.product((0, 1), repeat=len(unknown))]
        choose = random.Random(1)
        for _ in range(300):
            before, after = (choose.sample(rules, choose.randrange(6)) for _ in range(2))
            self.assertEqual(
                any(access.endangered(before, after, client())),
                any(method(before, it) not in ("reject", method(after, it)) for it in worlds),
                (before, after))

    def test_pgbouncers_clients_have_their_own_address_and_the_real_database(self) -> None:
        rows = [{"user": user, "database": database, "addr": "10.0.0.10", "tls": "TLSv1.3"}
                for user, database in (("shop", "alias"), ("pgbouncer", "pgbouncer"),
                                       ("(nouser)", "(nodb)"))]
        databases = [{"name": "alias", "database": "shop"},
                     {"name": "pgbouncer", "database": "pgbouncer"}]
        self.assertEqual(access.pooled_clients([rows, databases]), [client(groups=["shop"])])

    def test_pgbouncer_is_asked_only_if_it_applies_the_rules(self) -> None:
        pooled = {"pgbouncer": {"socket": "/run/a/.s.PGSQL.6432"}}
        checking = {**pooled, "security": {"pgbouncer_hba": True}}
        self.assertEqual(access.pooler_sockets(pooled, {}), [])
        self.assertEqual(access.pooler_sockets({**checking, "pgbouncer": {}}, {}), [])
        for own, expected in (({}, ("/run/a", "6432")),
                              ({"socket": ["/run/b/.s.PGSQL.1"]}, ("/run/b", "1"))):
            self.assertEqual([(it["host"], it["port"])
                              for it in access.pooler_sockets(checking, own)], [expected])
