"""A field that is given but empty is an error, for every field in the schemas."""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from support import BACKEND, ROOT, Case, User, fetch, post, token, unique

SCHEMAS = "".join(path.read_text() for path in (ROOT / "proto/columba/v1").glob("*.proto"))
MESSAGES = dict(re.findall(r"^message (\w+) \{(\}|.*?^\})", SCHEMAS, re.MULTILINE | re.DOTALL))
# Every other field rejects an empty value.
MAY_BE_EMPTY = """
    Send.text Send.data Send.mentions Edit.text Edit.data React.reaction Report.reason Report.text
    UpdateInbox.draft SetPushToken.push_token UpdateProfile.display_name UpdateProfile.avatar
    CreateConversation.members CreateConversation.title CreateConversation.avatar
    CreateConversation.fields UpdateConversation.title UpdateConversation.avatar
    Attribute.value Column.text Column.data CompareAndSet.text CompareAndSet.data
    GetHistory.before GetHistory.after ListFiles.after ListMembers.after ListBans.after
    ListContacts.after ListReports.after GetInbox.cursor Sync.cursor ScanRows.cursor
    ListTables.cursor ListPartitions.cursor GetTableStats.cursor ClearTable.cursor
    ListConversations.cursor ListUsers.cursor ScanRecords.cursor Erase.cursor
"""
PARAMETERS = "conversation toUser user messageId link reportId version bytes dryRun"
LENGTH_DELIMITED = 2
server = User(None, did=None, scope="columba:backend", service=BACKEND)


class Sample(NamedTuple):
    field: str
    json: dict
    # None: the binary encoding cannot express it.
    binary: bytes | None
    is_element: bool = False


def encoded(number: int, payload: bytes) -> bytes:
    tag = number << 3 | LENGTH_DELIMITED
    return (
        bytes([tag] if tag < 128 else [tag & 127 | 128, tag >> 7]) + bytes([len(payload)]) + payload
    )


def samples(message: str) -> Iterator[Sample]:
    """One for each way to leave something in the message empty."""
    fields = re.findall(r"^ +(repeated )?(\w+) (\w+) = (\d+);", MESSAGES[message], re.MULTILINE)
    for is_list, kind, name, number in fields:
        if kind not in ("string", "bytes", *MESSAGES):
            continue
        field = f"{message.removesuffix('Request')}.{name}"
        empty = {} if kind in MESSAGES else ""
        if is_list:
            yield Sample(field, {name: []}, None)
        yield Sample(
            field, {name: [empty] if is_list else empty}, encoded(int(number), b""), bool(is_list)
        )
        for inner in samples(kind) if kind in MESSAGES else []:
            # A sibling keeps the nested message itself from being empty.
            sibling, its_bytes = {
                "Attribute": ({"name": "n", "value": "v"}, b"\x0a\x01n\x12\x01v"),
                "Column": ({"rule": 1}, b"\x20\x01"),
                "Condition": ({"presence": 1}, b"\x08\x01"),
                "RowChange": ({"action": 1}, b"\x18\x01"),
            }[kind]
            value = sibling | inner.json
            yield inner._replace(
                json={name: [value] if is_list else value},
                binary=inner.binary and encoded(int(number), its_bytes + inner.binary),
            )


class EmptyValues(Case):
    def test_every_field_of_every_method(self) -> None:
        allowed = set()
        for service, body in re.findall(
            r"^service (\w+) \{(.*?)^\}", SCHEMAS, re.MULTILINE | re.DOTALL
        ):
            bearer = server.token if service == "BackendService" else token(sub=unique("ann"))
            for method, request in re.findall(r"rpc (\w+)\((\w+)\)", body):
                for sample in samples(request):
                    if self.is_allowed(f"/columba.v1.{service}/", method, bearer, sample):
                        allowed.add(sample.field + "[]" * sample.is_element)
        self.assertEqual(allowed, set(MAY_BE_EMPTY.split()))

    def is_allowed(self, service: str, method: str, bearer: str, sample: Sample) -> bool:
        name = re.sub(r"_(.)", lambda found: found[1].upper(), sample.field.split(".")[1])
        rejection = f"{name}: " + ("has an empty element" if sample.is_element else "is empty")
        verdicts = set()
        for kind, body in ("json", json.dumps(sample.json)), ("proto", sample.binary):
            if body is not None:
                response = post(
                    method, body, bearer, {"Content-Type": f"application/{kind}"}, service
                )
                verdicts.add(response.status != 400 or rejection.encode() not in response.body)
        self.assertEqual(len(verdicts), 1, (method, sample))
        return verdicts.pop()

    def test_an_empty_list_of_fields_needs_clear_fields(self) -> None:
        ann = User(unique("ann"))
        ann.call("UpdateProfile", fields=[{"name": "city", "value": "Lima"}])
        ann.call("UpdateProfile", fields=[], clearFields=True)
        self.assertEqual(
            ann.call("GetProfiles", users=[ann.name])["profiles"], [{"user": ann.name}]
        )

    def test_deleting_everything_needs_its_own_word(self) -> None:
        partition = {"table": "empty", "partition": unique("partition")}
        row, columns = partition | {"row": "r"}, [{"name": "c", "text": "1"}]
        for method, place, part in [
            ("DeleteRow", row, {"columns": [{"name": "c"}]}),
            ("DeleteRows", partition, {"start": "a"}),
        ]:
            server.call("PutRow", **row, columns=columns)
            for fields in {}, part | {"all": True}:
                self.assert_error(
                    server.ask(method, **place, **fields), 400, "invalid_argument", "`all`"
                )
            self.assertIn("row", server.call("GetRow", **row))
            server.call(method, **place, all=True)
            self.assertEqual(server.call("GetRow", **row), {})

    def test_a_condition_that_demands_nothing_is_empty(self) -> None:
        put = {
            "table": "empty",
            "partition": "p",
            "row": "r",
            "columns": [{"name": "c", "text": "1"}],
        }
        for condition in {"presence": "ROW_PRESENCE_UNSPECIFIED"}, {"has": None}:
            self.assert_error(
                server.ask("PutRow", **put, condition=condition),
                400,
                "invalid_argument",
                "condition: is empty",
            )

    def test_every_parameter_of_a_file_request(self) -> None:
        headers = {"Authorization": f"Bearer {token()}"}
        for name in PARAMETERS.split():
            for query in f"{name}=", name:
                for body in None, b"file":
                    self.assert_error(
                        fetch(f"/files?{query}", body, headers),
                        400,
                        "invalid_argument",
                        f"{name}: is empty",
                    )
