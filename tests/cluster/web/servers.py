"""The processes between a browser and the cluster. Their files go into the current folder."""
import contextlib
import os
import re
import signal
import socket
import subprocess
import time
from pathlib import Path

from browser import PATIENCE_S, ROOT, run

NGINX = """
daemon off; master_process off; pid nginx.pid; events {}
http {
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    upstream gateways { server 127.0.0.1:%d; server 127.0.0.1:%d backup; }
    server {
        listen 127.0.0.1:%d ssl;
        ssl_certificate tls.crt; ssl_certificate_key tls.key;
        location / { proxy_pass http://127.0.0.1:%d; proxy_set_header Host $http_host; }
        location /columba.v1.ChatService/ { proxy_pass http://gateways; }
        location = /tunnel {
            proxy_pass http://gateways;
            proxy_http_version 1.1;
            proxy_set_header Upgrade $http_upgrade;
            proxy_set_header Connection upgrade;
        }
    }
}
"""


def eventually(condition, describe):
    deadline = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < deadline, describe()
        time.sleep(0.1)
    return result


class Program(contextlib.AbstractContextManager):
    def __init__(self, name, *command, **environment):
        self.out, self.err = Path(f"{name}.out"), Path(f"{name}.err")
        with self.out.open("w") as out, self.err.open("w") as err:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=err,
                                            text=True, env=os.environ | environment)

    def __exit__(self, failure, *_):
        self.kill()
        if failure:
            print(f"--- {self.err}\n{self.err.read_text()[-1500:]}")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)

    def say(self, line):
        print(line, file=self.process.stdin, flush=True)

    def until(self, condition, what):
        def holds():
            assert self.process.poll() is None, f"{self.out.stem} has exited"
            return condition()
        return eventually(holds, lambda: f"never: {what}; {self.out} has {self.out.read_text()}")

    def prints(self, pattern):
        return self.until(lambda: re.search(pattern, self.out.read_text()), pattern)

    @property
    def port(self):
        return int(self.prints(r"listening on \S+:(\d+)\n")[1])


def gateway(name, *wrapper):
    files = Path(os.environ["COLUMBA_CLUSTER_DIR"])
    return Program(name, *wrapper, "columba-gateway", "serve", "--listen", "127.0.0.1:0",
                   "--contact", os.environ["COLUMBA_CONTACT"],
                   "--identity", files / "gateway.identity", "--issuer", files / "gateway.issuer",
                   "--jwt-key", os.environ["COLUMBA_JWT_KEY"])


def backend(*gateways, chat=ROOT / "examples/web_chat"):
    return Program("backend", "node", chat / "dist/server.js", "--port", "0",
                   "--jwt-key", os.environ["COLUMBA_JWT_KEY"], "--accounts", "accounts",
                   *(f"--gateway={url}" for url in gateways))


@contextlib.contextmanager
def nginx(first_gateway, second_gateway, page):
    """Yields its port. Everybody uses the first gateway while that lives."""
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc",
        "-keyout", "tls.key", "-out", "tls.crt", "-subj", "/CN=chat",
        "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE")
    # A bound socket that does not listen keeps the port from others, but not from nginx.
    with socket.socket() as claim:
        claim.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        claim.bind(("127.0.0.1", 0))
        port = claim.getsockname()[1]
        Path("nginx.conf").write_text(NGINX % (first_gateway, second_gateway, port, page))
        command = "nginx", "-p", Path.cwd(), "-c", "nginx.conf", "-e", "stderr"
        with Program("nginx", *command) as proxy:
            proxy.until(Path("nginx.pid").exists, "nginx listens")
            yield port
