"""BackendService does its job, and only for backends."""

import json
import re
import subprocess
from collections.abc import Iterator

from support import BACKEND, CLUSTER, ROOT, Case, User, eventually, post, token, unique

OPERATOR = "--identity", CLUSTER / "keys/local.operator"
CLUSTER_SCRIPT = ROOT / "cluster-scripts/columba-cluster"
server = User(None, did=None, scope="columba:backend", service=BACKEND)


def run(*command: object) -> str:
    return subprocess.check_output(command, text=True)


def column(name: str, text: str, rule: str = "UNSPECIFIED", **more: object) -> dict:
    return {"name": name, "text": text, "rule": "MERGE_RULE_" + rule} | more


def paged(method: str, field: str, **fields: object) -> Iterator:
    page = {"next": ""}
    while "next" in page:
        page = server.call(method, cursor=page["next"], **fields)
        yield from page.get(field, [])


class Access(Case):
    def test_every_method_needs_the_backend_scope(self) -> None:
        methods = re.findall(r"rpc (\w+)", (ROOT / "proto/columba/v1/backend.proto").read_text())
        self.assertIn("Erase", methods)
        url = self.gateway(*OPERATOR).url
        own = run("columba-gateway", "token", "--backend", "x").strip()
        for method in methods:
            for bearer, statuses in [("", [401]), (token("x" * 32, scope="columba:backend"), [401]),
                                     (token(scope="columba:backend", exp=1), [401]),
                                     (token(), [403]), (token(scope="columba:admin"), [403]),
                                     (token(scope="columba:backends"), [403]), (own, [200, 400])]:
                headers = {"Authorization": bearer and f"Bearer {bearer}"}
                response = post(method, headers=headers, service=BACKEND, url=url)
                self.assertIn(response.status, statuses, method)
            self.assertEqual(post(method, url=url).status, 404)
        self.assertEqual(post("GetInbox", bearer=own, service=BACKEND).status, 404)


