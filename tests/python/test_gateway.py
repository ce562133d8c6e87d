"""Devices that have only a gateway's URL and a JWT."""

import asyncio
import contextlib
import os
import random
import socket
import subprocess
import time
import urllib.request

import pytest
from columba import AsyncClient, Client, Device, Error
from columba.testing import TIMEOUT, Cluster

NGINX = """daemon off; master_process off; pid nginx.pid; events {}
http {
    access_log off; client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .;
    uwsgi_temp_path .; scgi_temp_path .;
    server {
        listen 127.0.0.1:%d ssl http2; ssl_certificate tls.crt; ssl_certificate_key tls.key;
        location = /chat/tunnel {
            proxy_pass %s/tunnel; proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;
        }
    }
}"""


class Site(Cluster):
    def __init__(self, nodes):
        super().__init__(nodes)
        self.environment["COLUMBA_CLUSTER_GATEWAY_PORT"] = "0"
        self.run("columba-cluster", "up", "--gateway")
        self.url = (self.folder / "cluster/gateway.url").read_text().strip()

    def jwt(self, user, device="phone", ttl=3600):
        return self.run("columba-gateway", "token", user, "--device", device, "--ttl", str(ttl),
                        "--jwt-key", str(self.folder / "cluster/gateway.secret"))

    def login(self, user, device="phone", **options):
        usual = {"gateway": self.url, "jwt": self.jwt(user, device), "timeout": TIMEOUT,
                 "plain_files": True}
        return Device(user, self.folder / user / device, **usual | options)

    def metric(self, name):
        with urllib.request.urlopen(self.url + "/metrics") as response:
            values = dict(line.decode().rsplit(" ", 1) for line in response)
        return int(values["columba_gateway_" + name])

    def sessions(self, node):
        lines = self.run("columbactl", "metrics", "--node", f"node{node}").splitlines()
        return next(int(line.split()[-1]) for line in lines if line.startswith("columba_sessions{"))


@pytest.fixture(scope="module")
def site():
    with Site(4) as site:  # one more than a user has replicas
        yield site


@pytest.fixture
def https(site, tmp_path, eventually):
    site.run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=test",
             "-addext", "subjectAltName=IP:127.0.0.1",
             "-keyout", tmp_path / "tls.key", "-out", tmp_path / "tls.crt")
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    (tmp_path / "nginx.conf").write_text(NGINX % (port, site.url))
    command = ["/usr/sbin/nginx", "-p", tmp_path, "-c", "nginx.conf", "-e", "stderr"]
    with subprocess.Popen(command) as nginx:
        try:
            eventually((tmp_path / "nginx.pid").exists)
            yield {"gateway": f"wss://127.0.0.1:{port}/chat/", "ca_file": tmp_path / "tls.crt"}
        finally:
            nginx.terminate()


def error_of(device):
    error = device.status().error
    return error and error.code


def test_encrypted_chat_over_tls_with_a_device_that_connects_directly(site, https):
    bodies = [random.Random(i).randbytes(50000) for i in range(20)]
    bob = site.device("bob")
    with site.login("ada", **https) as ada:
        assert ada.name == "phone"
        ada.connect()
        for sender, receiver in (ada, bob), (bob, ada):
            for body in bodies:
                sender.send(body, to_user=receiver.user)
            assert [receiver.receive(TIMEOUT).body for _ in bodies] == bodies
    with site.login("ada", gateway=https["gateway"]) as ada, pytest.raises(Error, match="certif"):
        ada.connect()


def test_each_user_is_led_to_a_replica_at_the_first_attempt(site):
    before = site.metric("tunnels_opened_total")
    for i in range(12):
        with site.login(f"user{i}", encrypted=False) as device:
            device.connect()
    assert site.metric("tunnels_opened_total") == before + 12


