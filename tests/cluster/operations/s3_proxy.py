"""s3_proxy.py PORT STORE_PORT MODE_FILE: an unreliable way to an S3 store on loopback.

It prints each request with its fault. The file holds the mode:

    none    no faults
    flaky   of every four requests of a method, one gets a 503 and one is cut
    hold    all uploads but the first get a 503
"""

import collections
import contextlib
import http.client
import http.server
import pathlib
import sys

counts: collections.Counter[str] = collections.Counter()


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def fault_choose(self) -> str:
        mode = pathlib.Path(sys.argv[3]).read_text().strip()
        if mode == "hold" and self.command == "PUT":
            counts[mode] += 1
            return "503" if counts[mode] > 1 else "none"
        if mode != "flaky":
            return "none"
        kind = f"{self.command} {'/files/' in self.path} {'uploadId' in self.path}"
        counts[kind] += 1
        return ("none", "503", "cut", "none")[counts[kind] % 4]

    def relay(self) -> None:
        fault = self.fault_choose()
        sys.stdout.write(f"{fault} {self.command} {self.path} {self.headers.get('Range', '')}\n")
        sys.stdout.flush()
        size = int(self.headers.get("Content-Length", 0))
        self.close_connection = fault == "cut"
        if fault == "cut" and self.command == "PUT":
            self.rfile.read(size // 2)
            return
        body = self.rfile.read(size)
        if fault == "503":
            self.send_error(503)
            return
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(sys.argv[2]))) as store:
            store.request(self.command, self.path, body, dict(self.headers))
            response = store.getresponse()
            body = response.read()
        if fault == "cut" and not body:
            return
        self.send_response(response.status)
        self.send_header("ETag", response.getheader("ETag", ""))
        self.send_header("Content-Length", response.getheader("Content-Length", str(len(body))))
        if response.getheader("Content-Range"):
            self.send_header("Content-Range", response.getheader("Content-Range", ""))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if fault == "cut" else body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = relay

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # nodes get killed
            super().handle()

    def log_message(self, *_: object) -> None:
        pass


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
