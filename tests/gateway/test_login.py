"""Which tokens and keys are accepted."""

import base64
import subprocess
import time

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from support import CLUSTER, ROOT, SECRET, Case, User, eventually, fetch, post, token, unique


def key_file(content):
    path = CLUSTER.parent / unique("key")
    path.write_bytes(content)
    return path


def public_file(key):
    return key_file(key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))


class Login(Case):
    def assert_rejected(self, bearer, words, **options):
        self.assert_error(
            post("GetIdentity", bearer=bearer, **options), 401, "unauthenticated", words
        )

    def test_wrong_tokens_get_a_reason(self):
        header, payload, signature = token().split(".")
        for bearer, words in [
            (token(None, "none"), "algorithm"),
            (token(algorithm="HS512"), "algorithm"),
            (token("x" * 32), "signature"),
            (f"{header}.{payload}.", "signature"),
            (f"{header}.{token(sub='ben').split('.')[1]}.{signature}", "signature"),
            (token(headers={"crit": ["x"]}), "crit"),
            (token(aud="other"), "aud"),
            (token(aud=["a", 1]), "aud"),
            (token(aud=None), "aud"),
            (token(exp=1), "expired"),
            (token(exp=None), "exp"),
            (token(exp=time.time() * 1000), "seconds"),
            (token(nbf=time.time() + 3000), "not valid yet"),
            (token(nbf="0"), "nbf"),
            (token(sub=None), "sub"),
            (token(sub=""), "sub"),
            (token(sub="a\nb"), "sub"),
            (token(sub="a" * 513), "sub"),
            (token(sub="ann\0x"), "JWT"),
            (token(sub="ann\ud83d"), "JWT"),
            (token(did=None), "did"),
            (token(did=7), "did"),
            ("..", "JWT"),
            ("word", "JWT"),
            (token(filler="x" * 9200), "12288"),
        ]:
            with self.subTest(bearer):
                self.assert_rejected(bearer, words)
        self.assert_rejected(None, "Bearer", headers={"Authorization": ""})

    def test_usual_variations_are_accepted(self):
        bearer = token(aud=["other", "columba"], nbf=time.time() + 5, headers={"typ": "at+jwt"})
        self.assertEqual(
            post("GetIdentity", headers={"Authorization": f"bearer {bearer}"}).status, 200
        )

    def test_unused_claims_may_hold_any_text_or_number(self):
        bearer = token(account=2**64 - 1, name="Zoë 😀")
        self.assertEqual(post("GetIdentity", bearer=bearer).status, 200)

    def test_scopes_may_be_a_list(self):
        _, _, room = self.group()
        for scope, status in (["openid", "columba:admin"], 200), (["openid", 1], 403):
            response = User("outsider", scope=scope).ask("GetHistory", conversation=room)
            self.assertEqual(response.status, status)

    def test_every_audience_and_issuer_counts(self):
        options = ["--jwt-audience=web", "--jwt-audience=app", "--jwt-issuer=a"]
        url = self.gateway(*options, "--jwt-issuer=b").url
        own = subprocess.check_output(["columba-gateway", "token", *options, "x"], text=True)
        self.assert_has(jwt.decode(own.strip(), SECRET, ["HS256"], audience="web"), iss="a")
        for bearer in token(aud="web", iss="b"), token(aud="app", iss="a"), own.strip():
            self.assertEqual(post("GetIdentity", bearer=bearer, url=url).status, 200)
        self.assert_rejected(token(iss="a"), "(aud)", url=url)
        for issuer in None, "c":
            self.assert_rejected(token(aud="web", iss=issuer), "(iss)", url=url)

    def test_every_key_of_a_file_counts(self):
        keys = [ed25519.Ed25519PrivateKey.generate() for _ in range(3)]
        bundle = key_file(b"# next\r\n".join(public_file(key).read_bytes() for key in keys))
        url = self.gateway("--jwt-algorithm", "EdDSA", "--jwt-key", bundle).url
        for key in keys:
            self.assertEqual(post("GetIdentity", bearer=token(key, "EdDSA"), url=url).status, 200)

    def test_unused_values_get_a_warning(self):
        one, two = key_file(b"a" * 32), key_file(b"a" * 32 + b"\n" + b"b" * 32)
        for *options, words in [
            ("--jwt-key", two, "one secret"),
            ("--jwt-key", one, "--jwt-key", one, "only the first"),
        ]:
            command = ["columba-gateway", "token", *options, "x"]
            result = subprocess.run(command, capture_output=True, text=True, check=True)
            self.assertIn(words, result.stderr)

    def test_a_cached_token_expires(self):
        bearer = token(exp=time.time() + 0.3)
        eventually(lambda: post("GetIdentity", bearer=bearer).status != 200)
        self.assert_rejected(bearer, "expired")

    def test_public_keys_and_their_rotation(self):
        for algorithm, generate in {
            "RS256": lambda: rsa.generate_private_key(65537, 2048),
            "ES256": lambda: ec.generate_private_key(ec.SECP256R1()),
            "ES384": lambda: ec.generate_private_key(ec.SECP384R1()),
            "EdDSA": ed25519.Ed25519PrivateKey.generate,
        }.items():
            old, new = generate(), generate()
            url = self.gateway(
                "--jwt-algorithm",
                algorithm,
                "--jwt-audience",
                "chat",
                "--jwt-key",
                public_file(old),
                "--jwt-key",
                public_file(new),
            ).url
            for key in [old, new] * 4:
                bearer = token(key, algorithm, aud="chat")
                self.assertEqual(post("GetIdentity", bearer=bearer, url=url).status, 200)
            self.assert_rejected(token(generate(), algorithm, aud="chat"), "signature", url=url)
            self.assert_rejected(bearer.rsplit(".", 1)[0] + ".", "signature", url=url)
            self.assert_rejected(token(aud="chat"), "algorithm", url=url)

    def test_the_token_commands_sign_standard_tokens(self):
        def claims(*command):
            text = subprocess.check_output(command, text=True).strip()
            return jwt.decode(text, SECRET, ["HS256"], audience="columba")

        self.assert_has(
            claims(ROOT / "cluster-scripts/columba-cluster", "token", "zoë", "tv"),
            sub="zoë",
            did="tv",
            scope=None,
        )
        from_windows = key_file(f"\ufeff{SECRET}\r\n".encode())
        self.assert_has(
            claims("columba-gateway", "token", "--jwt-key", from_windows, "--admin", "x"),
            scope="columba:admin",
        )

    def test_wrong_options_stop_the_start(self):
        public = public_file(ec.generate_private_key(ec.SECP384R1()))
        small, large = ed25519.Ed25519PrivateKey.generate(), rsa.generate_private_key(65537, 2048)
        pem = public_file(small).read_bytes()
        pkcs1 = large.public_key().public_bytes(Encoding.DER, PublicFormat.PKCS1)
        ssh = small.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH)
        for *options, words in [
            ("--jwt-key", key_file(pem.splitlines()[1]), "not an HS256"),
            ("--jwt-key", key_file(base64.encodebytes(pkcs1)), "not an HS256"),
            ("--jwt-key", key_file(ssh), "not an HS256"),
            ("--jwt-key", key_file(pem * 5), "--jwt-algorithm=EdDSA", "four keys"),
            ("--jwt-key", key_file(pem + public.read_bytes()), "--jwt-algorithm=EdDSA", "Ed25519"),
            ("--jwt-key", key_file(b"short"), "32 bytes"),
            ("--jwt-key", public, "not an HS256"),
            ("--jwt-key", key_file(SECRET.encode("utf-16")), "UTF-8"),
            ("--jwt-key", public, "--jwt-algorithm", "ES256", "P-256"),
            ("--jwt-key", CLUSTER / "absent", "cannot read"),
            ("--jwt-algorithm", "none", "must be"),
            ("--tls-cert", public, "together"),
            ("--tls-cert", public, "--tls-key", public, "PEM"),
            ("--cors-origin", "https://a.example/", "without a path"),
        ]:
            result = subprocess.run(
                ["columba-gateway", "serve", "--listen", "127.0.0.1:0", *options],
                capture_output=True,
                text=True,
                check=False,
                timeout=90,
            )
            self.assertIn(result.returncode, (1, 2))
            self.assertIn(words, result.stderr)

    def test_a_gateway_that_the_cluster_rejects_logs_nobody_out(self):
        url = self.gateway("--identity", CLUSTER / "keys/cluster.identity").url
        self.assert_error(User("ann").attempt("GetInbox", url), 503, "unavailable")
        self.assertEqual(
            [fetch(path, url=url).status for path in ("/livez", "/readyz")], [200, 503]
        )