def test_an_expired_jwt_keeps_the_queue_until_a_new_one_comes(site, eventually):
    dan, expired = site.device("dan"), site.jwt("cat", ttl=1)
    with site.login("cat", jwt=expired) as cat:
        eventually(lambda: error_of(cat) == "UNTRUSTED")
    with site.login("cat", jwt=expired) as cat:
        cat.send("written while logged out", to_user="dan")
        eventually(lambda: error_of(cat) == "UNTRUSTED")
        with pytest.raises(Error, match="another user"):
            cat.set_jwt(site.jwt("dan"))
        cat.set_jwt(site.jwt("cat"))
        cat.flush()
        assert dan.receive(TIMEOUT).text == "written while logged out"


@pytest.mark.parametrize("encrypted", [True, False])
def test_a_jwt_for_other_names_creates_no_files(site, encrypted):
    for jwt in site.jwt("pia"), site.jwt("oli", "laptop"):
        with pytest.raises(Error, match="the JWT is for the user"):
            site.login("oli", name="phone", jwt=jwt, encrypted=encrypted).close()
    assert not list((site.folder / "oli/phone").iterdir())


def test_a_first_jwt_for_other_names_keeps_the_queue(site):
    rae = site.device("rae")
    with site.login("quin", name="phone", jwt=None) as quin:
        quin.send("written before the login", to_user="rae")
        for jwt in site.jwt("rae"), site.jwt("quin", "laptop"):
            with pytest.raises(Error, match="another user or device"):
                quin.set_jwt(jwt)
        quin.set_jwt(site.jwt("quin"))
        assert rae.receive(TIMEOUT).text == "written before the login"


def user_jwt(site, user):
    return site.run("columba-gateway", "token", user, "--no-device",
                    "--jwt-key", str(site.folder / "cluster/gateway.secret"))


def test_a_device_names_itself_if_its_jwt_names_only_the_user(site):
    with site.login("uma", jwt=user_jwt(site, "uma")) as uma:
        uma.connect()
    site.device("val").send("while signed out", to_user="uma")
    with site.login("uma", jwt=lambda: user_jwt(site, "uma")) as again:
        assert again.name == uma.name != "python"
        assert again.receive(TIMEOUT).text == "while signed out"
    with (site.login("uma", "copy", name=uma.name, jwt=user_jwt(site, "uma")) as copy,
          pytest.raises(Error, match="another installation")):
        copy.connect()


def test_a_store_without_keys_names_itself_and_may_get_keys_later(site):
    names = set()
    for encrypted in False, False, True, True:
        with site.login("xia", jwt=user_jwt(site, "xia"), encrypted=encrypted) as xia:
            xia.connect()
            names.add(xia.name)
    [name] = names
    with (site.login("xia", "copy", name=name, jwt=user_jwt(site, "xia"), encrypted=False) as copy,
          pytest.raises(Error, match="another installation")):
        copy.connect()


def test_a_client_names_its_device_in_an_argument(site):
    options = {"gateway": site.url, "jwt": user_jwt(site, "wim"), "timeout": TIMEOUT}
    with Client("wim", device=("script", "s" * 22), **options) as wim:
        wim.send("hello", to_user="val")
    for device, words in [(("script", "t" * 22), "another installation"), (None, "names no device"),
                          (("script", "short"), "22 to 128")]:
        with pytest.raises(Error, match=words), Client("wim", device=device, **options) as wim:
            wim.send("hello", to_user="val")


def test_jwts_are_fetched_as_they_expire(site):
    fay, calls = site.device("fay"), []

    def fetch():
        calls.append(1)
        if len(calls) == 1:
            raise OSError("the login server is down")
        return site.jwt("eve", ttl=3)

    with site.login("eve", name="phone", jwt=fetch) as eve:
        eve.connect()
        for number in range(600):
            fay.send(str(number), to_user="eve")
            assert eve.receive(TIMEOUT).text == str(number)
            assert not list(eve.incoming(timeout=0.1))
            if len(calls) > 4:
                return
    pytest.fail("the JWT was not renewed")


