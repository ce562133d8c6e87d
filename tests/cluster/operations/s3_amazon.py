"""s3_amazon.py PORT: a bucket in memory, with rules of Amazon S3 that SeaweedFS lacks.

It checks each signature and Content-MD5, and lists three names a page, with tokens that have a "+".
Import Bucket, or run this file and send POST /-/RULE to switch a rule on, DELETE /-/RULE to switch
it off, and GET /-/ for the keys that were put since the last such request. The rules:

    lock        Object Lock with a default retention, and so versioning
    no-delete   a policy that denies deletions
    expire      a lifecycle rule that expires objects, of which all present ones are two days old
    archive     a lifecycle rule moves all present objects to Glacier
"""

import base64
import contextlib
import dataclasses
import email.utils
import hashlib
import hmac
import http.server
import ssl
import sys
import time
from urllib.parse import parse_qsl, quote, unquote, urlsplit
from xml.sax.saxutils import escape

PAGE_NAMES = 3


@dataclasses.dataclass
class Object:
    data: bytes
    written_s: float = dataclasses.field(default_factory=time.time)
    is_archived: bool = False


class Bucket(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, port: int = 0, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", port), Request)
        self.tls = tls
        self.keys = {"id": ("secret", None)}  # the secret and the session token of each id
        self.objects: dict[str, Object] = {}
        self.rules: set[str] = set()
        self.errors: list[tuple[int, str]] = []  # for the next requests
        self.put_keys: list[str] = []
        self.connections = 0

    def get_request(self) -> tuple:
        connection, address = super().get_request()
        self.connections += 1
        if self.tls:
            connection = self.tls.wrap_socket(connection, True, do_handshake_on_connect=False)
        return connection, address


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Bucket

    def respond(self, status: int, body: bytes = b"", headers: dict | None = None) -> None:
        self.send_response(status)
        for name, value in ({"Content-Length": len(body)} | (headers or {})).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def reject(self, status: int, code: str) -> None:
        self.respond(status, f"<Error><Code>{code}</Code></Error>".encode())

    def is_authorized(self, path: str, query: dict[str, str]) -> bool:
        _, fields = self.headers["Authorization"].split(" ", 1)
        credential, names, signature = (field.split("=")[1] for field in fields.split(","))
        key_id, scope = credential.split("/", 1)
        secret, token = self.server.keys.get(key_id, ("", None))
        canonical = [
            self.command,
            quote(unquote(path)),
            "&".join(f"{name}={quote(query[name], safe='')}" for name in sorted(query)),
            *(f"{name}:{self.headers[name]}" for name in names.split(";")),
            "",
            names,
            self.headers["x-amz-content-sha256"],
        ]
        digest = hashlib.sha256("\n".join(canonical).encode()).hexdigest()
        code = f"AWS4{secret}".encode()
        signed = f"AWS4-HMAC-SHA256\n{self.headers['x-amz-date']}\n{scope}\n{digest}"
        for step in *scope.split("/"), signed:
            code = hmac.digest(code, step.encode(), "sha256")
        return code.hex() == signature and self.headers["x-amz-security-token"] == token

    def control(self, rule: str) -> None:
        bucket = self.server
        if self.command == "GET":
            keys, bucket.put_keys = bucket.put_keys, []
            return self.respond(200, "\n".join(keys).encode())
        (bucket.rules.add if self.command == "POST" else bucket.rules.discard)(rule)
        for key, stored in bucket.objects.items():
            stored.is_archived |= rule == "archive"
            # Backdating stands in for waiting. It would make the ledger look like a copy.
            stored.written_s -= 2 * 86400 * (rule == "expire" and "/ledger/ids/" not in key)
        return self.respond(200)

    def page_list(self, query: dict[str, str]) -> None:
        prefix = query["prefix"]
        after = bytes.fromhex(query.get("continuation-token", "+/=")[3:]).decode()
        keys = [key for key in list(self.server.objects) if key.startswith(prefix)]
        names = {key[: key.find("/", len(prefix)) + 1 or None] for key in keys}
        rest = sorted(name for name in names if name > after)
        xml = f"<IsTruncated>{'true' if rest[PAGE_NAMES:] else 'false'}</IsTruncated>"
        for name in rest[:PAGE_NAMES]:
            outer, inner = ("CommonPrefixes", "Prefix") if name[-1] == "/" else ("Contents", "Key")
            xml += f"<{outer}><{inner}>{escape(name)}</{inner}></{outer}>"
        if rest[PAGE_NAMES:]:
            last = rest[PAGE_NAMES - 1].encode().hex()
            xml += f"<NextContinuationToken>+/={last}</NextContinuationToken>"
        self.respond(200, f"<ListBucketResult>{xml}</ListBucketResult>".encode())

    def object_put(self, key: str, data: bytes) -> None:
        checksum = self.headers["Content-MD5"]
        if checksum is None and "lock" in self.server.rules:
            return self.reject(400, "InvalidRequest")
        if checksum is not None and base64.b64decode(checksum) != hashlib.md5(data).digest():
            return self.reject(400, "BadDigest")
        self.server.objects[key] = Object(data)
        self.server.put_keys.append(key)
        return self.respond(200)

    def object_get(self, key: str) -> None:
        stored = self.server.objects.get(key)
        if stored is None:
            return self.reject(404, "NoSuchKey")
        if stored.is_archived and self.command == "GET":
            return self.reject(403, "InvalidObjectState")
        headers = {
            "ETag": f'"{hashlib.md5(stored.data).hexdigest()}"',
            "Last-Modified": email.utils.formatdate(stored.written_s, usegmt=True),
        }
        if stored.is_archived:
            headers["x-amz-storage-class"] = "GLACIER"
        if "expire" in self.server.rules:
            expiry = email.utils.formatdate(stored.written_s + 3 * 86400, usegmt=True)
            headers["x-amz-expiration"] = f'expiry-date="{expiry}", rule-id="old"'
        return self.respond(200, stored.data, headers)

    def object_delete(self, key: str) -> None:
        if "no-delete" in self.server.rules:
            return self.reject(403, "AccessDenied")
        self.server.objects.pop(key, None)
        is_versioned = "lock" in self.server.rules
        return self.respond(204, b"", {"x-amz-delete-marker": "true"} if is_versioned else {})

    def serve(self) -> None:
        target = urlsplit(self.path)
        query = dict(parse_qsl(target.query, keep_blank_values=True))
        name, _, key = unquote(target.path[1:]).partition("/")
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if name == "-":
            self.control(key)
        elif not self.is_authorized(target.path, query):
            self.reject(403, "SignatureDoesNotMatch")
        elif self.server.errors:
            self.reject(*self.server.errors.pop(0))
        elif not key:
            self.page_list(query)
        elif self.command == "PUT":
            self.object_put(key, data)
        elif self.command == "DELETE":
            self.object_delete(key)
        else:
            self.object_get(key)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError, ssl.SSLError):  # clients get stopped
            super().handle()

    def log_message(self, *_: object) -> None:
        pass


if __name__ == "__main__":
    Bucket(int(sys.argv[1])).serve_forever()
