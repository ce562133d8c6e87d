"""Rows, values, records and erasure."""

import asyncio
import json
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import columba
import pytest
from columba import Column, Value
from columba.testing import Cluster

EXAMPLE = Path(__file__).resolve().parents[2] / "bindings/python/examples/search_index.py"


def test_merge_rules_and_deletions(cluster: Cluster) -> None:
    client, key = cluster.client(), ("rules", b"\0\xff", "home")
    for value in "231":
        stamp = client.put_row(*key, [Column(rule[0], value, rule)
                                      for rule in ("last", "first", "greatest", "set")])
    with pytest.raises(columba.Error, match="TOO_LATE"):
        client.put_row(*key, {"l": "older"}, stamp=stamp - 1)
    assert client.get_row(*key).values == {"l": b"1", "f": b"2", "g": b"3"}
    client.delete_row(*key, ["l", Column("s", "2", "set")])
    row = client.get_row(*key, columns=["l", "s"])
    assert (row.values, row.elements("s")) == ({}, {b"1", b"3"})
    client.put_row(*key, {"n": b"\0"}, replace=True)
    assert [column.value for column in client.get_row(*key).columns] == [b"\0", b"2", b"3"]
    client.delete_row(*key, permanently=True)
    assert client.get_row(*key) is None


def test_batches_and_tables(cluster: Cluster) -> None:
    client, table = cluster.client(), "managed"
    client.write_rows(table, "p", [columba.Put(key, {"a": "1", "b": "2"}) for key in "xyz"])
    client.write_rows(table, "p", [columba.Delete("x"), columba.Delete("y", ["a"]),
                                   columba.Put("z", {"c": "3"}, replace=True)])
    assert [row.values for row in client.scan_rows(table, "p")] == [{"b": b"2"}, {"c": b"3"}]
    with pytest.raises(ValueError, match="columns is empty"):
        client.write_rows(table, "p", [columba.Delete("y", [])])
    client.name_partition(table, "p")
    (partition,) = client.partitions(table)
    assert (partition.table, partition.key) == (table, b"p")
    assert partition in [record.partition for record in client.scan_records(types=["row"])]
    assert client.table_stats(table).rows == 2
    assert client.truncate_table(table).rows == 2
    assert table in list(client.tables())
    assert client.drop_table(table).exists
    assert table not in list(client.tables())


def test_a_large_table_is_estimated_and_dropped_in_steps(cluster: Cluster) -> None:
    client, count = cluster.client(), 3000
    for key in range(count):
        client.put_row("large", str(key), "row", {"a": "1"})
    stats = client.table_stats("large")
    assert stats.is_estimate
    assert abs(stats.rows - count) < count / 10
    assert client.drop_table("large").rows == count


def test_conditions(cluster: Cluster) -> None:
    client, key = cluster.client(), ("locks", "jobs", "night")
    assert not client.put_row_if(*key, {"owner": "0"}, exists=True)
    taken = client.put_row_if(*key, [Column("owner", "1", ttl=3600)], exists=False)
    assert taken and taken.current.columns[0].expires_at
    for condition in {"exists": False}, {"has": {"owner": "2"}}, {"lacks": ["owner"]}:
        assert client.put_row_if(*key, {"owner": "2"}, **condition).current == taken.current
        assert not client.delete_row_if(*key, **condition)
    assert client.delete_row_if(*key, has=taken.current.columns)
    assert client.get_row(*key, serial=True) is None