def test_an_async_client_fetches_its_jwt_before_it_dials(site):
    jwt = site.jwt("gil")

    def fetch():
        time.sleep(0.2)
        return jwt

    async def main():
        async with AsyncClient("gil", gateway=site.url, jwt=fetch) as gil:
            await gil.send("hello", to_user="hal")

    before = site.metric("tunnels_rejected_total")
    asyncio.run(main())
    assert site.metric("tunnels_rejected_total") == before


def test_an_unlinked_device_stops_and_cannot_come_back(site, eventually):
    with site.login("ida") as phone, site.login("ida", "laptop", encrypted=False) as laptop:
        phone.connect()
        laptop.connect()
        site.run("columba", "devices", "ida", "unlink", "phone")
        eventually(lambda: phone.status().state == "stopped")
        laptop.network_changed()
        laptop.send("still here", to_user="jon")
        laptop.flush()
    with site.login("ida") as phone:
        eventually(lambda: phone.status().state == "stopped")
        assert error_of(phone) == "UNLINKED"


def test_a_suspended_device_gives_up_its_tunnel_and_files(site, eventually):
    lee = site.device("lee")
    with site.login("kim") as kim:
        kim.connect()
        kim.suspend()
        eventually(lambda: site.metric("tunnels") == 0)
        assert not list(kim.incoming(timeout=0.1))
        with site.login("kim"), pytest.raises(Error, match="IN_USE"):
            kim.resume()
        lee.send("while you slept", to_user="kim")
        kim.resume()
        assert kim.receive(TIMEOUT).text == "while you slept"


def test_files_stay_with_their_cluster(site):
    with site.login("max") as device:
        device.connect()
    with (
        Site(1) as other,
        site.login("max", gateway=other.url, jwt=other.jwt("max")) as device,
        pytest.raises(Error, match="WRONG_CLUSTER"),
    ):
        device.connect()


def test_options_are_checked(site):
    with pytest.raises(Error, match="needs a gateway"):
        Client("ned", jwt=site.jwt("ned"))
    with pytest.raises(Error, match="not a JWT"):
        Client("ned", gateway=site.url, jwt="Bearer " + site.jwt("ned"))
    with pytest.raises(Error, match="needs jwt="):
        site.login("ned", jwt=None, token=site.jwt("ned"))


def test_devices_leave_a_node_that_dies(site):
    others = {node: site.sessions(node) for node in range(1, 5)}
    with contextlib.ExitStack() as stack:
        devices = [stack.enter_context(site.login(f"user{i}", encrypted=False)) for i in range(12)]
        for device in devices:
            device.connect()
        before = site.metric("tunnels_opened_total")
        # The gateway avoids a slow node, so any one node may have none of these devices.
        busiest = max(others, key=lambda node: site.sessions(node) - others[node])
        site.run("columba-cluster", "kill", str(busiest))
        for sender, receiver in zip(devices, reversed(devices), strict=True):
            sender.send("hello", to_user=receiver.user)
            assert receiver.receive(TIMEOUT).sender == sender.user
        assert site.metric("tunnels_opened_total") > before


def test_the_gateway_may_take_the_user_from_another_claim(site: Site) -> None:
    folder = site.folder / "cluster"
    command = ["columba-gateway", "serve", "--listen=127.0.0.1:0", "--jwt-user-claim=aud",
               f"--jwt-key={folder}/gateway.secret", f"--issuer={folder}/gateway.issuer"]
    environment = os.environ | site.environment
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as own:
        try:
            url = own.stdout.readline().split()[-1]
            with site.login("columba", gateway=url, jwt=site.jwt("17")) as device:
                device.connect()
            with (site.login("17", gateway=url, timeout=5) as device,
                  pytest.raises(Error, match="jwt-user-claim")):
                device.connect()
        finally:
            own.terminate()
