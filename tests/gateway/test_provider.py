"""Login with keys from a JWKS URL: from a real OpenID provider, and from one that misbehaves."""

import hashlib
import http.client
import http.server
import json
import shutil
import signal
import ssl
import subprocess
import threading
import time
import unittest
import urllib.request
from urllib.error import HTTPError
from urllib.parse import parse_qs, urlencode, urlsplit

from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from jwt.algorithms import get_default_algorithms
from jwt.utils import base64url_encode

from provider_shapes import SHAPES, Shape
from support import (
    BACKEND,
    CLUSTER,
    PATIENCE_S,
    ROOT,
    Case,
    certificate_files,
    eventually,
    fetch,
    metric,
    post,
    token,
    unique,
)

DISCOVERY = "/.well-known/openid-configuration"


class Key:
    def __init__(self, algorithm: str = "EdDSA", bits: int = 2048) -> None:
        self.algorithm, self.kid = algorithm, unique("key")
        self.private = {
            "RS256": lambda: rsa.generate_private_key(65537, bits),
            "ES256": lambda: ec.derive_private_key(7, ec.SECP256R1()),
            "ES384": lambda: ec.derive_private_key(7, ec.SECP384R1()),
            "EdDSA": ed25519.Ed25519PrivateKey.generate,
        }[algorithm]()

    def jwk(self, private: bool = False, **members: object) -> dict:
        key = self.private if private else self.private.public_key()
        jwk = json.loads(get_default_algorithms()[self.algorithm].to_jwk(key))
        jwk.pop("key_ops", None)
        return jwk | {"kid": self.kid, "alg": self.algorithm} | members

    def token(self, **claims: object) -> str:
        return token(self.private, self.algorithm, {"kid": self.kid}, **{"iss": "us"} | claims)


def status(bearer: str, url: str) -> int:
    return post("GetIdentity", bearer=bearer, url=url).status


def final_status(bearer: str, url: str) -> int:
    return eventually(lambda: (code := status(bearer, url)) != 503 and code)


@unittest.skipUnless(shutil.which("npm"), "it needs npm: run cluster-scripts/test --all-clients")
class RealProvider(Case):
    def setUp(self) -> None:
        self.issuer = "http://127.0.0.1:0"
        self.folder = shutil.copytree(ROOT / "tests/gateway/provider", CLUSTER.parent / "provider")
        subprocess.run(["npm", "ci", "--ignore-scripts", "--prefer-offline", "--no-audit",
                        "--no-fund", "--loglevel=error"], cwd=self.folder, check=True)

    def start(self, *keys: Key) -> subprocess.Popen:
        command = ["node", "server.mjs", str(urlsplit(self.issuer).port),
                   json.dumps([key.jwk(private=True) for key in keys])]
        process = self.enterContext(
            subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        self.issuer = next(line for line in process.stdout if line.startswith("http")).strip()
        return process

    def grant(self, **form: str) -> str:
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        response = fetch("/token", urlencode(form), headers, self.issuer)
        self.assertEqual(response.status, 200, response.body)
        return json.loads(response.body)["access_token"]

    def log_in(self, user: str) -> str:
        """The authorization code flow with PKCE, through the provider's own forms."""
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                              urllib.request.HTTPCookieProcessor())
        app, verifier = {"client_id": "app", "redirect_uri": f"{self.issuer}/back"}, "v" * 43
        url = f"{self.issuer}/auth?" + urlencode(app | {
            "response_type": "code", "scope": "openid chat columba:backend",
            "code_challenge": base64url_encode(hashlib.sha256(verifier.encode()).digest()),
            "code_challenge_method": "S256"})
        with self.assertRaises(HTTPError) as back:  # the application's page does not exist
            for form in None, f"prompt=login&login={user}&password=x".encode(), b"prompt=consent":
                with browser.open(url, form, PATIENCE_S) as page:
                    url = page.url
        with back.exception as page:
            code = parse_qs(urlsplit(page.url).query)["code"][0]
        return self.grant(grant_type="authorization_code", code=code, code_verifier=verifier, **app)

    def test_login_outage_and_rotation(self) -> None:
        old, new = Key("RS256"), Key("RS256")
        provider = self.start(old)
        options = ["--oidc-issuer", self.issuer,
                   "--jwt-audience=urn:chat", "--jwt-user-claim=handle", "--jwt-device-claim=sid",
                   "--jwt-scope-claim=scope"]
        url = self.gateway(*options).url
        eventually(lambda: fetch("/readyz", url=url).status == 200)
        ann, ben = self.log_in("ann"), self.log_in("ben")
        sent = post("Send", '{"toUser": "@ben", "text": "hi"}', ann, url=url)
        self.assert_has(json.loads(sent.body), conversation="direct:@ann,@ben")
        server = self.grant(grant_type="client_credentials", client_id="server",
                            client_secret="secret", scope="columba:backend")
        for bearer, code in (server, 200), (ann, 403):
            self.assertEqual(post("ListUsers", "{}", bearer, service=BACKEND, url=url).status, code)
        self.assertEqual(status(server, url), 401)  # it names no user

        provider.kill()
        provider.wait()
        late, unknown = self.gateway(*options).url, Key().token()
        self.assertEqual(status(unknown, url), 503)
        eventually(lambda: metric("jwks_failures_total", url) > 0)
        self.assertEqual([status(ben, url), status(unknown, url)], [200, 503])
        self.assertEqual([status(ben, late), fetch("/readyz", url=late).status], [503, 503])

        self.start(new)
        eventually(lambda: fetch("/readyz", url=late).status == 200)
        self.assertEqual(final_status(self.log_in("ann"), url), 200)
        self.assertEqual([final_status(ann, url), final_status(unknown, url)], [401, 401])


class KeyHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.times.append(time.monotonic())
        self.server.responds.wait()
        code, body = self.server.pages.get(self.path, self.server.response)
        self.send_response(code)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_: object) -> None:
        pass


class KeyServer(http.server.ThreadingHTTPServer):
    def publish(self, *keys: object) -> None:
        self.response = 200, json.dumps({"keys": keys})

    def describe(self, path: str, **members: object) -> None:
        document = json.dumps({"issuer": self.url + path, "jwks_uri": self.url + "/keys"} | members)
        self.pages[path.rstrip("/") + DISCOVERY] = 200, document

    def handle_error(self, *_: object) -> None:
        """The gateway hangs up on purpose."""


class KeySets(Case):
    def serve(self, *keys: object, tls: tuple = (), host: str = "127.0.0.1") -> KeyServer:
        server = self.enterContext(KeyServer((host, 0), KeyHandler))
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        server.publish(*keys)
        server.times, server.responds = [], threading.Event()
        server.responds.set()
        server.pages, server.url = {}, f"http{'s' * bool(tls)}://{host}:{server.server_port}"
        server.options = [f"--jwks-url={server.url}/", "--jwt-issuer=us"]
        threading.Thread(target=server.serve_forever, args=[0.02]).start()
        self.addCleanup(server.shutdown)
        self.addCleanup(server.responds.set)
        return server

    def test_only_sound_signing_keys_count(self) -> None:
        good = [Key("RS256"), Key("ES256"), Key(), Key("ES384")]
        bad = [Key("RS256", 1024), Key(), Key(), Key(), Key()]
        secret = {"kty": "oct", "kid": "s", "k": base64url_encode(b"s" * 32).decode()}
        server = self.serve(bad[0].jwk(), bad[1].jwk(use="enc"), bad[2].jwk(key_ops=["encrypt"]),
                            bad[3].jwk(alg="ES256"), bad[4].jwk(private=True), secret, 7,
                            {"kty": "RSA", "n": "!"}, *(key.jwk() for key in good))
        url = self.gateway(*server.options).url
        for key in good:
            self.assertEqual(final_status(key.token(), url), 200)
            self.assertEqual(status(token(key.private, key.algorithm, iss="us"), url), 200)
        for bearer in [good[0].token(iss="them"), good[0].token(aud="other"), token(iss="us"),
                       token("s" * 32, headers={"kid": "s"}, iss="us"), token(None, "none")]:
            self.assertEqual(status(bearer, url), 401)
        self.assertEqual(len(server.times), 1)
        bearers = [key.token() for key in bad]
        bearers.append(token(bad[1].private, "EdDSA", {"kid": good[2].kid}, iss="us"))
        self.assertEqual({status(bearer, url) for bearer in bearers}, {503})
        self.assertEqual({final_status(bearer, url) for bearer in bearers}, {401})
        for before, after in zip(server.times, server.times[1:], strict=False):
            self.assertGreater(after - before, 1.9)

    def test_discovery_finds_the_keys_and_sets_the_issuer(self) -> None:
        key, moved, files = Key(), Key(), certificate_files()
        server = self.serve(key.jwk(), tls=files)
        for path in "", "/", "/realms/a":
            issuer = server.url + path
            server.describe(path)
            url = self.gateway("--oidc-issuer", issuer, "--jwks-ca", files[0]).url
            self.assertEqual(final_status(key.token(iss=issuer), url), 200)
            self.assertEqual(status(key.token(iss=issuer + "/"), url), 401)
        server.pages["/moved"] = 200, json.dumps({"keys": [moved.jwk()]})
        server.describe(path, jwks_uri=server.url + "/moved")
        self.assertEqual(final_status(moved.token(iss=issuer), url), 200)

    def test_discovery_goes_with_a_backends_own_tokens(self) -> None:
        key = Key()
        server = self.serve(key.jwk())
        server.describe("")
        url = self.gateway("--oidc-issuer", server.url, "--jwt-issuer=backend",
                           "--jwt-key", CLUSTER / "gateway.secret").url
        bearers = key.token(iss=server.url), token(iss="backend"), token(iss="other")
        self.assertEqual([final_status(bearer, url) for bearer in bearers], [200, 200, 401])

    def test_discovery_reports_each_problem_until_the_provider_is_right(self) -> None:
        key, log = Key(), CLUSTER.parent / unique("log")
        server, unsafe = self.serve(key.jwk()), self.serve(key.jwk(), host="127.0.0.2")
        server.pages[DISCOVERY] = 503, ""
        with log.open("w") as file:
            url = self.gateway("--oidc-issuer", server.url, stderr=file).url
        bearer = key.token(iss=server.url)
        eventually(lambda: f"--oidc-issuer: {DISCOVERY}: HTTP status 503" in log.read_text())
        for members, words in [({"issuer": server.url + "/"}, f"its issuer '{server.url}/'"),
                               ({"jwks_uri": unsafe.url}, "must be an https:// URL"),
                               ({"issuer": "a\nb"}, "not a JSON document with an issuer")]:
            server.describe("", **members)
            eventually(lambda words=words: words in log.read_text())
            ready = fetch("/readyz", url=url)
            self.assertEqual([ready.status, status(bearer, url)], [503, 503])
            self.assertIn(words, ready.body.decode())
        self.assertEqual(unsafe.times, [])
        server.describe("")
        self.assertEqual(final_status(bearer, url), 200)

    def test_a_withdrawn_key_ends_cached_tokens(self) -> None:
        key = Key()
        server, bearer = self.serve(key.jwk()), key.token()
        by_time = self.gateway(*server.options, "--jwks-refresh=1")
        by_signal = self.gateway(*server.options)
        for gateway in by_time, by_signal:
            self.assertEqual(final_status(bearer, gateway.url), 200)
        server.publish()
        by_signal.send_signal(signal.SIGHUP)
        eventually(lambda: 200 not in (status(bearer, by_time.url), status(bearer, by_signal.url)))

    def test_a_new_key_under_an_old_kid_is_fetched(self) -> None:
        old, new = Key(), Key()
        new.kid = old.kid
        server = self.serve(old.jwk())
        url = self.gateway(*server.options).url
        self.assertEqual(final_status(old.token(), url), 200)
        server.publish(new.jwk())
        self.assertEqual([final_status(key.token(), url) for key in (new, old)], [200, 401])

    def test_a_set_without_a_usable_key_fails_readiness_and_logs_nobody_out(self) -> None:
        key = Key()
        server, bearer = self.serve(Key("RS256", 1024).jwk()), key.token()
        url = self.gateway(*server.options).url
        self.assertEqual(status(bearer, url), 503)
        eventually(lambda: len(server.times) > 2)
        ready = fetch("/readyz", url=url)
        self.assertEqual([ready.status, status(bearer, url)], [503, 503])
        self.assertIn(b"no signing key for RS256", ready.body)
        server.publish(key.jwk())
        eventually(lambda: fetch("/readyz", url=url).body == b"ok\n")
        self.assertEqual(status(bearer, url), 200)

    def test_the_usual_tokens_of_providers(self) -> None:
        """The settings come from the manual, so that it cannot drift."""
        key, manual = Key("RS256"), (ROOT / "docs/how-to/gateway.md").read_text()
        server = self.serve(key.jwk())
        for name, shape in SHAPES.items():
            with self.subTest(name):
                section = manual.split(f"### {name}\n")[1]
                words = section.split("GATEWAY_OPTIONS=")[1].split("```")[0].split()
                if "--oidc-issuer" in words:  # the real provider is never asked
                    words[words.index("--oidc-issuer")] = "--jwt-issuer"
                else:
                    at = words.index("--jwks-url")
                    del words[at : at + 2]
                words.append(server.options[0])
                url = self.gateway(*(word for word in words if word != "\\")).url
                self.check_shape(url, key, shape)

    def check_shape(self, url: str, key: Key, shape: Shape) -> None:
        def ask(method: str, claims: dict, **options: str) -> http.client.HTTPResponse:
            times = {"iat": int(time.time()), "did": None, "aud": None}
            bearer = key.token(**times | shape.claims | claims)
            return eventually(lambda: (response := post(
                method, "{}", bearer, device, url=url, **options)).status != 503 and response)

        device = {"Columba-Device": "tv", "Columba-Device-Secret": "s" * 22}
        self.assert_has(json.loads(ask("GetIdentity", {}).body), user=shape.user, device="tv")
        for claims in shape.rejected:
            self.assertEqual(ask("GetIdentity", claims).status, 401, claims)
        self.assertEqual(ask("ListUsers", {}, service=BACKEND).status, 403)
        asked_for = {"scope": "columba:backend"}
        self.assertEqual(ask("ListUsers", asked_for, service=BACKEND).status, 403)
        if shape.backend:
            self.assertEqual(ask("ListUsers", shape.backend, service=BACKEND).status, 200)

    def test_a_providers_claim_grants_rights_only_if_the_operator_names_it(self) -> None:
        key, room = Key(), json.dumps({"conversation": self.group()[2]})
        options = *self.serve(key.jwk()).options, "--jwt-key", CLUSTER / "gateway.secret"
        for named in None, "scope", "roles":
            url = self.gateway(*options, *[f"--jwt-scope-claim={named}"] * bool(named)).url
            self.assertEqual(final_status(key.token(), url), 200)
            for claim in "scope", "columba_scope", "roles":
                claims = {"sub": "eve", "iss": "us", claim: "openid columba:admin columba:backend"}
                is_usual = named is None and claim != "roles"
                for bearer, has_rights in [(key.token(**claims), claim == named),
                                           (token(**claims), claim == named or is_usual)]:
                    responses = (post("GetHistory", room, bearer, url=url),
                                 post("ListTables", "{}", bearer, service=BACKEND, url=url))
                    self.assertEqual([each.status for each in responses],
                                     [200 if has_rights else 403] * 2, (named, claim, bearer))

    def test_a_bad_response_is_logged_and_changes_nothing(self) -> None:
        key, empty, waiting = Key(), '{"keys": []}', []
        for *response, words in [(500, empty, "status 500"), (302, empty, "redirects"),
                                 (200, "<html>", "jwks_uri"), (200, empty + " " * 2**18, "larger"),
                                 (200, json.dumps({"keys": [{}] * 101}), "100 keys")]:
            server, log = self.serve(key.jwk()), CLUSTER.parent / unique("log")
            with log.open("w") as file:
                url = self.gateway(*server.options, "--jwks-refresh=1", stderr=file).url
            self.assertEqual(final_status(key.token(), url), 200)
            server.response = response
            waiting.append((url, log, words))
        eventually(lambda: all(words in log.read_text() for _, log, words in waiting))
        self.assertEqual({status(key.token(), url) for url, _, _ in waiting}, {200})
        for url, _, words in waiting:
            ready = fetch("/readyz", url=url)
            self.assertEqual(ready.status, 200)
            self.assertIn(words, ready.body.decode())

    def test_calls_are_served_while_a_fetch_hangs(self) -> None:
        server = self.serve()
        server.responds.clear()
        url = self.gateway(*server.options, "--jwt-key", CLUSTER / "gateway.secret").url
        eventually(lambda: server.times)
        self.assertEqual([status(token(iss="us"), url), status(Key().token(), url)], [200, 503])
        self.assertEqual(metric("jwks_failures_total", url), 0)

    def test_the_providers_certificate_is_checked(self) -> None:
        key, files = Key(), certificate_files()
        server = self.serve(key.jwk(), tls=files)
        trusting = self.gateway(*server.options, "--jwks-ca", files[0]).url
        url = self.gateway(*server.options).url
        eventually(lambda: metric("jwks_failures_total", url) > 0)
        self.assertEqual(status(key.token(), url), 503)
        self.assertEqual(final_status(key.token(), trusting), 200)

    def test_an_unverified_email_is_no_user(self) -> None:
        url = self.gateway("--jwt-user-claim=email").url
        for verified, code in (True, 200), (False, 401), ("false", 401):
            self.assertEqual(status(token(email="a@b", email_verified=verified), url), code)

    def test_wrong_options_stop_the_start(self) -> None:
        usual, issuer = self.serve().options, "--oidc-issuer=" + self.serve().url
        for *options, words in [(*self.serve(host="127.0.0.2").options, "https://"),
                                (usual[0], "--jwt-issuer"), ("--jwks-refresh=5", "need --jwks-url"),
                                ("--oidc-issuer", self.serve(host="127.0.0.2").url, "https://"),
                                (issuer + "?tenant=a", "query"), (issuer + DISCOVERY, "leave out"),
                                (issuer.replace("//", "//me@"), "without a user"),
                                ("--oidc-issuer=", "is empty"), (issuer, *usual, "either"),
                                (*usual, "--jwks-refresh=0", "--jwks-refresh"),
                                (*usual, "--jwks-ca", CLUSTER / "absent", "cannot read"),
                                (*usual, "--jwt-algorithm=RS256", "only to --jwt-key")]:
            result = subprocess.run(["columba-gateway", "serve", "--listen=127.0.0.1:0", *options],
                                    capture_output=True, text=True, check=False, timeout=PATIENCE_S)
            self.assertEqual(result.returncode, 1)
            self.assertIn(words, result.stderr)
