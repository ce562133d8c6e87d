"""Devices that name themselves, because their tokens name only the user."""

import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from support import CLUSTER, URL, Case, User, eventually, fetch, post, token, unique
from test_tunnel import (
    ISSUER,
    OK,
    UNAVAILABLE,
    UNLINKED,
    UNTRUSTED,
    Tunnel,
    key_request,
    run,
)


class Installation(User):
    def __init__(self, user, device, url=URL, **claims):
        super().__init__(user, **{"did": None, "iat": time.time()} | claims)
        self.device, self.secret, self.url = device, unique("a secret").replace(" ", "_") * 3, url

    def sign_in(self, **claims):
        self.token = token(sub=self.name, **{"did": None, "iat": time.time()} | claims)

    def headers(self):
        return {"Columba-Device": quote(self.device), "Columba-Device-Secret": self.secret}

    def attempt(self, method, url=None, **fields):
        return post(method, json.dumps(fields), self.token, self.headers(), url=self.url)


class DevicesTest(Case):
    def tunnel_login(self, device, former_secret=""):
        def attempt():
            request = key_request(device.token)[1]
            error = Tunnel(self, device.url).login(
                device.token, request, device.device, device.secret, former_secret)
            return error != UNAVAILABLE and [error]

        return eventually(attempt)[0]

    def assert_out(self, device, error, words):
        """Over HTTP, for files and in a tunnel."""
        response = eventually(lambda: (got := device.ask("GetInbox")).status != 200 and got)
        self.assert_error(response, 401, "unauthenticated", words)
        self.assertEqual(response.getheader("Columba-Error"), error)
        headers = device.headers() | {"Authorization": f"Bearer {device.token}"}
        upload = fetch("/files?toUser=ben", b"x", headers, device.url)
        self.assert_error(upload, 401, "unauthenticated")
        self.assertEqual(self.tunnel_login(device),
                         {"UNLINKED": UNLINKED, "UNTRUSTED": UNTRUSTED}[error])

    def test_a_new_login_keeps_the_device_and_its_events(self):
        ann = Installation(unique("ann"), "Zoë's 100% phone", sid="monday")
        ann.link()
        User(unique("ben")).call("Send", toUser=ann.name, text="overnight")
        ann.sign_in(sid="tuesday")
        self.assertEqual(ann.event("MESSAGE")["message"]["text"], "overnight")
        self.assertEqual([each["name"] for each in ann.call("ListDevices")["devices"]],
                         [ann.device])
        self.assertEqual(self.tunnel_login(ann), OK)

    def test_a_first_request_keeps_its_body_while_it_waits(self):
        name, text = unique("ann"), "x" * 50_000
        sent = Installation(name, "one").call("Send", toUser="ben", text=text)
        history = Installation(name, "two").call("GetHistory", conversation=sent["conversation"])
        self.assertEqual(history["messages"][0]["text"], text)
        three = Installation(name, "three")
        headers = three.headers() | {"Authorization": f"Bearer {three.token}"}
        upload = fetch("/files?toUser=ben", text.encode() * 9, headers)
        self.assertEqual(upload.status, 200, upload.body)

    def test_a_name_belongs_to_its_first_secret(self):
        name = unique("ann")
        rivals = [Installation(name, "phone") for _ in range(4)]
        with ThreadPoolExecutor(8) as pool:
            codes = list(pool.map(lambda each: each.ask("GetIdentity").status, rivals * 2))
        self.assertEqual((sorted(codes[:4]), codes[4:]), ([200, 401, 401, 401], codes[:4]))
        owner, loser = rivals[codes.index(200)], rivals[codes.index(401)]
        self.assert_out(loser, "UNLINKED", "another installation")
        Installation(unique("ben"), "phone").call("GetIdentity")

        self.assertEqual(self.tunnel_login(loser, former_secret=owner.secret), OK)
        self.assert_out(owner, "UNLINKED", "another installation")

    def test_an_unlinked_device_cannot_return_under_another_name(self):
        name, before = unique("ann"), time.time() - 600
        stolen, laptop = (Installation(name, each, auth_time=before) for each in ("stolen", "pc"))
        spare = Installation(name, "spare", auth_time=before)
        spare.call("GetIdentity")  # it has a name, but is in no list
        stolen.link()
        laptop.link()
        linked = time.time()
        laptop.call("UnlinkDevice", device="stolen")
        for refreshed in ({"auth_time": before}, {"fva": [10, -1]},
                          {"fva": [0, -1], "iat": linked + 59},
                          {"iat": time.time()}, {"iat": None}, {"auth_time": "now"}):
            self.assert_out(Installation(name, "new", **refreshed), "UNTRUSTED", "sign in again")
        self.assert_out(spare, "UNTRUSTED", "sign in again")
        stolen.sign_in(auth_time=time.time())
        self.assert_out(stolen, "UNLINKED", "unlinked")
        self.assertEqual(self.tunnel_login(laptop), OK)
        Installation(name, "new", auth_time=time.time()).link()
        Installation(name, "newer", fva=[0, -1], iat=time.time() + 60).link()
        ours = Installation(name, "newest")
        ours.token = subprocess.check_output(
            ["columba-gateway", "token", name, "--no-device"], text=True).strip()
        ours.link()
        User(name, did="chosen by the backend").call("GetInbox")

    def test_a_refreshed_token_without_the_configured_claim_adds_no_device(self):
        name, claim = unique("ann"), "https://chat.example.com/auth_time"
        url = self.gateway("--issuer", ISSUER, "--jwt-auth-time-claim", claim).url
        stolen, laptop = (Installation(name, each, url) for each in ("stolen", "pc"))
        stolen.link()
        laptop.link()
        laptop.call("UnlinkDevice", device="stolen")
        for refreshed in {}, {claim: time.time() - 600}, {claim: "now"}:
            returning = Installation(name, "new", url, **refreshed)
            self.assert_out(returning, "UNTRUSTED", "sign in again")
        self.assertEqual(self.tunnel_login(laptop), OK)
        Installation(name, "new", url, **{claim: time.time()}).link()

    def test_the_operator_is_warned_once_of_tokens_without_a_time_of_sign_in(self):
        log = CLUSTER.parent / unique("log")
        with log.open("w") as file:
            url = self.gateway(stderr=file).url
        for claims, warnings in [({"auth_time": 5}, 0), ({"fva": [0, -1]}, 0), ({"did": "tv"}, 0),
                                 ({}, 1), ({}, 1)]:
            Installation(unique("ann"), "tv", url, **claims).call("GetIdentity")
            self.assertEqual(log.read_text().count("auth_time_missing"), warnings, claims)

    def test_a_user_gets_a_hundred_new_names_a_day(self):
        name = unique("ann")
        devices = [Installation(name, f"tab {number}") for number in range(108)]
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda each: each.call("GetIdentity"), devices[:99]))
            codes = list(pool.map(lambda each: each.ask("GetIdentity").status, devices[99:]))
        self.assertGreaterEqual(codes.count(429), 8, codes)
        refused = Installation(name, "another").ask("GetIdentity")
        self.assert_error(refused, 429, "resource_exhausted", "100 new devices")
        self.assertEqual(self.tunnel_login(devices[0]), OK)
        Installation(unique("ben"), "another").call("GetIdentity")

    def test_a_device_that_a_token_named_moves_over_only_with_that_token(self):
        name = unique("ann")
        User(name, did="phone").link()
        phone = Installation(name, "phone")
        self.assert_out(phone, "UNLINKED", "another installation")
        phone.sign_in(did="phone")
        phone.call("GetIdentity")
        phone.sign_in()
        phone.link()
        User(name, did="phone").call("GetInbox")
        Installation(name, "phone", did="phone").call("GetIdentity")
        self.assertEqual(self.tunnel_login(phone), OK)
        escaping = Installation(name, "other", did="phone")
        self.assert_error(escaping.ask("GetInbox"), 401, "unauthenticated", "'phone' (did)")
        self.assertEqual(self.tunnel_login(escaping), UNTRUSTED)

    def test_a_device_named_after_a_session_outlives_it(self):
        url = self.gateway("--issuer", ISSUER, "--jwt-device-claim", "sid").url
        ann, ben, room = self.group()
        keys = str(CLUSTER.parent / unique("keys"))

        def columba(user, sid, *words, keys=keys):
            jwt = token(sub=user.name, did=None, sid=sid, iat=time.time())
            return run("env", "-u", "COLUMBA_IDENTITY", "columba", "--gateway", url, *words,
                       "--device", "monday", "--keys", keys + user.name, COLUMBA_JWT=jwt)

        old_client = User(ben.name, did=None, sid="monday")
        old_client.link(url)
        sync = ("sync", ben.name, "--secure")
        self.assertEqual(columba(ben, "monday", *sync).returncode, 0)
        sent = columba(ann, "monday", "secure", "send", ann.name, room, "ripe")
        self.assertEqual(sent.returncode, 0, sent.stderr)
        self.assertIn("another installation",
                      columba(ben, "tuesday", *sync, keys=keys + "other").stderr)
        eventually(lambda: "ripe" in columba(ben, "tuesday", *sync).stdout)

        old_client.call("UnlinkDevice", url=url, device="monday")
        other_session = User(ben.name, did=None, sid="sunday", iat=time.time() - 600)
        self.assert_error(other_session.ask("GetInbox", url=url), 401, "unauthenticated", "sign in")

    def test_wrong_headers_get_a_reason(self):
        for name, secret, words in [("tv", "", "secret"), ("tv", "short", "22 to 128"),
                                    ("tv", "s" * 129, "22 to 128"), ("tv", "a b" * 9, "ASCII"),
                                    ("", "s" * 22, "name is missing"), ("%ff", "s" * 22, "UTF-8"),
                                    ("a%00b", "s" * 22, "UTF-8"), ("n" * 513, "s" * 22, "512")]:
            headers = {"Columba-Device": name, "Columba-Device-Secret": secret}
            response = post("GetIdentity", bearer=token(did=None), headers=headers)
            self.assert_error(response, 400, "invalid_argument", words)

    def test_the_tool_takes_a_device_from_the_environment(self):
        ann = Installation(unique("ann"), "shell")
        ann.call("GetIdentity")
        for secret, words in (ann.secret, ""), ("t" * 22, "UNLINKED"), (None, "names no device"):
            done = run("columba", "inbox", ann.name, COLUMBA_JWT=ann.token, COLUMBA_DEVICE="shell",
                       **{"COLUMBA_DEVICE_SECRET": secret} if secret else {})
            self.assertEqual(done.returncode == 0, not words, done.stderr)
            self.assertIn(words, done.stderr)

    def test_a_client_with_its_own_identity_needs_no_name(self):
        self.assertEqual(Tunnel(self).login(token(did=None)), OK)
        jwt = token(did=None)
        self.assertEqual(Tunnel(self).login(jwt, key_request(jwt)[1]), UNTRUSTED)
