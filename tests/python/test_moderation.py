"""Who added a user to a group, and who may delete there, as a device store sees it."""

from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

import columba
import pytest
from columba.testing import Cluster


@pytest.mark.parametrize("encrypted", [False, True])
def test_an_admin_deletes_from_the_store(
    cluster: Cluster, eventually: Callable[..., object], tmp_path: Path, encrypted: bool
) -> None:
    with ExitStack() as stack:
        devices = [
            stack.enter_context(columba.Device(
                user, tmp_path / user, token=cluster.token(user), encrypted=encrypted, timeout=60,
                plain_files=True))
            for user in (f"{name}-mod-{encrypted}" for name in ("zed", "ben", "cyd"))]
        for device in devices:
            device.connect()
        moderate(cluster, eventually, f"moderated-{encrypted}", devices)


def moderate(
    cluster: Cluster, eventually: Callable[..., object], room: str, devices: list[columba.Device]
) -> None:
    zed, ben, cyd = devices
    zed.create_conversation(room, [ben.user, cyd.user])
    zed.send("spam", to=room)
    spam = ben.receive(60)
    cyd.receive(60)
    zed.update_conversation(room, title="mum")
    eventually(lambda: [(e.title, e.added_by) for e in ben.inbox()] == [("mum", zed.user)])
    assert [e.added_by for e in cluster.client(ben.user).inbox()] == [zed.user]

    def is_refused() -> bool:
        try:
            ben.delete(spam.number)
        except columba.Error as error:
            assert "NOT_THE_SENDER" in str(error)
            return True
        return False

    eventually(is_refused)
    eventually(lambda: ben.history(room)[0].text == "spam")
    zed.set_role(room, ben.user, "admin")
    eventually(lambda: not is_refused())
    ben.flush()
    for device in ben, cyd, zed:
        eventually(lambda d=device: [(m.sender, m.deleted) for m in d.history(room)]
                   == [(zed.user, True)])
