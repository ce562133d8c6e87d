"""Bans and suspension."""

from collections.abc import Callable

import columba
import pytest
from columba.testing import Cluster


@pytest.mark.parametrize("kind", ["client", "device"])
def test_a_banned_user_cannot_be_added(cluster: Cluster, kind: str) -> None:
    room = f"ban-{kind}"
    ann = getattr(cluster, kind)(f"{room}-ann")
    ben, eve = map(cluster.client().as_user, ["ban-ben", "ban-eve"])
    ann.create_conversation(room, ["ban-ben", "ban-cy"])
    ann.ban(room, ["ban-cy", "ban-di"])
    assert ann.bans(room) == ["ban-cy", "ban-di"]
    assert [member.name for member in ann.members(room)] == ["ban-ben", ann.user]
    for user, code in (ben, "NOT_ALLOWED"), (eve, "NOT_A_MEMBER"):
        for change in user.add_members, user.ban, user.unban:
            with pytest.raises(columba.Error, match=code):
                change(room, ["ban-cy"])
        with pytest.raises(columba.Error, match=code):
            user.bans(room)
    ann.unban(room, ["ban-cy"])
    ben.add_members(room, ["ban-cy"])


def test_a_device_outlasts_its_users_suspension(cluster: Cluster, eventually: Callable) -> None:
    service, fay, gus = cluster.client(), cluster.device("ban-fay"), cluster.device("ban-gus")
    with pytest.raises(columba.Error, match="FORBIDDEN"):
        service.as_user(gus.user).suspend_user(fay.user)
    service.suspend_user(fay.user)
    assert service.profiles([fay.user])[fay.user].suspended
    with pytest.raises(columba.Error, match="SUSPENDED"):
        next(service.as_user(fay.user).events("server"))
    eventually(lambda: "SUSPENDED" in str(fay.status().error))
    fay.send("I am back", to_user=gus.user)
    service.suspend_user(fay.user, False)
    assert gus.receive(60).text == "I am back"
