"""recovery_model.py BRIDGE RELEASED_BRIDGE FOLDER CLUSTER SEED STEPS: see recovery_model."""

import os
import random
import subprocess
import sys
from dataclasses import dataclass, field

from bridge_device import Device

BRIDGE, RELEASED, WORK, CLUSTER = sys.argv[1:5]
SEED, STEPS = map(int, sys.argv[5:])
# The release runs without what it lacks, so that it gets as far as the verdict.
IS_RELEASE = os.path.samefile(BRIDGE, RELEASED)
ENCRYPTED = {} if IS_RELEASE else {"encryption": "encrypted"}


def succeeds(caller: Device, method: str, **arguments: object) -> bool:
    error = caller.error_of(method, **arguments)
    assert IS_RELEASE or not error, f"{method}: {error}"
    return not error


@dataclass
class User:
    name: str
    key: str = ""
    devices: list[Device] = field(default_factory=list)
    # What was sent to the user, as (conversation, text).
    expected: set[tuple[str, str]] = field(default_factory=set)
    deleted: set[tuple[str, str]] = field(default_factory=set)


class Model:
    """Each action does nothing where it does not apply to the user."""

    def __init__(self) -> None:
        self.random = random.Random(SEED)
        self.step = 0
        self.dead_node = ""
        self.groups: dict[str, list[User]] = {}
        self.host_messages: list[tuple[str, str, int]] = []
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

    def say(self, device: Device, group: str) -> None:
        text = self.text()
        number = device.say(group, text)
        if device is self.host:
            self.host_messages.append((group, text, number))
        self.expect(group, text)

    def create(self, user: User) -> None:
        if not user.devices:
            return
        name = f"group{len(self.groups)}"
        self.groups[name] = [each for each in self.users
                             if each is user or self.random.random() < 0.7]
        members = ["host", *(each.name for each in self.groups[name])]
        user.devices[0]("createConversation", conversation=name, members=members, **ENCRYPTED)
        self.say(self.writer(user), name)

    def write(self, user: User) -> None:
        if group := self.group_of(user):
            self.say(self.writer(user), group)

    def change(self, user: User) -> None:
        if group := self.group_of(user):
            device = self.writer(user)
            number = device.say(group, self.text())
            if self.random.random() < 0.5:
                device("delete", number=number)
            else:
                text = self.text()
                device("edit", number=number, text=text)
                self.expect(group, text)
            device("flush")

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
            device.error_of("send", to=group, text=f"plain {self.text()}")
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
            if succeeds(sponsor, "shareArchive", device=device.name):
                device("joinArchive")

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

    def recover(self, user: User) -> None:
        if user.devices:
            return
        device = Device(BRIDGE, WORK, user.name)
        calls = [("joinArchive", {"recoveryKey": user.key}), ("resetDevices", {})]
        for method, arguments in self.random.sample(calls, 2):
            device(method, **arguments)
            self.write(user)
        user.devices = [device]

    def sync(self, user: User) -> None:
        for device in user.devices:
            succeeds(device, "syncArchive")

    def forget_key(self, user: User) -> None:
        for device in user.devices:
            succeeds(device, "forgetArchiveKey")

    def pass_day(self, user: User) -> None:
        self.sync(user)
        for device in user.devices:
            device.age()
        self.sync(user)

    def kill_or_start(self, _: User) -> None:
        node = self.dead_node or self.random.choice("123")
        verb = "start" if self.dead_node else "kill"
        subprocess.run([CLUSTER, verb, node], check=True, stdout=subprocess.DEVNULL)
        self.dead_node = "" if self.dead_node else node

    def users_for(self, action: str) -> list[User]:
        """Those to whom the action applies."""
        def applies(user: User) -> bool:
            count = len(user.devices)
            memberships = [user in members for members in self.groups.values()]
            return {"join": not all(memberships), "leave": count > 0 and any(memberships),
                    "remove": any(memberships), "link": 0 < count < 3, "unlink": count > 1,
                    "sign_out": count > 0, "lose": count > 0,
                    "recover": count == 0}.get(action, True)
        return [user for user in self.users if applies(user)]

    def run(self) -> None:
        """Deals from a deck, so that even a short run has every action."""
        deck = [self.create, self.write_plain, self.leave, self.sign_out, self.lose, self.sync,
                self.forget_key, self.kill_or_start, self.delete_older, self.remove,
                *[self.join, self.unlink, self.change, self.pass_day] * 2,
                *[self.link, self.recover] * 4, *[self.write] * 8]
        actions = []
        while len(actions) < STEPS:
            actions += self.random.sample(deck, len(deck))
        for action in actions[:STEPS]:
            user = self.random.choice(self.users_for(action.__name__) or self.users)
            print(f"{self.step}: {action.__name__} {user.name} ({len(user.devices)} devices)")
            action(user)

    def missing(self, user: User) -> list[tuple[str, str]]:
        self.lose(user)
        self.delete_older(user)
        self.write(user)
        device = Device(BRIDGE, WORK, user.name)
        device("joinArchive", recoveryKey=user.key)
        read = {(group, text) for group in self.groups for text in device.texts(group)}
        print(f"{user.name} reads {len(user.expected & read)} of {len(user.expected)} messages")
        assert IS_RELEASE or not user.deleted & read, f"deleted, but read: {user.deleted & read}"
        return sorted(user.expected - read)


model = Model()
model.run()
lost = {user.name: missing for user in model.users if (missing := model.missing(user))}
assert not lost, f"seed {SEED}: the recovery key does not restore {lost}"
