"""SIGHUP, and the commands of the systemd unit that lead to it."""

import http.client
import shlex
import shutil
import signal
import ssl
import subprocess
from urllib.parse import urlsplit

from support import (
    CLUSTER,
    ROOT,
    SECRET,
    Case,
    User,
    certificate_files,
    eventually,
    metric,
    post,
    token,
    unique,
)

NEW_SECRET = "n" * 32


class Reload(Case):
    def setUp(self) -> None:
        self.folder = CLUSTER.parent / unique("reload")
        self.folder.mkdir()
        self.secret = self.folder / "secret"
        self.secret.write_text(SECRET)

    def test_keys_and_certificate_change_together_under_open_connections(self) -> None:
        (certificate, key), (new_certificate, new_key) = certificate_files(), certificate_files()
        old, new = (ssl.create_default_context(cafile=c) for c in (certificate, new_certificate))
        options = "--jwt-key", self.secret, "--tls-cert", certificate, "--tls-key", key
        log = self.folder / "log"
        gateway = self.gateway(*options, stderr=self.enterContext(log.open("w")))
        kept = http.client.HTTPSConnection(urlsplit(gateway.url).netloc, context=old)
        self.addCleanup(kept.close)
        kept.request("GET", "/livez")
        kept.getresponse().read()
        tokens = token(), token(NEW_SECRET)

        def statuses(tls: ssl.SSLContext) -> list[int]:
            return [post("GetIdentity", bearer=t, url=gateway.url, tls=tls).status for t in tokens]

        self.secret.write_text(NEW_SECRET)
        shutil.copy(new_certificate, certificate)
        gateway.send_signal(signal.SIGHUP)
        eventually(lambda: f"reload_failed: {certificate}" in log.read_text())
        self.assertEqual(statuses(old), [200, 401])

        shutil.copy(new_key, key)
        gateway.send_signal(signal.SIGHUP)
        eventually(lambda: "reloaded:" in log.read_text())
        self.assertEqual(statuses(new), [401, 200])
        kept.request("GET", "/livez")
        self.assertEqual(kept.getresponse().read(), b"ok\n")

    def test_a_renewed_identity_replaces_a_revoked_one(self) -> None:
        def keys(*words: str) -> None:
            command = ["columbactl", "keys", *words, "--in", CLUSTER / "keys"]
            subprocess.run(command, check=True, capture_output=True)

        identity = CLUSTER / "keys/renewed.service"
        keys("service", "renewed")
        gateway = self.gateway("--identity", identity)
        ann, ben, room = self.group()
        ben.link(gateway.url)
        shutil.copy(CLUSTER / "gateway.identity", identity)  # of another name
        gateway.send_signal(signal.SIGHUP)
        eventually(lambda: metric("reload_failures_total", gateway.url) == 1)

        keys("revoke", "service", "renewed")
        eventually(lambda: metric("ready", gateway.url) == 0)
        identity.unlink()
        keys("service", "renewed")
        gateway.send_signal(signal.SIGHUP)
        ann.call("Send", url=gateway.url, conversation=room, text="renewed")
        self.assert_has(ben.event("MESSAGE", gateway.url)["message"], text="renewed")
        User(unique("cy")).link(gateway.url)

    def test_the_unit_passes_on_linked_and_changed_files(self) -> None:
        etc, run = self.folder / "etc", self.folder / "run"
        unit = (ROOT / "packaging/columba-gateway.service.in").read_text()
        unit = unit.replace("/etc/columba/gateway", shlex.quote(str(etc)))
        unit = unit.replace("/run/columba-gateway", shlex.quote(str(run)))

        def execute(setting: str, pid: str = "") -> None:
            for line in unit.replace("${MAINPID}", pid).splitlines():
                if line.startswith(setting):
                    subprocess.run(shlex.split(line[len(setting) :].lstrip("+")), check=True)

        etc.mkdir()
        run.mkdir()
        (etc / "jwt.key").symlink_to(self.secret)
        (etc / "removed").touch()
        execute("ExecStartPre=")
        self.assertFalse((run / "jwt.key").is_symlink())
        gateway = self.gateway("--jwt-key", run / "jwt.key")
        self.secret.write_text(NEW_SECRET)
        (etc / "removed").unlink()
        execute("ExecReload=", str(gateway.pid))
        bearer = token(NEW_SECRET)
        eventually(lambda: post("GetIdentity", bearer=bearer, url=gateway.url).status == 200)
        self.assertFalse((run / "removed").exists())
