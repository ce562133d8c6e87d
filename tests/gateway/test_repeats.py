"""A late or repeated copy of a write undoes no later call, and covers nothing new."""

import json
import os
import re
import signal
import socket
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

from support import (
    BACKEND,
    CLUSTER,
    PATIENCE_S,
    RANDOM,
    ROOT,
    URL,
    Case,
    User,
    eventually,
    fetch,
    post,
    unique,
)

CALL_TIME = "Columba-Call-Time"
NEXT_CALL_TIME = "Columba-Next-Call-Time"
JWT_KEY = "--jwt-key", os.environ["COLUMBA_JWT_KEY"]
server = User(None, did=None, scope="columba:backend", service=BACKEND)

READS = """GetIdentity GetHistory GetFileLink ListFiles GetInbox GetReceipts GetConversation
    GetConversations ListMembers ListBans GetProfiles ListDevices GetPresence ListContacts GetRow
    ScanRows GetValue ListConversations ListUsers ScanRecords ReadChanges GetErasure ListReports
    ListTables ListPartitions GetTableStats"""
# Typing stores nothing, and Sync confirms only what its cursor names. An erasure has no call time,
# and only the check of its connection protects it.
WITHOUT_OPPOSITE = "SendTyping Sync Erase SubmitErasure"
# Without a time, these get finer ones than milliseconds.
STAMPED_BY_LIBRARY = "PutRow", "DeleteRow", "WriteRows", "ClearTable"
# One ClearTable request covers at most this many partitions.
STEP_PARTITIONS_MAX = 128
# A client waits at least this long before it gives up a request.
GIVE_UP_S = 0.15


@contextmanager
def stalled(process: subprocess.Popen) -> Iterator[None]:
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