class Rows(Case):
    def setUp(self) -> None:
        self.partition = {"table": unique("table"), "partition": "ann"}
        self.row = self.partition | {"row": "home"}

    def put(self, *columns: dict, **fields: object) -> dict:
        return server.call("PutRow", columns=columns, **self.row | fields)

    def read(self, **fields: object) -> str:
        columns = server.call("GetRow", **self.row, **fields).get("row", {}).get("columns", [])
        return " ".join(f"{each['name']}={each['text']}" for each in columns)

    def test_merge_rules_and_deletions(self) -> None:
        for text in "231":
            stamp = self.put(column("l", text), column("f", text, "FIRST"),
                             column("g", text, "GREATEST"), column("s", text, "SET"))["stamp"]
        older = server.ask("PutRow", columns=[column("l", "old")], stamp=int(stamp) - 1, **self.row)
        self.assert_error(older, 409, "aborted", "later timestamp")
        self.assertEqual(self.read(consistency="CONSISTENCY_ALL"), "l=1 f=2 g=3 s=1 s=2 s=3")
        server.call("DeleteRow", **self.row, columns=[{"name": "l"}, column("s", "2", "SET")])
        self.assertEqual(self.read(columns=["l", "s"]), "s=1 s=3")
        self.put(column("n", "Lima"), replace=True)
        self.assertEqual(self.read(), "n=Lima f=2 g=3")
        self.assertIn("Lima", run("columba", "row", "get", *self.row.values()))
        server.call("DeleteRow", **self.row, permanently=True)
        self.assertEqual(self.read(), "")

    def test_conditions(self) -> None:
        mine, other = column("owner", "1", ttlSeconds=3600), column("owner", "2")
        absent, present = ({"presence": "ROW_PRESENCE_" + each} for each in ("ABSENT", "PRESENT"))
        self.assertEqual(self.put(mine, condition=present), {})
        self.assertIn("expiresAtMs", self.put(mine, condition=absent)["row"]["columns"][0])
        for condition in absent, {"has": [other]}, {"lacks": [{"name": "owner"}]}:
            self.assertEqual(list(self.put(other, condition=condition)), ["row"])
            self.assertNotIn("applied", server.call("DeleteRow", **self.row, all=True,
                                                    condition=condition))
        self.assertEqual(self.read(serial=True), "owner=1")
        self.assertEqual(server.call("DeleteRow", **self.row, all=True, condition={"has": [mine]}),
                         {"applied": True})

    def test_ranges_and_binary_keys(self) -> None:
        def keys(**fields: object) -> str:
            rows = paged("ScanRows", "rows", limit=2, **self.partition, **fields)
            return "".join(row.get("row") or row["rowData"] for row in rows)

        for key in "abcde":
            self.put(*(column(str(n), "x" * 200) for n in range(300)), row=key)
        self.put({"name": "b", "data": "AP8="}, row=None, rowData="/w==")
        row = server.call("GetRow", **self.partition, rowData="/w==")["row"]
        self.assert_has(row["columns"][0], data="AP8=")
        self.assertEqual(keys(start="b", end="e", backwards=True), "dcb")
        self.assert_error(server.ask("DeleteRows", **self.partition, end=""), 400,
                          "invalid_argument", "omit")
        server.call("DeleteRows", **self.partition, start="b", end="d")
        self.assertEqual(keys(), "ade/w==")

    def test_a_table_is_written_in_batches_listed_and_dropped(self) -> None:
        def summary(method: str, **fields: object) -> dict:
            page = {"next": ""}
            while "next" in page:
                page = server.call(method, table=table, cursor=page["next"], **fields)
            return page["summary"]

        table = unique("table")
        changes = [{"row": key, "columns": [column("n", key)]} for key in "abc"]
        server.call("WriteRows", table=table, partition="p", changes=changes)
        changes[0] = {"row": "a", "action": "ROW_ACTION_DELETE"}
        server.call("WriteRows", table=table, partition="p", changes=changes)
        self.assertIn(table, paged("ListTables", "tables"))
        partitions = paged("ListPartitions", "partitions", table=table)
        self.assertEqual([each["partition"] for each in partitions], ["p"])
        self.assert_has(summary("GetTableStats"), partitions="1", rows="2")
        self.assert_error(server.ask("ClearTable", table=table), 400, "invalid_argument", "confirm")
        self.assert_has(summary("ClearTable", confirm=table, drop=True), rows="2")
        self.assertNotIn(table, paged("ListTables", "tables"))

    def test_bad_input_gets_a_reason(self) -> None:
        for fields, words in [({"columns": [{"nam": "a"}]}, "no field"),
                              ({"row": ""}, "row: is empty"),
                              ({"columns": [None]}, "object"), ({"stamp": -1}, "negative"),
                              ({"columns": [{"name": "a", "rule": 9}]}, "rule"),
                              ({"columns": [column("a", "x" * 65537)]}, "65536"),
                              ({"columns": [{}] * 9000}, "8192"), ({"consistency": 8}, "unknown"),
                              ({"condition": {"presence": 3}}, "presence")]:
            response = server.ask("PutRow", **self.row | {"columns": [column("a", "")]} | fields)
            self.assert_error(response, 400, "invalid_argument", words)
        for name, status in (b"ab", 200), (b"a\0", 400):
            body = b"\x0a\x01t\x12\x01p\x22\x01r\x32\x04\x0a\x02" + name
            response = post("PutRow", body, server.token, {"Content-Type": "application/proto"},
                            service=BACKEND)
            self.assertEqual(response.status, status)

    def test_compare_and_set(self) -> None:
        name, first = unique("leader"), {"value": {"revision": "1", "text": ""}}
        self.assertEqual(server.call("CompareAndSet", name=name, data=""),
                         first | {"applied": True})
        self.assertEqual(server.call("CompareAndSet", name=name, text="late"), first)
        server.call("CompareAndSet", name=name, revision=1)
        self.assertEqual(server.call("GetValue", name=name), {"value": {"revision": "2"}})

    def test_an_unknown_outcome_does_not_invite_a_retry(self) -> None:
        self.put(column("a", "0"))
        for node in "123":
            run(CLUSTER_SCRIPT, "pause", node)
            self.addCleanup(run, CLUSTER_SCRIPT, "resume", node)
        for condition, status in ({"presence": "ROW_PRESENCE_PRESENT"}, 409), (None, 504):
            body = json.dumps(self.row | {"columns": [column("a", "1")], "condition": condition})
            response = post("PutRow", body, server.token, {"Connect-Timeout-Ms": "100"},
                            service=BACKEND)
            self.assertEqual(response.status, status, response.body)


