"""Random use of both kinds of file, while a node and the gateways are killed. `model` runs it.

FILES_SEED and FILES_STEPS choose another or a longer run.
"""

import json
import os
import random
import subprocess
import uuid
from dataclasses import dataclass

from support import User, eventually, fetch, unique
from test_backend import CLUSTER_SCRIPT, OPERATOR, paged, run, server
from test_file_rule import ISSUER, Device, bucket_start, file_with
from test_files import CHUNK, FileCase, encoded, place_of

SEED, STEPS = int(os.environ.get("FILES_SEED", "1")), int(os.environ.get("FILES_STEPS", "70"))
UNSENT_S = 12


@dataclass
class Message:
    sender: User
    room: str
    id: str
    is_encrypted: bool
    url: str | None


class Model(FileCase):
    def setUp(self) -> None:
        self.random = random.Random(SEED)
        self.bucket, address = bucket_start(self)
        common = "--file-sweep", "1", "--file-unsent", str(UNSENT_S), *ISSUER, *OPERATOR
        self.options = [common, (*common, "--file-bucket", address + "files")]
        self.gateways = [self.gateway(*options) for options in self.options]
        self.users = [User(unique("user")) for _ in range(4)]
        self.everybody = list(self.users)
        self.devices = {user: Device(user, self.gateways[0].url) for user in self.users}
        self.rooms = {unique("room"): is_encrypted for is_encrypted in (False, False, True, True)}
        for room in self.rooms:
            self.users[0].call(
                "CreateConversation", conversation=room, members=[user.name for user in self.users]
            )
        for device in self.devices.values():
            device.received()
        self.contents: dict[str, bytes] = {}
        self.messages: list[Message] = []
        self.avatars: dict[User, str] = {}
        self.seen: set[tuple[User, bytes]] = set()
        self.down = None

    def referenced(self) -> set[str]:
        return {message.url for message in self.messages if message.url} | {*self.avatars.values()}

    def data(self) -> bytes:
        return self.random.randbytes(self.random.choice([1, 900, CHUNK, 2 * CHUNK + 5]))

    def room_for(self, is_encrypted: bool) -> str:
        return self.random.choice(
            [room for room, kind in self.rooms.items() if kind == is_encrypted]
        )

    def secure(self, user: User, *words: object) -> subprocess.CompletedProcess:
        """One node is always down at most, so only a removed file is a reason to fail."""
        device = self.devices[user]
        device.url = self.gateways[0].url
        device.received()
        done = device.attempt("secure", words[0], user.name, *words[1:])
        self.assertTrue(done.returncode == 0 or "upload it again" in done.stderr, done.stderr)
        return done

    def ledger(self, user: User) -> dict[bytes, int]:
        if user not in self.users:  # erased, so only a backend can ask
            files = json.loads(run("columba", "--format", "json", "files", "list", user.name))
            return {uuid.UUID(file["id"]).bytes: file["quota_bytes"] for file in files["files"]}
        files = user.call("ListFiles").get("files", [])
        return {uuid.UUID(file["id"]).bytes: int(file["quotaBytes"]) for file in files}

    # ---- steps ----

    def uploaded(self, user: User) -> str:
        data, url = self.data(), self.random.choice(self.gateways).url
        response = self.request(user, data, url=url, conversation=self.room_for(False))
        self.assertEqual(response.status, 200, response.body)
        self.contents[media_url := json.loads(response.body)["mediaUrl"]] = data
        return media_url

    def sent(self, user: User, media_url: str, is_encrypted: bool) -> None:
        room = self.room_for(is_encrypted)
        if is_encrypted:
            message = self.secure(user, "send", room, "x", "--media-url", media_url).stdout.strip()
        else:
            response = user.ask(
                "Send", url=self.gateways[1].url, conversation=room, mediaUrl=media_url
            )
            self.assertIn(response.status, (200, 403, 404), response.body)
            message = json.loads(response.body).get("messageId")
        if message:
            self.messages.append(Message(user, room, message, is_encrypted, media_url))
        else:
            self.assertNotIn(media_url, self.referenced())

    def send_plain(self, user: User) -> None:
        self.sent(user, self.uploaded(user), False)

    def send_encrypted(self, user: User) -> None:
        room, data = self.room_for(True), self.data()
        reader = self.devices[self.random.choice([other for other in self.users if other != user])]
        reader.url = self.gateways[0].url
        reader.received()
        message = self.secure(user, "send", room, "x", "--attach", file_with(data)).stdout.strip()
        media_url = eventually(
            lambda: [url for url in reader.received() if url not in self.contents]
        )[0]
        self.contents[media_url] = data
        self.messages.append(Message(user, room, message, True, media_url))

    def forward(self, user: User) -> None:
        if self.contents:
            media_url = self.random.choice(list(self.contents))
            self.sent(user, media_url, ":nodes/" in media_url and self.random.random() < 0.5)

    def abandon(self, user: User) -> None:
        self.uploaded(user)

    def expire(self, user: User) -> None:
        user.ask(
            "Send", conversation=self.room_for(False), mediaUrl=self.uploaded(user), ttlSeconds=2
        )

    def set_avatar(self, user: User) -> None:
        media_url = self.uploaded(user)
        if user.ask("UpdateProfile", avatar=media_url).status == 200:
            self.avatars[user] = media_url

    def edit(self, _: User) -> None:
        if not self.messages:
            return
        message = self.random.choice(self.messages)
        if not message.is_encrypted:
            message.sender.call("Edit", conversation=message.room, messageId=message.id, text="y")
            return
        others = sorted(url for url in self.referenced() if ":nodes/" in url)
        new = self.random.choice([None, "", *others[:1]])
        self.secure(
            message.sender,
            "edit",
            message.room,
            message.id,
            "y",
            *(() if new is None else ("--media-url", new)),
        )
        message.url = message.url if new is None else new

    def delete(self, _: User) -> None:
        if not self.messages:
            return
        message = self.messages.pop(self.random.randrange(len(self.messages)))
        if message.is_encrypted:
            self.secure(message.sender, "delete", message.room, message.id)
        else:
            message.sender.call(
                "Delete",
                url=self.random.choice(self.gateways).url,
                conversation=message.room,
                messageId=message.id,
            )

    def kill_gateway(self, user: User) -> None:
        """In the middle of an upload."""
        number, known = self.random.randrange(2), self.ledger(user)
        self.url, self.room = self.gateways[number].url, self.room_for(False)
        self.begin(user, "POST", {"Content-Length": 18 * CHUNK}).send(bytes(17 * CHUNK))
        eventually(lambda: self.ledger(user).keys() - known.keys())
        self.gateways[number].kill()
        self.gateways[number].wait()
        self.gateways[number] = self.gateway(*self.options[number])

    def toggle_node(self, _: User | None = None) -> None:
        if self.down:
            run(CLUSTER_SCRIPT, "start", self.down)
            self.down = None
        else:
            self.down = self.random.choice("123")
            run(CLUSTER_SCRIPT, "kill", self.down)

    def erase(self, **order: object) -> None:
        if self.down:
            self.toggle_node()

        def is_done() -> bool:
            response = server.call("Erase", url=self.gateways[1].url, **order)
            order["cursor"] = response["cursor"]
            return response.get("done")

        eventually(is_done)

    def erase_user(self) -> None:
        user = self.users.pop()
        self.erase(user=user.name, withMessages=True)
        self.messages = [message for message in self.messages if message.sender != user]
        self.avatars.pop(user, None)

    def erase_room(self) -> None:
        room = self.random.choice(list(self.rooms))
        del self.rooms[room]
        self.erase(conversation=room)
        self.messages = [message for message in self.messages if message.room != room]

    # ---- the test ----

    def test_exactly_the_referenced_files_remain(self) -> None:
        steps = [self.send_plain, self.send_encrypted, self.forward, self.delete] * 3 + [
            self.edit
        ] * 2
        steps += [self.abandon, self.expire, self.set_avatar, self.kill_gateway, self.toggle_node]
        deck = []
        for number in range(STEPS):
            deck = deck or self.random.sample(steps, len(steps))
            user = self.random.choice(self.users)
            deck.pop()(user)
            self.seen |= {(user, file) for file in self.ledger(user)}
            if number == STEPS // 2:
                self.erase_user()
            if number == STEPS * 3 // 4:
                self.erase_room()
        if self.down:
            self.toggle_node()
        self.check()

    def check(self) -> None:
        kept = {place_of(url)[1]: url for url in self.referenced()}
        for user in self.everybody:
            expected = {
                file: max(len(self.contents[url]), CHUNK)
                for file, url in kept.items()
                if place_of(url)[0] == user.name
            }
            try:
                eventually(lambda user=user, expected=expected: self.ledger(user) == expected)
            finally:
                self.assertEqual(self.ledger(user), expected)
        removed = [(user, file) for user, file in self.seen if file not in kept]
        for user, file in removed:
            chunks = {
                "table": "mls files",
                "partitionData": encoded(user.name.encode() + b"\0" + file),
            }
            self.assertEqual(
                list(paged("ScanRows", "rows", **chunks, columns=["nonce", "data"])), []
            )
        in_bucket = [url for url in kept.values() if ":endpoint/" in url]
        self.assertEqual(len(self.bucket.objects), len(in_bucket))
        for url in kept.values():
            read = subprocess.check_output(["columba", "download", url, *self.options[1][-2:]])
            self.assertEqual(read, self.contents[url])
        self.assertTrue(
            removed and in_bucket and len(kept) > len(in_bucket), "the run was too tame"
        )


class Centres(FileCase):
    def test_files_and_their_links_outlast_one_of_two_data_centres(self) -> None:
        target = {"conversation": self.room, "messageId": self.send(self.upload(b"before"))}
        link = self.ben.call("GetFileLink", **target)["path"]
        run(CLUSTER_SCRIPT, "kill", "2")
        self.serve("--file-quota", "1")
        self.assertEqual(
            eventually(lambda: (got := fetch(link, url=self.url)).status == 200 and got).body,
            b"before",
        )
        self.assertEqual(self.get(self.send(self.upload(b"after"))).body, b"after")
        self.ann.call("DeleteFile", url=self.url, mediaUrl=self.upload(bytes(800_000)))
        self.upload(bytes(800_000))
