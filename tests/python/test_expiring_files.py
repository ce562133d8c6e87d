"""The nodes' short sweeps remove a file once its last message has expired."""

import pytest
from columba.testing import Cluster

import columba

TTL = 5  # enough for a message to arrive on a busy machine


@pytest.fixture(scope="module")
def sweeping(tmp_path_factory):
    settings = tmp_path_factory.mktemp("sweeping") / "extra.yaml"
    settings.write_text("file_sweep_interval: 200ms\n")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("COLUMBA_CLUSTER_EXTRA", str(settings))
        cluster = Cluster()
    with cluster:
        yield cluster


def sizes(owner):
    return sorted(file.size for file in owner.files())


def test_an_attachment_goes_with_its_last_message(sweeping, eventually, tmp_path):
    ann, bob = sweeping.device("ann"), sweeping.device("bob")
    ann.create_conversation("pond", ["bob"])

    def upload(size):
        (tmp_path / "photo").write_bytes(bytes(size))
        return ann.upload(tmp_path / "photo", "pond")

    alone, kept, twice = upload(1), upload(2), upload(3)
    ann.send("lasting", to="pond", media_url=kept)
    lasting = bob.receive(60)
    ann.send("brief", to="pond", media_url=kept, ttl=TTL)
    ann.send("brief", to="pond", media_url=twice, ttl=TTL)
    ann.send("longer", to="pond", media_url=twice, ttl=4 * TTL)
    ann.send("brief", to="pond", media_url=alone, ttl=TTL)
    eventually(lambda: 1 not in sizes(ann), lambda: sizes(ann))
    assert sizes(ann) == [2, 3]
    eventually(lambda: sizes(ann) == [2], lambda: sizes(ann))
    (tmp_path / "photo").unlink()
    assert bob.download(lasting, tmp_path).read_bytes() == bytes(2)


def test_a_plain_file_goes_however_its_message_expires(sweeping, eventually):
    cyd = sweeping.client("cyd")
    for conversation in "lasting", "retained":
        cyd.create_conversation(conversation, ["dan"])
    cyd.update_conversation("retained", retention=TTL)
    sent, moved = (cyd.upload(bytes(size), "lasting") for size in (1, 2))

    cyd.send("its own TTL", to="lasting", media_url=sent, ttl=TTL)
    shown = next(cyd.history("lasting"))
    cyd.send("another conversation's retention", to="retained", media_url=moved)

    eventually(lambda: sizes(cyd) == [], lambda: sizes(cyd))
    with pytest.raises(columba.Error, match="NOT_FOUND"):
        b"".join(cyd.download(shown))


def test_a_file_that_an_edit_adds_goes_with_the_message(sweeping, eventually, tmp_path):
    identities = sweeping.identity_file.parent
    sweeping.run("columbactl", "keys", "user", "eve", "--in", str(identities))

    def secure(*words):
        return sweeping.run("columba", "--identity", str(identities / "eve.user"), "secure", *words,
                            "--keys", str(tmp_path / "keys")).strip()

    sweeping.device("fay")
    eve = sweeping.client("eve")
    for conversation in "album", "brief":
        eve.create_conversation(conversation, ["fay"])
    eve.update_conversation("brief", retention=2 * TTL)
    url = eve.upload(bytes(1), "album")
    message = secure("send", "eve", "brief", "no file yet")
    secure("edit", "eve", "brief", message, "here it is", "--media-url", url)
    eventually(lambda: sizes(eve) == [], lambda: sizes(eve))
