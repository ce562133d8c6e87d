"""A gateway's waiting devices need few connections, which outlast a new ring version."""

import http.client
import json
import os
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

from support import PATIENCE_S, SERVICE, URL, Case, User, eventually, metric, unique
from test_backend import run

NODES = 6
DEVICES = 2560
POLLS_PER_CONNECTION = 256


def total(section: str, name: str) -> int:
    port = os.environ["COLUMBA_CLUSTER_PORT"]
    command = ["columbactl", "--format", "json", "info", "--contact"]
    reports = [run(*command, f"127.0.0.{node + 1}:{port}") for node in range(NODES)]
    return sum(json.loads(report)[section][name] for report in reports)


class Connections(Case):
    def poll(self, user: User) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(urlsplit(URL).netloc, timeout=PATIENCE_S)
        self.addCleanup(connection.close)
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {user.token}"}
        connection.request("POST", SERVICE + "Sync", json.dumps({"cursor": user.cursor}), headers)
        return connection

    def test_of_many_waiting_devices(self) -> None:
        users = [User(unique("user")) for _ in range(DEVICES)]
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(User.link, users))
        polls = [self.poll(user) for user in users]
        eventually(lambda: metric("requests_in_flight", URL) > DEVICES * 0.9)
        connections = total("connections", "clients")
        print(f"{DEVICES} devices, {NODES} nodes: {connections} connections")
        # The gateway's other calls have a connection to each node too.
        self.assertLessEqual(connections, 2 * NODES + DEVICES // POLLS_PER_CONNECTION)

        run("columbactl", "keyspace", "create", "other")
        for user, poll in zip(users, polls, strict=True):
            response = poll.getresponse()
            page = json.loads(response.read())
            self.assertEqual(response.status, 200, page)
            user.cursor = page["cursor"]
        eventually(lambda: total("shell", "connections_carried") >= connections)
        sent = users[0].call("Send", toUser=users[1].name, text="hello")
        self.assert_has(users[1].event("MESSAGE"), messageId=sent["messageId"])
