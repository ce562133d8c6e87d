"""recovery_model.py BRIDGE RELEASED_BRIDGE FOLDER CLUSTER SEED STEPS: see recovery_model."""

import random
import subprocess
import sys
from dataclasses import dataclass, field
from functools import partial

from bridge_device import Device, outlast_log, until

BRIDGE, RELEASED, WORK, CLUSTER = sys.argv[1:5]
SEED, STEPS = map(int, sys.argv[5:])


@dataclass
class User:
    name: str
    key: str = ""
    devices: list[Device] = field(default_factory=list)
    # What was sent to the user, as (conversation, text).
    expected: set[tuple[str, str]] = field(default_factory=set)
    deleted: set[tuple[str, str]] = field(default_factory=set)
    # What the user need not read, but may: texts that were replaced or deleted in their absence.
    allowed: set[tuple[str, str]] = field(default_factory=set)
    # Linked, but closed.
    away: list[Device] = field(default_factory=list)


class Model:
    """Each action does nothing where it does not apply to the user."""

    def __init__(self) -> None:
        self.random = random.Random(SEED)
        self.step = 0
        self.dead_node = ""
        self.groups: dict[str, list[User]] = {}
        self.host_messages: list[tuple[str, str, int]] = []
        self.editable: list[tuple[Device, str, str, int]] = []
        # The host is in every group, and stays on the released library.
        self.host = Device(RELEASED, WORK, "host")
        self.users = [User(name) for name in ("ann", "ben", "cat")]
        for user in self.users:
            user.devices = [Device(BRIDGE, WORK, user.name)]
            user.key = user.devices[0]("createArchive")["recoveryKey"]
        self.forget_key(self.users[0])
        self.create(self.users[0])

    def text(self) -> str:
        self.step += 1
        return f"canary {self.step}"

    def group_of(self, user: User, is_member: bool = True) -> str | None:
        names = [name for name, members in self.groups.items() if (user in members) == is_member]
        return self.random.choice(names) if names else None

    def writer(self, user: User) -> Device:
        return self.random.choice([*user.devices, self.host])

    def expect(self, group: str, text: str) -> None:
        print(f"  {text} in {group}, to", *(member.name for member in self.groups[group]))
        for member in self.groups[group]:
            member.expected.add((group, text))
            member.allowed.add((group, text))

    def say(self, device: Device, group: str) -> None:
        text = self.text()
        number = device.say(group, text)
        if device is self.host:
            self.host_messages.append((group, text, number))
        else:
            self.editable.append((device, group, text, number))
        self.expect(group, text)

    def create(self, user: User) -> None:
        if not user.devices:
            return
        name = f"group{len(self.groups)}"
        self.groups[name] = [each for each in self.users
                             if each is user or self.random.random() < 0.7]
        members = ["host", *(each.name for each in self.groups[name])]
        user.devices[0]("createConversation", conversation=name, members=members,
                        encryption="encrypted")
        self.say(self.writer(user), name)

    def write(self, user: User) -> None:
        if group := self.group_of(user):
            self.say(self.writer(user), group)

    def change(self, user: User) -> None:
        if group := self.group_of(user):
            device = self.writer(user)
            first = self.text()
            number = device.say(group, first)
            for member in self.groups[group]:
                member.allowed.add((group, first))
            if self.random.random() < 0.5:
                device("delete", number=number)
            else:
                text = self.text()
                device("edit", number=number, text=text)
                self.expect(group, text)
            device("flush")

    def edit_older(self, _: User) -> None:
        senders = {device for user in self.users for device in user.devices}
        messages = [each for each in self.editable if each[0] in senders
                    and each[0].user in {member.name for member in self.groups[each[1]]}]
        if not messages:
            return
        device, group, old, number = message = self.random.choice(messages)
        self.editable.remove(message)
        text = self.text()
        device("edit", number=number, text=text)
        device("flush")
        print(f"  {old} in {group} becomes {text}")
        for member in self.groups[group]:
            if (group, old) in member.expected:
                member.expected ^= {(group, old), (group, text)}
            if (group, old) in member.allowed:
                member.allowed.add((group, text))

    def delete_older(self, _: User) -> None:
        """By the host, because the signature of a device that is removed later does not count."""
        if not self.host_messages:
            return
        group, text, number = self.host_messages.pop(self.random.randrange(len(self.host_messages)))
        self.host("delete", number=number)
        self.host("flush")
        for user in self.users:
            user.expected.discard((group, text))
        for user in self.groups[group]:
            user.deleted.add((group, text))

    def write_plain(self, user: User, group: str | None = None) -> None:
        """The text may be encrypted or rejected, but must not reach a node as it is."""
        group = group or self.group_of(user)
        if group and user.devices:
            device = user.devices[-1]
            device.error_of("allowPlain", conversation=group, allowed=True)
            text = f"plain {self.text()}"
            for member in self.groups[group]:
                member.allowed.add((group, text))
            device.error_of("send", to=group, text=text)
            device("flush")
            device.error_of("allowPlain", conversation=group, allowed=False)

    def join(self, user: User) -> None:
        if group := self.group_of(user, is_member=False):
            self.host("addMembers", conversation=group, members=[user.name])
            self.groups[group].append(user)
            if self.random.random() < 0.5:
                self.write_plain(user, group)

    def leave(self, user: User) -> None:
        if user.devices and (group := self.group_of(user)):
            user.devices[0]("leave", conversation=group)
            self.groups[group].remove(user)

    def remove(self, user: User) -> None:
        """Unlike leaving, this also happens to a user without devices."""
        if group := self.group_of(user):
            columba = ["columba", "--timeout", "60000"]
            subprocess.run([*columba, "members", "remove", group, user.name], check=True,
                           stdout=subprocess.DEVNULL)
            self.groups[group].remove(user)

    def link(self, user: User) -> None:
        if 0 < len(user.devices) < 3:
            sponsor = self.random.choice(user.devices)
            device = Device(BRIDGE, WORK, user.name)
            sponsor.link(device)
            user.devices.append(device)
            sponsor.share(device)

    def unlink(self, user: User) -> None:
        if len(user.devices) > 1:
            device = user.devices.pop(self.random.randrange(len(user.devices)))
            device.close()
            user.devices[0]("unlink", device=device.name)

    def sign_out(self, user: User) -> None:
        if user.devices:
            device = user.devices.pop(self.random.randrange(len(user.devices)))
            device("unlink", device=device.name)
            device.close()

    def lose(self, user: User) -> None:
        while user.devices:
            user.devices.pop().close()
        user.away.clear()

    def go_away(self, user: User) -> None:
        if user.devices:
            user.away.append(user.devices.pop(self.random.randrange(len(user.devices))))
            user.away[-1].close()

    def come_back(self, user: User) -> None:
        if user.away:
            self.write(user)
            outlast_log(user.name)
            self.reopen(user)

    def reopen(self, user: User) -> None:
        while user.away:
            user.devices.append(user.away.pop())
            user.devices[-1].open()

    def return_from_copy(self, user: User) -> None:
        """The device breaks after it has committed, written and saved."""
        if not user.devices:
            return
        device = user.devices[0]
        copy = device.copy()
        self.create(user)
        self.write(user)
        until(partial(self.lacks, user, device), set())
        device("syncArchive")
        device.close()
        # A local message number means nothing to the copy.
        self.editable = [each for each in self.editable if each[0] is not device]
        device.restore(copy)
        self.say(device, f"group{len(self.groups) - 1}")

    def replace_key(self, user: User) -> None:
        """Only the new key is kept, so the device first has to have everything."""
        if user.devices:
            device = self.random.choice(user.devices)
            until(partial(self.lacks, user, device), set())
            user.key = device("createArchive")["recoveryKey"]

    def recover(self, user: User) -> None:
        if user.devices:
            return
        user.away.clear()
        device = Device(BRIDGE, WORK, user.name)
        calls = [("joinArchive", {"recoveryKey": user.key}), ("resetDevices", {})]
        for method, arguments in self.random.sample(calls, 2):
            device(method, **arguments)
            self.write(user)
        user.devices = [device]

    def sync(self, user: User) -> None:
        for device in user.devices:
            device("syncArchive")

    def forget_key(self, user: User) -> None:
        for device in user.devices:
            device("forgetArchiveKey")

    def pass_day(self, user: User) -> None:
        self.sync(user)
        for device in user.devices:
            device.age()
        self.sync(user)

    def kill_or_start(self, user: User) -> None:
        node = self.dead_node or self.random.choice("123")
        verb = "start" if self.dead_node else "kill"
        act = partial(subprocess.run, [CLUSTER, verb, node], check=True, stdout=subprocess.DEVNULL)
        if user.devices:
            user.devices[0].once("syncArchive", {}, meanwhile=act)
        else:
            act()
        self.dead_node = "" if self.dead_node else node

    def users_for(self, action: str) -> list[User]:
        """Those to whom the action applies."""
        def applies(user: User) -> bool:
            count = len(user.devices)
            memberships = [user in members for members in self.groups.values()]
            return {"join": not all(memberships), "leave": count > 0 and any(memberships),
                    "remove": any(memberships), "link": 0 < count < 3, "unlink": count > 1,
                    "sign_out": count > 0, "lose": count > 0, "go_away": count > 0,
                    "come_back": bool(user.away), "return_from_copy": count > 0,
                    "replace_key": count > 0,
                    "recover": count == 0}.get(action, True)
        return [user for user in self.users if applies(user)]

    def run(self) -> None:
        """Deals from a deck, so that even a short run has every action."""
        deck = [self.create, self.write_plain, self.leave, self.sign_out, self.lose, self.sync,
                self.forget_key, self.kill_or_start, self.delete_older, self.remove,
                self.come_back, self.return_from_copy, self.replace_key,
                *[self.go_away, self.edit_older] * 2,
                *[self.join, self.unlink, self.change, self.pass_day] * 2,
                *[self.link, self.recover] * 4, *[self.write] * 8]
        actions = []
        while len(actions) < STEPS:
            actions += self.random.sample(deck, len(deck))
        for action in actions[:STEPS]:
            user = self.random.choice(self.users_for(action.__name__) or self.users)
            print(f"{self.step}: {action.__name__} {user.name} ({len(user.devices)} devices)")
            action(user)

    def read_by(self, user: User, device: Device) -> set[tuple[str, str]]:
        read = {(group, text) for group in self.groups for text in device.texts(group)}
        assert read <= user.allowed, f"{user.name} must not read {read - user.allowed}"
        return read

    def lacks(self, user: User, device: Device) -> set[tuple[str, str]]:
        return user.expected - self.read_by(user, device)

    def check_devices(self) -> None:
        """Every device misses a message for longer than the log is kept."""
        for user in self.users:
            while user.devices:
                self.go_away(user)
        for group in self.groups:
            self.say(self.host, group)
        outlast_log(*(user.name for user in self.users))
        for user in self.users:
            self.reopen(user)
        for user in self.users:
            for number, device in enumerate(user.devices, 1):
                print(f"checking device {number} of {user.name}")
                until(partial(self.lacks, user, device), set())
                device("syncArchive")

    def missing(self, user: User) -> list[tuple[str, str]]:
        self.lose(user)
        self.delete_older(user)
        self.write(user)
        device = Device(BRIDGE, WORK, user.name)
        device("joinArchive", recoveryKey=user.key)
        read = self.read_by(user, device)
        print(f"{user.name} reads {len(user.expected & read)} of {len(user.expected)} messages")
        assert not user.deleted & read, f"deleted, but read: {user.deleted & read}"
        return sorted(user.expected - read)


model = Model()
model.run()
model.check_devices()
lost = {user.name: missing for user in model.users if (missing := model.missing(user))}
assert not lost, f"seed {SEED}: the recovery key does not restore {lost}"
