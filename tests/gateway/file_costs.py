"""A forward costs no more after many uses, and a sweep no more with many gateways."""

import hashlib
import json
import threading
import unittest.mock
import uuid

from support import User, eventually, metric, unique
from test_backend import run, server
from test_file_rule import bucket_start
from test_files import FileCase, encoded, place_of, rows_of, stored

USES = 120
FILES = 130  # more than two steps of a sweep


def frames() -> int:
    return json.loads(run("columbactl", "--format", "json", "info"))["shell"]["frames_received"]


class Forward(FileCase):
    def setUp(self) -> None:
        super().setUp()
        self.file = self.upload(b"heron")
        self.send(self.file)
        self.users = [User(unique("user")) for _ in range(USES)]

    def forward(self, user: User) -> int:
        before = frames()
        user.call("Send", toUser=unique("friend"), mediaUrl=self.file)
        return frames() - before

    def assert_cheap(self) -> None:
        costs = [self.forward(user) for user in self.users[:8]]
        self.assertLess(max(costs), 70, costs)

    def test_of_a_file_that_its_owner_sent_to_many(self) -> None:
        for user in self.users:
            self.ann.call("Send", toUser=user.name, mediaUrl=self.file)
        self.assert_cheap()

    def test_of_a_file_that_was_forwarded_to_many_groups(self) -> None:
        for user in self.users:
            room = user.name + "-room"
            self.ben.call("CreateConversation", conversation=room, members=[user.name, *"abcde"])
            self.ben.call("Send", conversation=room, mediaUrl=self.file)
        self.assert_cheap()
        self.ben.call("RemoveMembers", conversation=room, members=[user.name])
        refused = user.ask("Send", toUser="a", mediaUrl=self.file)
        self.assert_error(refused, 403, "permission_denied", "uploader")

    def test_of_a_file_whose_forwards_have_no_index(self) -> None:
        """As devices and gateways of 0.4.0 leave them."""
        member = User(unique("member"))
        self.ben.call("CreateConversation", conversation="large", members=[member.name, *"abcde"])
        self.ben.call("Send", conversation="large", mediaUrl=self.file)
        for user in self.users:
            self.ben.call("Send", toUser=user.name, mediaUrl=self.file)
        _, references = rows_of(self.ann, place_of(self.file)[1])
        server.call("DeleteRows", **references, endData=encoded(bytes(16) + b"\xff"))
        self.assert_cheap()
        self.forward(member)


class Sweep(FileCase):
    def setUp(self) -> None:
        """Each bucket has its own progress, so no sweep has run yet."""
        super().setUp()
        self.bucket, self.address = bucket_start(self)
        self.serve("--file-bucket", self.address, "--file-sweep", "0")
        self.files = sorted(self.upload(b"heron") for _ in range(FILES))

    def sweep(self, gateways: int) -> int:
        before = frames()
        options = "--file-bucket", self.address, "--file-sweep", "1"
        started = [self.gateway(*options) for _ in range(gateways)]
        eventually(lambda: all(metric("file_sweeps_total", each.url) for each in started))
        for each in started:
            self.stop(each)
        return frames() - before

    def expire_unnoticed(self, file: str) -> None:
        ledger, _ = rows_of(self.ann, place_of(file)[1])
        column = {"name": "expires", "data": encoded((1).to_bytes(8))}
        server.call("PutRow", **ledger, columns=[column])

    def saved_position(self) -> str:
        bucket = hashlib.blake2b(self.address.encode(), digest_size=16).digest()[:8]
        part = uuid.UUID(self.ann.call("GetIdentity")["userId"]).bytes[0] % 64 // 4
        name = f"columba.sweep.{int.from_bytes(bucket):x}.{part}"
        value = json.loads(run("columba", "--format", "json", "cas", name))["text"]
        return json.loads(value)["full"]["position"]

    def test_gateways_share_it_and_a_restart_does_not_repeat_it(self) -> None:
        before = frames()
        run("columba", "files", "sweep", "--file-bucket", self.address)
        alone = frames() - before
        self.expire_unnoticed(self.files[0])
        self.assertLess(self.sweep(3), 2 * alone)
        self.assertEqual(stored(self.files[0]), 0)
        self.assertLess(self.sweep(1), FILES)

    def test_another_gateway_continues_where_one_has_died(self) -> None:
        first, last = self.files[0], self.files[-1]
        self.expire_unnoticed(last)
        has_arrived, may_return = threading.Event(), threading.Event()
        self.addCleanup(may_return.set)

        def hang(request: object) -> None:
            request.close_connection = True
            has_arrived.set()
            may_return.wait()

        with unittest.mock.patch.object(self.bucket.RequestHandlerClass, "do_DELETE", hang):
            dying = self.gateway("--file-bucket", self.address, "--file-sweep", "1")
            eventually(has_arrived.is_set)
            eventually(lambda: place_of(self.files[127])[1].hex() in self.saved_position())
            dying.kill()
            dying.wait()
        self.expire_unnoticed(first)
        self.gateway("--file-bucket", self.address, "--file-sweep", "1")
        eventually(lambda: self.saved_position() == "")
        self.assertEqual((stored(first), stored(last)), (1, 0))
