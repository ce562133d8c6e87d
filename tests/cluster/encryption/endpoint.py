"""endpoint.py FOLDER: an HTTPS server that keeps what is PUT in FOLDER/files.

It has its key in FOLDER/key.pem and cert.pem, writes its port to FOLDER/port and each request to
FOLDER/requests. FOLDER/fault says what it does wrong with a file's second piece.
"""
import http.server
import pathlib
import ssl
import sys

folder = pathlib.Path(sys.argv[1])


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def answer(self, status, body=b""):
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        if status == 307:
            self.send_header("Location", "/files/elsewhere")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def serve(self):
        file = folder / "files" / self.path.removeprefix("/files/")
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = (folder / "fault").read_text().strip() if file.suffix == ".1" else ""
        with open(folder / "requests", "a") as requests:
            print(self.command + file.suffix, file=requests)
        if self.headers.get("Authorization") != "Bearer sesame":
            self.answer(401, b"who?")
        elif fault == "break":
            if self.command == "PUT":
                file.write_bytes(body[:1000])
            self.close_connection = True
        elif fault == "stall":
            self.rfile.read()
        elif fault == "redirect":
            self.answer(307)
        elif self.command == "PUT":
            file.write_bytes(body)
            self.answer(201, b"created")
        elif not file.exists():
            self.answer(404, b"no such file")
        else:
            kept = file.read_bytes()
            lies = {"long": kept * 2, "short": kept[:70000], "altered": kept[::-1]}
            self.answer(200, lies.get(fault, kept))

    do_GET = do_HEAD = do_PUT = serve


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(folder / "cert.pem", folder / "key.pem")
server.socket = tls.wrap_socket(server.socket, server_side=True)
(folder / "port").write_text(f"{server.server_port}\n")
server.serve_forever()
