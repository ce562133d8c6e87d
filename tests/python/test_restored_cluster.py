"""Devices whose cluster is restored from a backup that is older than their conversations."""

import shutil
from contextlib import ExitStack

import columba
import pytest
from columba.testing import Cluster


@pytest.fixture
def cluster(monkeypatch):
    with Cluster() as own:
        for name, value in own.environment.items():
            monkeypatch.setenv(name, value)
        yield own


@pytest.fixture
def devices(cluster, tmp_path):
    """Ann, Ben and Cy, who are all that the backup has."""
    with ExitStack() as stack:
        opened = [stack.enter_context(columba.Device(
            user, tmp_path / user, token=cluster.token(user), timeout=60, plain_files=True))
            for user in ("ann", "ben", "cy")]
        for device in opened:
            device.connect()
        cluster.run("columbactl", "backup")
        yield opened


def restore(cluster):
    home = cluster.folder / "cluster"
    cluster.run("columba-cluster", "down")
    shutil.rmtree(home / "node1/data")
    cluster.run("columbad", "--config", str(home / "node1/columbad.yaml"),
                "--restore", str(home / "backup"))
    cluster.run("columba-cluster", "up")


def say(sender, text, **where):
    number = sender.send(text, **where)
    sender.flush()
    return number


def test_a_forgotten_direct_chat_returns_with_its_timer(cluster, devices, tmp_path, eventually):
    ann, ben, _ = devices
    chat = columba.direct("ann", "ben")
    say(ann, "lost", to_user="ben")
    assert ben.receive(30).text == "lost"
    ben.update_conversation(chat, retention=3600)
    query = ("sqlite3", "-readonly", "-cmd", ".timeout 30000", str(tmp_path / "ann/store"),
             "SELECT retention_s FROM conversation")
    eventually(lambda: cluster.run(*query) == "3600\n")
    restore(cluster)
    say(ann, "again", to_user="ben")
    assert ben.receive(30).text == "again"
    say(ben, "and back", to_user="ann")
    assert ann.receive(30).text == "and back"
    assert ann.conversation(chat).retention == 3600


def test_only_its_owner_brings_a_group_back_and_not_who_has_left(cluster, devices, eventually):
    ann, ben, cy = devices
    ann.create_conversation("hike", ["ben", "cy"], encryption="encrypted")
    say(ann, "lost", to="hike")
    assert ben.receive(30).text == "lost"
    cluster.client().as_user("cy").remove_members("hike", ["cy"])
    ann.update_conversation("hike", title="Hike")
    eventually(lambda: ann.inbox()[0].title == "Hike")
    restore(cluster)
    early = ben.send("early", to="hike")
    with pytest.raises(columba.Error, match="UNKNOWN_CONVERSATION.*its owner"):
        ben.flush()
    say(ann, "again", to="hike")
    assert ben.receive(30).text == "again"
    ben.retry(early)
    assert ann.receive(30).text == "early"
    assert {member.name: member.role for member in ann.members("hike")} == {
        "ann": "owner", "ben": "member"}
    assert (ann.conversation("hike").title, ann.conversation("hike").encryption) == (
        "Hike", "encrypted")
    assert [message.text for message in cy.history("hike")] == ["lost"]


def test_a_lost_message_can_still_be_deleted(cluster, devices, eventually):
    ann, ben, _ = devices
    regretted = say(ann, "regretted", to_user="ben")
    say(ann, "boring", to_user="ben")
    eventually(lambda: ben.search("boring") and ben.search("regretted"))
    restore(cluster)
    ann.delete(regretted)
    assert ann.flush().failed == 0
    eventually(lambda: not ben.search("regretted"))
    ben.delete(ben.search("boring")[0].number, for_me=True)
    assert ben.flush().failed == 0
    assert not ben.search("boring") and not ann.search("regretted")
    assert not any(notice.problem for notice in ann.notices() + ben.notices())
