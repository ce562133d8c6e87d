"""Profiles, conversation details and membership events."""

from collections.abc import Callable

import columba
import pytest
from columba import Membership, Profile
from columba.testing import Cluster


def test_profiles(cluster: Cluster) -> None:
    service = cluster.client()
    ann, ben = cluster.device("pr-ann"), service.as_user("pr-ben")
    ann.set_profile(name="Änn", avatar="/a.png", fields={"city": "Lima", "mood": ""})
    assert ben.presence(ann.user).online
    ann.set_profile(hide_presence=True)
    ann.set_profile(avatar="")
    assert ben.presence(ann.user) == columba.Presence(False, None)
    users = [*(f"pr-{n}" for n in range(150)), ann.user]
    found = ben.profiles(users)
    assert list(found) == users and found["pr-0"] == Profile("", "", {}, False, False)
    assert found[ann.user] == Profile("Änn", "", {"city": "Lima", "mood": ""}, False, False)
    (values,) = [record.values for record in service.scan_records(["profile"])
                 if record.owner == columba.user_id(ann.user)]
    assert (values["display_name"], values["fields"]) == ("Änn", found[ann.user].fields)
    assert values["hides_presence"] is True
    ann.set_profile(fields={})
    assert ann.profiles([ann.user]) == {ann.user: Profile("Änn", "", {}, True, False)}
    for call, words in [(lambda: ben.set_profile(fields={"age": 7}), "'age' must be str"),
                        (lambda: ben.set_profile(fields={"a": "x" * 4096}), "TOO_LARGE"),
                        (lambda: ben.profiles("pr-ann"), "list of users"),
                        (lambda: service.set_profile(name="x"), "needs a user")]:
        with pytest.raises((TypeError, ValueError, columba.Error), match=words):
            call()


def test_details_and_their_events(cluster: Cluster) -> None:
    cy, di, eve = map(cluster.client().as_user, ["pr-cy", "pr-di", "pr-eve"])
    events = di.events("server", timeout=60)
    assert next(events).type == "caught_up"
    cy.create_conversation("pr", ["pr-di", "pr-ed"], title="Tea", avatar="/t", fields={"a": "1"})
    (room,) = di.conversations(["pr-none", "pr"]).values()
    assert (room.title, room.avatar, room.fields) == ("Tea", "/t", {"a": "1"})
    assert eve.conversations(["pr"]) == {}
    cy.update_conversation("pr", fields={"b": "2"})
    assert any(event.membership == Membership("settings", [], 0) for event in events)
    room = di.conversation("pr")
    assert (room.title, room.avatar, room.fields) == ("Tea", "/t", {"b": "2"})
    for kind, change in ("added", cy.add_members), ("removed", cy.remove_members):
        change("pr", ["pr-fay"])
        assert any(event.membership == Membership(kind, ["pr-fay"], 1) for event in events)
    old, new = cy.send("old", to="pr"), cy.send("new", to="pr")
    di.clear("pr", old)
    assert any((event.type, event.message_id) == ("cleared", old) for event in events)
    assert [[each.id for each in user.history("pr")] for user in (di, cy)] == [[new], [new, old]]
    with pytest.raises(columba.Error, match="NOT_A_MEMBER"):
        eve.clear("pr")


def test_a_device_learns_who_joined(cluster: Cluster, eventually: Callable) -> None:
    gus, hal = cluster.client("pr-gus"), cluster.device("pr-hal")
    gus.create_conversation("pr-club", [hal.user, "pr-ida"])
    gus.add_members("pr-club", ["pr-jon"])
    eventually(lambda: ("pr-club", gus.user, Membership("added", ["pr-jon"], 1)) in [
        (event.conversation, event.actor, event.membership) for event in hal.membership_events()])
