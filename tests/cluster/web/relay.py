"""A network link that a test can break. Chromium's offline mode spares workers' WebSockets."""
import contextlib
import select
import socket
import threading


class Relay:
    def __init__(self, target_port):
        self.offline = False
        # Asked before each response. Once it says yes, that connection breaks instead.
        self.lose_response_if = None
        self._target = ("127.0.0.1", target_port)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            client, _ = self._listener.accept()
            threading.Thread(target=self._carry, args=[client], daemon=True).start()

    def _carry(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(self._target) as server:
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while not self.offline:
                for source in select.select([client, server], [], [], 0.2)[0]:
                    data = source.recv(65536)
                    if not data or self.offline:
                        return
                    if source is server and (loses := self.lose_response_if) and loses():
                        self.lose_response_if = None
                        return
                    (client if source is server else server).sendall(data)