def test_ranges_and_contention(cluster: Cluster) -> None:
    keys = [n.to_bytes(2) for n in range(1010)]

    async def increment(client: columba.AsyncClient) -> None:
        value = await client.get_value("count")
        while not (outcome := await client.compare_and_set("count", value.revision,
                                                           (value.data or b"") + b"x")):
            value = outcome.current

    async def fill() -> None:
        async with columba.AsyncClient(timeout=60) as client:
            await asyncio.gather(*(client.put_row("range", "p", key, {"a": ""}) for key in keys))
            await asyncio.gather(*(increment(client) for _ in range(5)))

    def scan(**options: object) -> list[bytes]:
        return [row.key for row in client.scan_rows("range", "p", **options)]

    asyncio.run(fill())
    client = cluster.client()
    assert scan() == keys
    assert scan(end=keys[-1], backwards=True, limit=1002) == keys[-2:6:-1]
    client.delete_rows("range", "p", start=keys[1], end=keys[-1])
    assert scan() == [keys[0], keys[-1]]
    assert client.get_value("count") == Value(5, b"xxxxx")
    assert client.compare_and_set("count", 5, "").current == Value(6, b"")
    assert client.compare_and_set("count", 6, None).current == Value(7, None)


def test_bad_input_gets_a_reason(cluster: Cluster) -> None:
    client = cluster.client()
    for call, words in [(lambda: client.put_row(*"tpr", {"age": 7}), "'age' must be str"),
                        (lambda: client.put_row(*"tpr", [Column("a", "", "max")]), "unknown rule"),
                        (lambda: client.put_row(*"tpr", {"a": "x" * 65537}), "65536"),
                        (lambda: client.delete_row(*"tpr", "city"), "list of columns"),
                        (lambda: client.delete_row(*"tpr", []), "whole row"),
                        (lambda: client.delete_rows(*"tp", end=""), "omit"),
                        (lambda: next(client.scan_rows(*"tp", end="")), "end is empty"),
                        (lambda: next(client.scan_rows(*"tp", start=b"")), "start is empty"),
                        (lambda: client.get_row(*"tpr", columns=[]), "columns is empty"),
                        (lambda: client.delete_row_if(*"tpr"), "condition is empty"),
                        (lambda: client.delete_row_if(*"tpr", exists=True, has={}), "has is empty"),
                        (lambda: columba.Client(keyspace=""), "name is empty"),
                        (lambda: next(client.changes(None)), "needs a position"),
                        (lambda: next(client.changes("x", follow=True)), "corrupt"),
                        (lambda: next(client.scan_records(["messages"])), "unknown record"),
                        (lambda: client.erase_user("zoe\u0308"), "Normalization Form C")]:
        with pytest.raises((TypeError, ValueError, columba.Error), match=words):
            call()


def test_users_and_outsiders_reach_nothing(cluster: Cluster) -> None:
    with columba.Client("mal", identity=cluster.token("mal")) as new:
        identity = new.redeem_token()
    calls = {"put_row": [*"tpr", {"a": ""}], "put_row_if": [*"tpr", {"a": ""}], "get_row": "tpr",
             "delete_row": "tpr", "delete_row_if": "tpr", "delete_rows": "tp", "scan_rows": "tp",
             "get_value": "v", "compare_and_set": ["v", 0, ""], "list_conversations": [],
             "list_users": [], "scan_records": [], "change_position": [], "erase_user": "u",
             "changes": [cluster.client().change_position()], "erase_conversation": "c"}
    public = cluster.identity_file.with_name("cluster.identity")
    user, delegate = columba.Client(identity=identity), cluster.client().as_user("mal")
    for name, arguments in calls.items():
        condition = {"exists": True} if name.endswith("_if") else {}
        with columba.Client(identity_file=public) as nobody:  # a rejected client would back off
            for client in user, delegate, nobody:
                with pytest.raises(columba.Error, match="FORBIDDEN|UNTRUSTED"):
                    next(getattr(client, name)(*arguments, **condition))


