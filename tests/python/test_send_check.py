"""An encrypted device, and a backend that checks its messages."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import columba
import pytest
from columba.testing import Cluster


class RejectsTheSecond(BaseHTTPRequestHandler):
    def do_POST(self):
        event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        seen, data = self.server.seen, event["data"]
        allow = "id" not in data  # a conversation
        if not allow:
            seen[data["id"]] = data
            allow = event["type"] == "check.send" and list(seen).index(data["id"]) != 1
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"allow": allow, "reason": "Slow down"}).encode())


@pytest.fixture
def backend(tmp_path, monkeypatch):
    with ThreadingHTTPServer(("127.0.0.1", 0), RejectsTheSecond) as server:
        server.seen = {}
        threading.Thread(target=server.serve_forever).start()
        (tmp_path / "extra").write_text(f"send_check_url: http://127.0.0.1:{server.server_port}\n"
                                        f"send_check_secret: whsec_{'A' * 32}\n")
        monkeypatch.setenv("COLUMBA_CLUSTER_EXTRA", str(tmp_path / "extra"))
        yield server
        server.shutdown()


def test_the_queue_goes_on_past_a_rejected_message_and_edit(backend):
    with Cluster() as cluster:
        ann, ben = cluster.device("ann"), cluster.device("ben")
        ann.create_conversation("room", ["ben"])
        numbers = [ann.send(text, to="room") for text in ("one", "two", "three")]
        with pytest.raises(columba.Error) as raised:
            ann.flush()
        assert (raised.value.code, raised.value.text) == ("REJECTED", "Slow down")
        ann.edit(numbers[0], "edited")
        ann.send("four", to="room")
        assert ann.flush().failed == 2
        assert [ben.receive(60).text for _ in range(3)] == ["one", "three", "four"]
        assert not [notice for notice in ben.notices() if notice.problem]
    assert all(data["is_encrypted"] and "text" not in data for data in backend.seen.values())


def test_the_type_of_encrypted_messages_does_not_hide_a_readable_text(backend):
    with Cluster() as cluster:
        sent = cluster.client().as_user("ann").send("spam", to_user="ben", type=7)
    assert backend.seen[str(sent)]["text"] == "spam"