class Keyspace(Case):
    def setUp(self) -> None:
        self.keyspace = unique("space").replace("-", "")
        run("columbactl", "keyspace", "create", self.keyspace)
        self.url = self.gateway("--keyspace", self.keyspace, *OPERATOR).url
        eventually(lambda: server.attempt("ListUsers", url=self.url).status == 200)
        self.position = server.call("ReadChanges", url=self.url)["position"]
        for sender, recipient in ("ann", "ben"), ("cy", "ann"):
            User(sender).call("Send", url=self.url, toUser=recipient, text=f"from {sender}")
        self.copy = {}

    def followed(self) -> set:
        page = server.call("ReadChanges", url=self.url, position=self.position, types=["message"])
        self.position = page["position"]
        self.copy |= {each["key"]: each["message"].get("text") for each in page.get("records", [])}
        return set(self.copy.values())

    def test_a_user_is_listed_once_even_if_a_page_is_requested_again(self) -> None:
        members = [f"--member=user{number}" for number in range(600)]
        for room in "a", "b":
            run("columba", "--keyspace", self.keyspace, "conversation", "create", room, *members)
        users, page, cursors = [], {"next": ""}, []
        while "next" in page:
            cursors.append(page["next"])
            lost, page = (server.call("ListUsers", url=self.url, cursor=cursors[-1])
                          for _ in range(2))
            self.assertEqual(page.get("users"), lost.get("users"))
            users += page.get("users", [])
        self.assertEqual((len(users), len(set(users))), (603, 603))

    def test_lists_and_records_match_the_command(self) -> None:
        for kind in "users", "conversations":
            self.assertEqual(sorted(set(paged("List" + kind.title(), kind, url=self.url))),
                             run("columba", "--keyspace", self.keyspace, "list", kind).split())
        lines = run("columba", "--keyspace", self.keyspace, "export", "--all").splitlines()
        records = paged("ScanRecords", "records", url=self.url, types=["message"], limit=1)
        self.assertEqual([json.loads(record["json"]) for record in records],
                         [json.loads(line) for line in lines if '"record":"message"' in line])
        for method, fields in [("ReadChanges", {"position": "x"}), ("ListUsers", {"cursor": "x"}),
                               ("ScanRecords", {"types": ["messages"]}), ("Erase", {"user": ""}),
                               ("Erase", {"user": "a", "cursor": "AA=="}),
                               ("Erase", {"conversation": "a", "withMessages": True})]:
            self.assert_error(server.ask(method, url=self.url, **fields), 400, "invalid_argument")

    def check_background_erasure(self, **order: object) -> None:
        def state() -> str:
            return server.call("GetErasure", url=self.url, **order)["state"]

        self.assert_error(server.ask("SubmitErasure", **order), 403, "permission_denied",
                          "operator")
        self.assert_error(server.ask("SubmitErasure", url=self.url), 400, "invalid_argument")
        self.assertEqual(state(), "ERASURE_STATE_NONE")
        server.call("SubmitErasure", url=self.url, **order)
        self.assertEqual(list(paged("ListConversations", "conversations", url=self.url)), [])
        self.assertEqual(state(), "ERASURE_STATE_PENDING")
        run("columbactl", "erase", "sweep")
        self.assertEqual(state(), "ERASURE_STATE_COMPLETE")

    def test_an_erasure_reaches_every_node_and_the_stream(self) -> None:
        eventually(lambda: self.followed() == {"from ann", "from cy"})
        self.assert_error(server.ask("Erase", user="cy"), 403, "permission_denied", "operator")
        finished = server.erase(self.url, user="cy", withMessages=True)
        for node in "node1", "node2", "node3":
            self.assertRegex(run("columbactl", "tasks", "list", "--node", node), "erase +done")
        eventually(lambda: self.followed() == {"from ann", None})
        # With another order's cursor.
        server.erase(self.url, conversation="direct:ann,ben", cursor=finished)
        [renamed] = paged("ListConversations", "conversations", url=self.url)
        self.assertRegex(renamed, "^direct:@[0-9a-f]{32}$")
        self.check_background_erasure(conversation="direct:ann,cy")
        run(CLUSTER_SCRIPT, "stop", "3")
        self.addCleanup(run, CLUSTER_SCRIPT, "start", "3")
        order = {"user": "cy", "withMessages": True, "cursor": finished}
        eventually(lambda: b"node3 is down" in server.attempt("Erase", self.url, **order).body)
