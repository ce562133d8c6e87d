"""One HTTP/2 connection for small POST requests. h2 implements the protocol.

A task of its own reads the socket and waits for nothing else. So the server may lower its limit of
streams below the number in flight: their responses still arrive, and only new requests wait.
"""

import asyncio
import socket
import ssl
from dataclasses import dataclass

import h2.connection
import h2.events
import h2.exceptions

READ_MAX_BYTES = 65536
# Probes keep an idle connection open through NAT gateways, which forget it after a few minutes.
KEEPALIVE_IDLE_S = 60
# Before the host's next address is tried as well (RFC 8305, section 5).
CONNECT_ATTEMPT_DELAY_S = 0.25


class RequestError(Exception):
    """The request got no response. The server may have processed it. The text quotes no request."""


@dataclass
class Response:
    status: int = 0
    body: bytes = b""
    is_complete: bool = False
    is_reset: bool = False


def keepalive_enable(writer: asyncio.StreamWriter) -> None:
    tcp = writer.get_extra_info("socket")
    tcp.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    if hasattr(socket, "TCP_KEEPIDLE"):
        tcp.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, KEEPALIVE_IDLE_S)


class Connection:
    """Starts to connect at once. When `failure` is set, it is closed permanently."""

    def __init__(self, host: str, port: int, tls: ssl.SSLContext) -> None:
        self.host = host
        self.failure = ""
        self.http2 = h2.connection.H2Connection()
        self.writer: asyncio.StreamWriter | None = None
        self.has_settings = False
        self.responses: dict[int, Response] = {}  # by stream
        self.changed = asyncio.Event()
        self.reading = asyncio.create_task(self.run(port, tls))

    async def post(self, path: str, headers: dict[str, str], body: bytes) -> Response:
        """The body must fit into one frame, 16 KiB. The caller sets the timeout."""
        try:
            while not self.can_send(body):
                await self.wait()
            response = self.send(path, headers, body)
            while not response.is_complete:
                await self.wait()
        except BaseException:
            # After a timeout the connection may be dead, and an abandoned stream would stay open.
            self.close("another request on the connection failed")
            raise
        if response.is_reset:
            raise RequestError(f"{self.host} reset the stream")
        return response

    def close(self, failure: str) -> None:
        self.failure = self.failure or failure
        self.changed.set()
        self.reading.cancel()
        if self.writer is not None:
            self.writer.transport.abort()
            self.writer = None

    async def wait(self) -> None:
        if self.failure:
            raise RequestError(self.failure)
        self.changed.clear()
        await self.changed.wait()

    def can_send(self, body: bytes) -> bool:
        limits = self.http2.remote_settings
        return (
            self.has_settings
            and not self.failure
            and self.http2.open_outbound_streams < limits.max_concurrent_streams
            and len(body) <= self.http2.outbound_flow_control_window
            and len(body) <= limits.initial_window_size
        )

    def send(self, path: str, headers: dict[str, str], body: bytes) -> Response:
        stream = self.http2.get_next_available_stream_id()
        target = {":method": "POST", ":scheme": "https", ":authority": self.host, ":path": path}
        fields = target | headers | {"content-length": str(len(body))}
        self.http2.send_headers(stream, list(fields.items()))
        self.http2.send_data(stream, body, end_stream=True)
        self.flush()
        self.responses[stream] = Response()
        return self.responses[stream]

    def flush(self) -> None:
        if self.writer is not None:
            self.writer.write(self.http2.data_to_send())

    async def run(self, port: int, tls: ssl.SSLContext) -> None:
        try:
            reader, self.writer = await asyncio.open_connection(
                self.host, port, ssl=tls, happy_eyeballs_delay=CONNECT_ATTEMPT_DELAY_S
            )
            keepalive_enable(self.writer)
            self.http2.initiate_connection()
            self.flush()
            while not self.failure and (data := await reader.read(READ_MAX_BYTES)):
                for event in self.http2.receive_data(data):
                    self.handle(event)
                self.flush()
                self.changed.set()
        except OSError as error:
            what = "lost the connection" if self.has_settings else "cannot connect"
            self.close(f"{what} to {self.host}: {error}")
        except (h2.exceptions.H2Error, ValueError) as error:
            # h2 also rejects the responses that follow a GOAWAY.
            self.close(f"the connection to {self.host} ended with {type(error).__name__}")
        finally:
            self.close(f"{self.host} closed the connection")

    def handle(self, event: h2.events.Event) -> None:
        if isinstance(event, h2.events.RemoteSettingsChanged):
            self.has_settings = True
        elif isinstance(event, h2.events.ConnectionTerminated):
            self.close(f"{self.host} ended the connection with GOAWAY")
        elif isinstance(event, h2.events.ResponseReceived):
            self.responses[event.stream_id].status = int(dict(event.headers)[b":status"])
        elif isinstance(event, h2.events.DataReceived):
            self.responses[event.stream_id].body += event.data
            self.http2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, h2.events.StreamEnded | h2.events.StreamReset):
            # A server may also reset a stream after its response.
            response = self.responses.pop(event.stream_id, Response())
            response.is_reset = isinstance(event, h2.events.StreamReset)
            response.is_complete = True
