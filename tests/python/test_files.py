"""A client's files."""

import asyncio
import io
import random
import threading
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import columba
import pytest
from columba.testing import Cluster

PHOTO = random.Random(1).randbytes(200_000)


def share(client: columba.Client, url: str, room: str) -> columba.Message:
    client.send("", to=room, media_url=url, type=columba.MessageType.FILE)
    return next(client.history(room))


def test_a_file_lives_as_long_as_its_message(cluster: Cluster, tmp_path: Path) -> None:
    service, room = cluster.client(), "fi-room"
    ann, ben, eve = map(service.as_user, ["fi-ann", "fi-ben", "fi-eve"])
    ann.create_conversation(room, ["fi-ben"])
    (path := tmp_path / "Grüße.png").write_bytes(PHOTO)
    photo = share(ann, ann.upload(path, room), room)
    assert photo.file == columba.File("Grüße.png", "image/png", len(PHOTO))
    service.sweep_files()
    for offset in 0, 65_001, len(PHOTO):
        assert b"".join(ben.download(photo, offset=offset)) == PHOTO[offset:]
    for size in 0, 65_000:
        with path.open("rb") as file:
            file.seek(len(PHOTO) - size)
            message = share(ben, ben.upload(file, room), room)
        assert b"".join(ann.download(message)) == PHOTO[len(PHOTO) - size:]
    with pytest.raises(columba.Error, match="NOT_A_MEMBER"):
        eve.upload(b"x", room)
    with pytest.raises(columba.Error, match="FORBIDDEN"):
        eve.sweep_files()
    with pytest.raises(columba.Error, match="TOO_LARGE"):
        ann.upload(PHOTO, room, quota=300_000)
    ann.delete(room, photo.id)
    service.sweep_files()
    with pytest.raises(columba.Error, match="NOT_FOUND"):
        next(ben.download(photo))
    with pytest.raises(columba.Error, match="upload it again"):
        ann.send("", to=room, media_url=photo.media_url)
    ann.upload(PHOTO, room, quota=300_000)


def test_a_file_in_a_bucket(
    cluster: Cluster, request: pytest.FixtureRequest, tmp_path: Path
) -> None:
    objects, signatures, tokens = {}, [], []

    class Storage(BaseHTTPRequestHandler):
        def serve(self) -> None:
            signatures.append(self.headers["Authorization"])
            tokens.append(self.headers["x-amz-security-token"])
            if self.command == "PUT":
                objects[self.path] = self.rfile.read(int(self.headers["Content-Length"]))
            elif self.command == "DELETE":
                del objects[self.path]
            self.send_response(200)
            self.end_headers()
            self.wfile.write(objects[self.path] if self.command == "GET" else b"")

        do_PUT = do_GET = do_DELETE = serve

    server = HTTPServer(("127.0.0.1", 0), Storage)
    threading.Thread(target=server.serve_forever).start()
    request.addfinalizer(server.server_close)
    request.addfinalizer(server.shutdown)
    bucket = columba.Bucket(f"http://127.0.0.1:{server.server_port}/b", "key", "secret", "north")
    gus, room = cluster.client("fi-gus"), "fi-bucket"
    gus.create_conversation(room, ["fi-hal"])
    photo = share(gus, gus.upload(PHOTO, room, bucket=bucket), room)
    assert b"".join(gus.download(photo, bucket=bucket)) == PHOTO
    assert objects and all("Credential=key/" in each and "/north/" in each for each in signatures)
    temporary = columba.Bucket(bucket.url, "key", "hush", session_token="brief")
    assert b"".join(gus.download(photo, bucket=temporary)) == PHOTO
    assert tokens[-1] == "brief" and "brief" not in repr(temporary)
    credentials = tmp_path / "credentials"
    credentials.write_text("[default]\naws_access_key_id = filed\naws_secret_access_key = s\n")
    gus.delete(room, photo.id)
    with pytest.raises(columba.Error, match="CA file"):
        gus.sweep_files(bucket=columba.Bucket(bucket.url, "key", "hush", ca_file="two\nlines"))
    gus.sweep_files(bucket=columba.Bucket(bucket.url, credentials_file=credentials))
    assert "Credential=filed/" in signatures[-1]
    assert not objects


def test_a_failed_upload_frees_its_space(cluster: Cluster) -> None:
    class Shrinking(io.BytesIO):
        def read(self, size: int | None = -1) -> bytes:
            self.truncate(70_000)
            return super().read(size)

    cy = cluster.client("fi-cy")
    with pytest.raises(columba.Error, match="ended after 70000 of 200000"):
        cy.upload(Shrinking(PHOTO), to_user="fi-di", quota=300_000)
    cy.upload(PHOTO, to_user="fi-di", quota=300_000)
    with pytest.raises(TypeError, match="binary file"):
        cy.upload(io.StringIO("text"), to_user="fi-di")
    with pytest.raises(ValueError, match="quota"):
        cy.upload(b"x", to_user="fi-di", quota=0)


def test_asyncio_transfers_and_a_device_reads(
    cluster: Cluster, eventually: Callable, tmp_path: Path
) -> None:
    room, fay = columba.direct("fi-ed", "fi-fay"), cluster.device("fi-fay")

    async def main() -> None:
        async with columba.AsyncClient("fi-ed", timeout=60) as ed:
            uploads = [ed.upload(PHOTO, to_user="fi-fay") for _ in range(3)]
            cancelled, concurrent = map(asyncio.create_task, uploads[:2])
            for _ in range(2):  # until each waits for its first response
                await asyncio.sleep(0)
            cancelled.cancel()
            await ed.send("", to_user="fi-fay", media_url=await uploads[2])
            await concurrent
            message = await anext(ed.history(room))
            assert b"".join([chunk async for chunk in ed.download(message)]) == PHOTO
            unfinished = ed.download(message)
            await anext(unfinished)
        with pytest.raises(columba.Error, match="CANCELLED"):
            await anext(unfinished)

    asyncio.run(main())
    eventually(lambda: fay.history(room))
    assert fay.download(fay.history(room)[0], tmp_path).read_bytes() == PHOTO


def test_a_seen_file_opens_offline_and_a_new_one_waits_in_the_queue(
    eventually: Callable, tmp_path: Path
) -> None:
    (photo := tmp_path / "photo.png").write_bytes(PHOTO)
    (film := tmp_path / "film.mp4").write_bytes(PHOTO[::-1])
    folders = [tmp_path / str(number) for number in range(4)]
    for folder in folders:
        folder.mkdir()
    with Cluster() as cluster:
        ida, jo = cluster.device("ida"), cluster.device("jo")
        ida.create_conversation("pond", ["jo"])
        ida.send("", to="pond", media_url=ida.upload(photo, "pond"))
        seen = jo.receive()
        jo.download(seen, folders[0])

        cluster.run("columba-cluster", "stop", "1")
        assert jo.download(seen, folders[1]).read_bytes() == PHOTO
        ida.send("", to="pond", media_url=ida.upload(film, "pond", ttl=3600))
        assert ida.download(ida.history("pond")[0], folders[2]).read_bytes() == PHOTO[::-1]

        cluster.run("columba-cluster", "start", "1")
        eventually(lambda: len(jo.history("pond")) == 2)
        assert jo.download(jo.history("pond")[0], folders[3]).read_bytes() == PHOTO[::-1]
        first, _ = files = ida.files()
        assert [(file.size, file.conversation) for file in files] == [(len(PHOTO), "pond")] * 2
        ida.delete_file(first.id)
        assert ida.files() == files[1:]