class Clock:
    """Rising times, as a client keeps them."""

    last_ms = 0

    def next_ms(self, least_ms: int = 0) -> int:
        self.last_ms = max(time.time_ns() // 10**6, self.last_ms + 1, least_ms)
        return self.last_ms

    def key(self) -> str:
        bits = self.next_ms() << 80 | 7 << 76 | 2 << 62 | RANDOM.getrandbits(62)
        return str(uuid.UUID(int=bits))


clock = Clock()


class Call:
    """One call of a client. Each attempt has the same bytes."""

    def __init__(self, caller: User, method: str, /, **fields: object) -> None:
        self.caller, self.method, self.fields = caller, method, fields
        self.time_ms = 0

    def begin(self) -> None:
        self.time_ms = clock.next_ms()
        if self.method in ("Send", "Edit", "React", "Pin"):
            self.fields["idempotencyKey"] = clock.key()

    def attempt(self) -> HTTPResponse:
        """A call that takes several steps has its outcome in the last one."""
        response = self.step()
        while response.status == 200 and (cursor := json.loads(response.body).get("next")):
            response = self.step(cursor=cursor)
        return response

    def step(self, **position: str) -> HTTPResponse:
        def final_response() -> HTTPResponse | bool:
            response = post(
                self.method,
                json.dumps(self.fields | position),
                self.caller.token,
                {CALL_TIME: str(self.time_ms)},
                self.caller.service,
            )
            return response.status not in (503, 504) and response

        return eventually(final_response)

    def send_without_time(self, connection: HTTPConnection) -> None:
        token, path = self.caller.token, self.caller.service + self.method
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        connection.request("POST", path, json.dumps(self.fields), headers)

    def __call__(self) -> dict:
        self.begin()
        response = self.attempt()
        if NEXT_CALL_TIME in response.headers:
            self.time_ms = clock.next_ms(int(response.headers[NEXT_CALL_TIME]))
            response = self.attempt()
        assert response.status == 200, (self.method, response.body)
        return json.loads(response.body)


@dataclass
class Scenario:
    first: Call
    later: Callable[[], object]
    # None: no method shows it.
    state: Callable[[], object] | None
    # Of the copy. 409 is TOO_LATE.
    status: int = 409
    # The later call makes sense even if the first has not arrived.
    can_be_overtaken: bool = True


class Scenarios:
    """One for each write, under the method's name."""

    def __init__(self, ann: User, ben: User, room: str) -> None:
        self.ann, self.ben, self.room = ann, ben, room
        self.cy = unique("cy")
        self.row = {"table": "repeats", "partition": room, "row": "r"}

    def act(self, method: str, /, **fields: object) -> Call:
        return Call(self.ann, method, conversation=self.room, **fields)

    def say(self, user: User) -> str:
        return Call(user, "Send", conversation=self.room, text="hello")()["messageId"]

    def reader(self, method: str) -> Callable[[], dict]:
        return lambda: self.ann.call(method, conversation=self.room)

    def roles(self) -> dict:
        return {each["user"]: each["role"] for each in self.reader("ListMembers")()["members"]}

    def change(self, method: str, first: dict, later: dict) -> Scenario:
        message = self.say(self.ann)
        calls = (self.act(method, messageId=message, **fields) for fields in (first, later))
        return Scenario(*calls, self.reader("GetHistory"))

    def membership(self, first: str, later: str, user: str, **fields: object) -> Scenario:
        calls = self.act(first, members=[user], **fields), self.act(later, members=[user])
        return Scenario(
            *calls,
            lambda: (self.roles(), self.reader("ListBans")()),
            can_be_overtaken=later != "RemoveMembers",
        )

    def up_to_newest(self, method: str, state: Callable[[], object]) -> Scenario:
        self.say(self.ben)
        return Scenario(self.act(method), lambda: self.say(self.ben), state, 200)

    def deletion(self, first: Call) -> Scenario:
        return Scenario(first, lambda: self.say(self.ben), self.reader("GetHistory"), 200)

    def put(self, text: str) -> Call:
        return Call(server, "PutRow", **self.row, columns=[{"name": "c", "text": text}])

    def row_write(self, first: Call, status: int = 409) -> Scenario:
        return Scenario(first, self.put("later"), lambda: server.call("GetRow", **self.row), status)

    def reports(self) -> list[str]:
        page, found = {"next": ""}, []
        while "next" in page:
            page = server.call("ListReports", after=page["next"])
            found += [r["id"] for r in page.get("reports", []) if r["conversation"] == self.room]
        return found

    def report(self) -> Call:
        return self.act("Report", messageId=self.say(self.ben))

    def upload(self) -> str:
        headers = {"Authorization": f"Bearer {self.ann.token}", "Content-Type": "text/plain"}
        response = fetch(f"/files?conversation={self.room}", b"file", headers)
        return json.loads(response.body)["mediaUrl"]

    def Send(self) -> Scenario:
        def delete() -> None:
            self.act("Delete", messageId=self.reader("GetHistory")()["messages"][0]["id"])()

        return Scenario(self.act("Send", text="oops"), delete, self.reader("GetHistory"), 200)

    def Edit(self) -> Scenario:
        return self.change("Edit", {"text": "first"}, {"text": "later"})

    def React(self) -> Scenario:
        return self.change("React", {"reaction": "+"}, {"reaction": ""})

    def Pin(self) -> Scenario:
        return self.change("Pin", {}, {"unpin": True})

    def Delete(self) -> Scenario:
        return self.deletion(self.act("Delete", messageId=self.say(self.ann)))

    def RemoveMessage(self) -> Scenario:
        message = self.say(self.ann)
        return self.deletion(
            Call(server, "RemoveMessage", conversation=self.room, messageId=message)
        )

    def Report(self) -> Scenario:
        def resolve() -> None:
            Call(server, "ResolveReport", id=self.reports()[0])()

        return Scenario(self.report(), resolve, self.reports, can_be_overtaken=False)

    def ResolveReport(self) -> Scenario:
        report = self.report()
        report()
        return Scenario(
            Call(server, "ResolveReport", id=self.reports()[0]), report, self.reports, 200
        )

    def DeleteFile(self) -> Scenario:
        first = Call(self.ann, "DeleteFile", mediaUrl=self.upload())
        return Scenario(first, self.upload, lambda: self.ann.call("ListFiles"), 200)

    def UpdateInbox(self) -> Scenario:
        def draft() -> str:
            return self.reader("GetInbox")()["entries"][0].get("draft", "")

        self.say(self.ann)
        eventually(self.reader("GetInbox"))
        return Scenario(
            self.act("UpdateInbox", draft="a"), self.act("UpdateInbox", draft=""), draft
        )

    def MarkRead(self) -> Scenario:
        def unread() -> list[str]:
            members = self.reader("ListMembers")()["members"]
            marker = next(each for each in members if each["user"] == self.ann.name)["readUpTo"]
            return [m["id"] for m in self.reader("GetHistory")()["messages"] if m["id"] > marker]

        return self.up_to_newest("MarkRead", unread)

    def ClearConversation(self) -> Scenario:
        return self.up_to_newest("ClearConversation", self.reader("GetHistory"))

    def CreateConversation(self) -> Scenario:
        return self.membership("CreateConversation", "RemoveMembers", self.cy, join=True)

    def UpdateConversation(self) -> Scenario:
        calls = (self.act("UpdateConversation", title=title) for title in ("first", ""))
        return Scenario(*calls, self.reader("GetConversation"))

    def AddMembers(self) -> Scenario:
        return self.membership("AddMembers", "RemoveMembers", self.cy)

    def RemoveMembers(self) -> Scenario:
        return self.membership("RemoveMembers", "AddMembers", self.ben.name)

    def BanMembers(self) -> Scenario:
        return self.membership("BanMembers", "UnbanMembers", self.cy)

    def UnbanMembers(self) -> Scenario:
        self.act("BanMembers", members=[self.cy])()
        return self.membership("UnbanMembers", "BanMembers", self.cy)

    def SetRole(self) -> Scenario:
        roles = "ROLE_ADMIN", "ROLE_MEMBER"
        calls = (self.act("SetRole", members=[self.ben.name], role=role) for role in roles)
        return Scenario(*calls, self.roles)

    def UpdateProfile(self) -> Scenario:
        calls = (Call(self.ann, "UpdateProfile", displayName=name) for name in ("Ann", ""))
        return Scenario(*calls, lambda: self.ben.call("GetProfiles", users=[self.ann.name]))

    def UnlinkDevice(self) -> Scenario:
        def names() -> list[str]:
            return [each["name"] for each in self.ann.call("ListDevices").get("devices", [])]

        def link(device: str) -> None:
            User(self.ann.name, did=device).link()
            eventually(lambda: device in names())

        link("laptop")
        first = Call(self.ann, "UnlinkDevice", device="laptop")
        return Scenario(first, lambda: link("tablet"), names, 404)

    def SetPushToken(self) -> Scenario:
        calls = (Call(self.ann, "SetPushToken", pushToken=token) for token in ("first", ""))
        return Scenario(*calls, None)

    def SetContact(self) -> Scenario:
        rules = "CONTACT_RULE_ALLOWED", "CONTACT_RULE_BLOCKED"
        calls = (Call(self.ann, "SetContact", user=self.cy, rule=rule) for rule in rules)
        return Scenario(*calls, lambda: self.ann.call("ListContacts"))

    def SuspendUser(self) -> Scenario:
        calls = (Call(server, "SuspendUser", user=self.cy, lift=lift) for lift in (True, False))
        moderator = User("mod", scope="columba:admin")
        return Scenario(*calls, lambda: moderator.call("GetProfiles", users=[self.cy]))

    def PutRow(self) -> Scenario:
        return self.row_write(self.put("first"))

    def DeleteRow(self) -> Scenario:
        return self.row_write(Call(server, "DeleteRow", **self.row, all=True))

    def DeleteRows(self) -> Scenario:
        place = {"table": "repeats", "partition": self.room}
        return self.row_write(Call(server, "DeleteRows", **place, all=True), 200)

    def WriteRows(self) -> Scenario:
        change = {"row": self.row["row"], "action": "ROW_ACTION_DELETE"}
        place = {"table": "repeats", "partition": self.room}
        return self.row_write(Call(server, "WriteRows", **place, changes=[change]))

    def ClearTable(self) -> Scenario:
        clear = Call(server, "ClearTable", table=self.row["table"], confirm=self.row["table"])
        return self.row_write(clear)

    def NamePartition(self) -> Scenario:
        self.put("first")()
        name = Call(server, "NamePartition", table="repeats", partition=self.room)
        return self.row_write(name, 200)

    def CompareAndSet(self) -> Scenario:
        calls = (
            Call(server, "CompareAndSet", name=self.room, revision=n, text=f"{n}") for n in (0, 1)
        )
        return Scenario(*calls, lambda: server.call("GetValue", name=self.room), 200)


def writes() -> list[str]:
    schemas = "".join(path.read_text() for path in (ROOT / "proto/columba/v1").glob("*.proto"))
    others = (READS + " " + WITHOUT_OPPOSITE).split()
    return [method for method in re.findall(r"rpc (\w+)", schemas) if method not in others]


class Repeats(Case):
    def scenario(self, method: str) -> Scenario:
        self.assertTrue(hasattr(Scenarios, method), f"add {method} to READS or to Scenarios")
        scenario = getattr(Scenarios(*self.group()), method)()
        self.assertEqual(scenario.first.method, method)
        return scenario

    def check_copy(self, scenario: Scenario, statuses: set[int]) -> None:
        state = scenario.state or dict
        expected = state()
        response = scenario.first.attempt()
        self.assertEqual(state(), expected)
        self.assertIn(response.status, statuses, response.body)

    def test_a_repeat_after_the_opposite_call_changes_nothing(self) -> None:
        for method in writes():
            with self.subTest(method):
                scenario = self.scenario(method)
                scenario.first()
                between = scenario.state and scenario.state()
                scenario.later()
                if scenario.state:
                    self.assertNotEqual(scenario.state(), between, "the later call does nothing")
                # The nodes recognise a change by its key, and may report its first success.
                is_keyed = "idempotencyKey" in scenario.first.fields
                self.check_copy(scenario, {scenario.status, *[200] * is_keyed})

    def test_a_first_attempt_that_is_overtaken_changes_nothing(self) -> None:
        for method in writes():
            with self.subTest(method):
                scenario = self.scenario(method)
                if scenario.status == 409 and scenario.can_be_overtaken:
                    scenario.first.begin()
                    scenario.later()
                    self.check_copy(scenario, {409})

    def test_a_write_without_a_time_that_a_stalled_gateway_holds_changes_nothing(self) -> None:
        gateway = self.gateway(*JWT_KEY)
        eventually(lambda: fetch("/readyz", url=gateway.url).status == 200)
        for method in writes():
            with self.subTest(method):
                scenario = self.scenario(method)
                call, state = scenario.first, scenario.state or dict
                call.begin()
                with closing(HTTPConnection(urlsplit(gateway.url).netloc)) as held:
                    with stalled(gateway):
                        call.send_without_time(held)
                        time.sleep(GIVE_UP_S)
                        if scenario.status != 409 or not scenario.can_be_overtaken:
                            call.attempt()
                        scenario.later()
                        expected = state()
                    response = held.getresponse()
                    body = response.read()
                self.assertEqual(state(), expected)
                # ClearTable may find the later row only in a further step.
                may_succeed = method == "ClearTable"
                self.assertIn(response.status, {scenario.status, *[200] * may_succeed}, body)

    def test_a_write_without_a_time_that_stalled_nodes_delay_changes_nothing(self) -> None:
        """The later call goes first, with a time from when the other is waiting."""
        for method in (
            "SetContact",
            "PutRow",
            "DeleteRow",
            "DeleteRows",
            "MarkRead",
            "ClearConversation",
        ):
            with self.subTest(method):
                scenario = self.scenario(method)
                scenario.first()
                with mock.patch.object(clock, "last_ms", clock.next_ms() + 3000):
                    scenario.later()
                expected = scenario.state()
                with closing(HTTPConnection(urlsplit(URL).netloc)) as held:
                    with ExitStack() as nodes:
                        for file in CLUSTER.glob("node*/pid"):
                            os.kill(pid := int(file.read_text().split()[0]), signal.SIGSTOP)
                            nodes.callback(os.kill, pid, signal.SIGCONT)
                        scenario.first.send_without_time(held)
                        time.sleep(1.1)
                    response = held.getresponse()
                    self.assertIn(response.status, (200, 409), response.read())
                self.assertEqual(scenario.state(), expected)

    def test_a_write_in_the_same_millisecond_is_not_lost(self) -> None:
        """Two writes without a time can get the same one."""
        for method in writes():
            with self.subTest(method):
                scenario = self.scenario(method)
                if (
                    scenario.status == 409
                    and scenario.state
                    and scenario.can_be_overtaken
                    and scenario.first.method not in STAMPED_BY_LIBRARY
                ):
                    scenario.first()
                    between = scenario.state()
                    scenario.later.begin()
                    scenario.later.time_ms = scenario.first.time_ms
                    status = scenario.later.attempt().status
                    self.assertIn(
                        (status, scenario.state() == between), [(200, False), (409, True)]
                    )

    def test_creations_that_arrive_together_are_no_retries_of_each_other(self) -> None:
        gateway = self.gateway(*JWT_KEY)
        eventually(lambda: fetch("/readyz", url=gateway.url).status == 200)
        for fields, count in ({"generateName": True}, 6), ({"conversation": unique("room")}, 1):
            call = Call(User(unique("ann")), "CreateConversation", members=["ben", "cy"], **fields)
            with ExitStack() as stack:
                address = urlsplit(gateway.url).netloc
                held = [stack.enter_context(closing(HTTPConnection(address))) for _ in range(6)]
                with stalled(gateway):
                    for connection in held:
                        call.send_without_time(connection)
                results = [json.loads(each.getresponse().read()) for each in held]
            names = [each["conversation"] for each in results if "conversation" in each]
            self.assertEqual((len(names), len(set(names))), (count, count), results)

    def test_a_prompt_write_without_a_time_overwrites_one_from_a_fast_clock(self) -> None:
        def overwrites() -> bool:
            ann, ahead = User(unique("ann")), {CALL_TIME: str(clock.next_ms() + 3000)}
            post("UpdateProfile", '{"displayName": "fast"}', ann.token, ahead)
            ann.attempt("UpdateProfile", displayName="plain")
            return (
                ann.call("GetProfiles", users=[ann.name])["profiles"][0]["displayName"] == "plain"
            )

        eventually(overwrites)

    def test_only_a_creations_own_retry_finds_its_name_free(self) -> None:
        ann = User(unique("ann"))
        for naming in {"conversation": unique("room")}, {"generateName": True}:
            call = Call(ann, "CreateConversation", members=[unique("ben")], **naming)
            call.begin()
            first, retry = call.attempt(), call.attempt()
            self.assertEqual((first.status, retry.status, retry.body), (200, 200, first.body))
            again = ann.ask("CreateConversation", **json.loads(first.body))
            self.assert_error(again, 409, "already_exists")

    def test_a_client_that_still_waits_succeeds_with_the_time_from_the_error(self) -> None:
        scenario = self.scenario("SetContact")
        scenario.first.begin()
        scenario.later()
        response = scenario.first.attempt()
        next_ms = response.headers[NEXT_CALL_TIME]
        self.assert_error(response, 409, "aborted", f"{CALL_TIME}: {next_ms}")
        self.assertEqual(response.headers["Columba-Error"], "TOO_LATE")
        scenario.first.time_ms = int(next_ms)
        self.assertEqual(scenario.first.attempt().status, 200)
        self.assertEqual(scenario.state()["contacts"][0]["rule"], "CONTACT_RULE_ALLOWED")

    def test_a_clearing_that_leaves_a_later_row_says_so(self) -> None:
        def put(partition: str) -> None:
            columns = [{"name": "n", "text": "1"}]
            Call(server, "PutRow", table=table, partition=partition, row="r", columns=columns)()

        table = unique("table")
        for number in range(STEP_PARTITIONS_MAX + 1):
            put(f"earlier{number}")
        clear = Call(server, "ClearTable", table=table, confirm=table)
        clear.begin()
        put("later")
        response = clear.attempt()
        self.assert_error(response, 409, "aborted", "rows with later timestamps remain")
        self.assertNotIn(NEXT_CALL_TIME, response.headers)

    def test_a_bad_time_is_rejected(self) -> None:
        now_ms = clock.next_ms()
        body = json.dumps({"displayName": "Ann"})
        for text in "soon", "-1", "0", now_ms // 1000, now_ms * 1000, f"{now_ms}.5", "9" * 30:
            response = post("UpdateProfile", body, headers={CALL_TIME: str(text)})
            self.assert_error(response, 400, "invalid_argument", "Unix time in milliseconds")
        response = post("UpdateProfile", body, headers={CALL_TIME: str(now_ms + 3_600_000)})
        self.assertEqual(response.headers["Columba-Error"], "CLOCK_AHEAD")

    def test_a_browser_may_send_the_time_and_read_the_next(self) -> None:
        url, origin = self.gateway(*JWT_KEY, "--cors-origin", "*").url, {"Origin": "http://app"}
        response = fetch("/", headers=origin, url=url, method="OPTIONS")
        self.assertIn(CALL_TIME, response.headers["Access-Control-Allow-Headers"])
        self.assertIn(NEXT_CALL_TIME, response.headers["Access-Control-Expose-Headers"])

    def abandoned_status(self, call: Call, *headers: str, stall_s: float = 1.1) -> int:
        """The gateway reads the request only after its client has hung up."""
        gateway, body = self.gateway(*JWT_KEY), json.dumps(call.fields)
        address = urlsplit(gateway.url)
        lines = [
            f"POST {call.caller.service}{call.method} HTTP/1.1",
            f"Host: {address.netloc}",
            f"Authorization: Bearer {call.caller.token}",
            "Content-Type: application/json",
            f"Content-Length: {len(body)}",
            *headers,
        ]
        with socket.create_connection((address.hostname, address.port), PATIENCE_S) as connection:
            with stalled(gateway):
                connection.sendall("\r\n".join([*lines, "", body]).encode())
                connection.shutdown(socket.SHUT_WR)
                time.sleep(stall_s)
            with closing(HTTPResponse(connection)) as response:
                response.begin()
                return response.status

    def test_a_write_without_a_time_does_not_start_once_its_client_has_gone(self) -> None:
        ann = User(unique("ann"))
        block = Call(ann, "SetContact", user="cy", rule="CONTACT_RULE_BLOCKED")
        self.assertEqual(self.abandoned_status(block), 503)
        self.assertEqual(ann.call("ListContacts"), {})
        self.assertEqual(self.abandoned_status(Call(server, "SubmitErasure", user=ann.name)), 503)
        self.assertEqual(self.abandoned_status(block, f"{CALL_TIME}: {clock.next_ms()}"), 200)

    def test_a_client_may_close_its_side_and_wait(self) -> None:
        block = Call(User(unique("ann")), "SetContact", user="cy", rule="CONTACT_RULE_BLOCKED")
        self.assertIn(200, (self.abandoned_status(block, stall_s=0) for _ in range(5)))

    def test_a_gateway_with_a_wrong_clock_reports_the_clusters_time(self) -> None:
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
        if library is None:
            self.skipTest("libfaketime is not installed")
        wrong = {
            "LD_PRELOAD": str(library),
            "FAKETIME": "+600",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            # The sanitizer's allocator would read the clock, and libfaketime allocates to start.
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
            + ":verify_asan_link_order=0:allocator_release_to_os_interval_ms=-1",
        }
        with mock.patch.dict(os.environ, wrong):
            url = self.gateway(*JWT_KEY).url
        eventually(lambda: fetch("/readyz", url=url).status == 200)
        reported_s = int(User("ann").call("GetIdentity", url=url)["serverTimeMs"]) / 1000
        self.assertAlmostEqual(reported_s, time.time(), delta=PATIENCE_S)