def test_records_and_erasure_in_a_keyspace(cluster: Cluster) -> None:
    cluster.run("columbactl", "keyspace", "create", "shop")
    with columba.Client(keyspace="shop", timeout=60) as client:
        position = client.change_position()
        for room in "ab":
            client.create_conversation(room, ["ann", "ben"])
            client.update_conversation(room, title="Té", may_add="admins", retention=9000)
            client.as_user("ben").send("hello", to=room)
            client.as_user("ann").mark_read(room)
        client.as_user("ann").set_contact_rule("eve", "asks")
        client.put_row(*"tpr", {"kept": "1", "gone": "2"})
        client.delete_row(*"tpr", ["gone"])
        assert sorted(client.list_users()) == ["ann", "ben"]
        rows = [record for page in client.changes(position, ["row"]) for record in page.records]
        assert rows[-1].values == {"last": {b"kept": b"1", b"gone": None}}

        types = ["conversation", "member", "contact"]
        lines = cluster.run("columba", "--keyspace", "shop", "export", "--all").splitlines()
        exported = [each for each in map(json.loads, lines) if each.get("record") in types]
        for record, expected in zip(client.scan_records(types), exported, strict=True):
            for name, value in record.values.items():
                shown = {"hex": value.hex()} if isinstance(value, bytes) else value
                assert str(expected[name]) == str(shown), name  # JSON quotes ids and large numbers

        client.erase_user("ben", messages=True)
        client.erase_conversation("b")
        assert [*client.list_users(), *client.list_conversations()] == ["ann", "a"]
        assert [message.sender for message in client.history("a")] == ["(erased)"]

        assert client.erasure_state(user="ann") == "none"
        client.submit_erasure(user="ann")
        assert (list(client.list_users()), client.erasure_state(user="ann")) == ([], "pending")
        cluster.run("columbactl", "erase", "sweep")
        assert client.erasure_state(user="ann") == "complete"
        assert client.erasure_state(user="ann", messages=True) == "none"
        with pytest.raises(columba.Error, match="either user or conversation"):
            client.submit_erasure()
        with pytest.raises(columba.Error, match="operator"):
            client.as_user("ann").submit_erasure(conversation="a")


def test_the_search_index_survives_kills(
    tmp_path: Path, eventually: Callable, request: pytest.FixtureRequest,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    assert len(EXAMPLE.read_text().splitlines()) < 60
    command, texts = [sys.executable, EXAMPLE, tmp_path / "index"], {}

    def start() -> subprocess.Popen:
        process = subprocess.Popen(command)
        request.addfinalizer(process.wait)
        request.addfinalizer(process.kill)
        return process

    def write(phase: str) -> None:
        for n in range(40):
            texts[ann.send(f"word {phase} {n}", to="garden")] = f"word {phase} {n}"
        deleted, edited, *_ = texts
        ann.delete("garden", deleted)
        del texts[deleted]
        texts[edited] = f"word edited {phase}"
        ann.edit("garden", edited, texts[edited])

    def found() -> list[str]:
        done = subprocess.run([*command, "word"], capture_output=True, text=True, check=False)
        return sorted((done.stdout + done.stderr).splitlines())

    def check() -> None:
        eventually(lambda: found() == sorted(f"garden: {text}" for text in texts.values()), found)

    with Cluster(nodes=3) as cluster:
        for name, value in cluster.environment.items():
            monkeypatch.setenv(name, value)
        ann = cluster.client("ann")
        ann.create_conversation("garden", ["ben", "cy"])
        write("before")
        indexer = start()
        check()
        ann.send("word that expires", to="garden", ttl=2)
        write("live")
        cluster.run("columba-cluster", "kill", "1")
        write("without a node")
        check()
        write("just before the kill")
        indexer.kill()
        write("without either")
        indexer = start()
        check()
        with pytest.raises(columba.Error):
            ann.erase_conversation("garden")
        cluster.run("columba-cluster", "start", "1")
        write("after")
        check()
        indexer.kill()
        write("behind an expired position")
        (settings,) = cluster.folder.glob("cluster/node1/*.yaml")
        with_stream, position = settings.read_text(), ann.change_position()
        for text in with_stream.replace("change_retention", "#"), with_stream:
            settings.write_text(text)
            cluster.run("columba-cluster", "stop", "1")
            cluster.run("columba-cluster", "start", "1")
        with pytest.raises(columba.Error, match="POSITION_EXPIRED"):
            eventually(lambda: list(ann.changes(position)) is None)
        indexer = start()
        check()
        ann.erase_conversation("garden")
        texts.clear()
        check()
        assert indexer.poll() is None
