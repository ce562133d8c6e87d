"""A user who sends much at once waits, and the gateway's other users do not."""

import json
import subprocess
from concurrent.futures import ThreadPoolExecutor

from support import ROOT, Case, eventually, metric, post


def nodes(command: str) -> None:
    for node in "123":
        script = ROOT / "cluster-scripts/columba-cluster"
        subprocess.run([script, command, node], check=True, capture_output=True)


class Fairness(Case):
    def test_only_the_heavy_user_waits(self) -> None:
        ann, ben, room = self.group()
        url = self.gateway("--timeout", "60000").url
        for user in ann, ben:
            user.call("GetHistory", url=url, conversation=room)

        def send(text: str) -> int:
            body = json.dumps({"conversation": room, "text": text}).ljust(512 * 1024)
            return post("Send", body, ann.token, url=url).status

        texts = list("abcdefghijkl")
        with ThreadPoolExecutor(len(texts)) as pool:
            nodes("pause")
            try:
                statuses = pool.map(send, texts)
                eventually(lambda: metric("requests_in_flight", url) == len(texts))
                self.assertEqual(metric("requests_delayed_total", url), len(texts) - 1)
                # The gateway itself rejects this body, as soon as the call starts.
                self.assertEqual(post("Send", "{", ben.token, url=url).status, 400)
                # Eight of Ann's calls fill her share, so one more cannot start.
                late = post("Send", "{", ann.token, {"Connect-Timeout-Ms": "500"}, url=url)
                self.assert_error(late, 504, "deadline_exceeded", "earlier calls")
            finally:
                nodes("resume")
            self.assertEqual(set(statuses), {200})
        stored = ben.call("GetHistory", conversation=room)["messages"]
        self.assertEqual(sorted(message["text"] for message in stored), texts)
