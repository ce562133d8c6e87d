"""The relay's HTTP endpoints."""

import dataclasses
import json
import sqlite3
from typing import Any

from aiohttp import web
from standardwebhooks.webhooks import Webhook, WebhookVerificationError

from .dispatcher import Dispatcher
from .recheck import RecheckError
from .service import Notification
from .webpush import WebPush

# A node's 1,000 lines, if JSON escapes every byte of their names and tokens.
BODY_MAX_BYTES = 16 << 20


def notification_parse(line: Any) -> Notification:
    values: dict[str, Any] = {}
    for field in dataclasses.fields(Notification):
        value = line.get(field.name, field.default) if isinstance(line, dict) else None
        if type(value) is not field.type:
            raise ValueError(f"a notification lacks a valid {field.name}")
        values[field.name] = value
    return Notification(**values)


def batch_parse(body: bytes, content_type: str) -> list[Notification]:
    """Reads either value of the nodes' push_format."""
    if content_type == "application/json":
        batch = json.loads(body)
        lines = batch.get("notifications") if isinstance(batch, dict) else None
    else:
        lines = [json.loads(line) for line in body.splitlines()]
    if not isinstance(lines, list):
        raise ValueError("expected the array notifications")
    return [notification_parse(line) for line in lines]


def is_poll(body: bytes) -> bool:
    """A node without push_recheck_url polls at its push_url. No batch begins like this."""
    return body.startswith(b'{"limit":')


def poll_parse(body: bytes) -> tuple[str, int, dict[int, Notification | RecheckError | None]]:
    """Returns the node's cluster, how many rechecks it takes, and its results by id."""
    results: dict[int, Notification | RecheckError | None] = {}
    try:
        poll = json.loads(body)
        for result in poll["results"]:
            number = int(result["id"])
            if "notification" not in result:
                results[number] = RecheckError("a node could not read its replicas")
            elif result["notification"] is None:
                results[number] = None
            else:
                results[number] = notification_parse(result["notification"])
        return str(poll.get("cluster", "")), max(int(poll["limit"]), 0), results
    except (LookupError, TypeError):
        raise ValueError("expected the number limit and the array results") from None


class Server:
    def __init__(self, dispatcher: Dispatcher, secret: str) -> None:
        self.dispatcher = dispatcher
        self.webhook = Webhook(secret)
        self.application = web.Application(client_max_size=BODY_MAX_BYTES)
        self.application.add_routes([
            web.post("/push", self.push),
            web.post("/recheck", self.recheck),
            web.get("/vapid-public-key", self.vapid_public_key),
            web.get("/healthz", self.health),
            web.get("/metrics", self.metrics),
        ])

    async def signed_body(self, request: web.Request) -> bytes:
        body = await request.read()
        try:
            self.webhook.verify(body, dict(request.headers), json_parse=False)
        except WebhookVerificationError as error:
            text = f"rejected a request: {error}. Check the nodes' push_secret and the clocks"
            self.dispatcher.count("", "unauthorized", text)
            raise web.HTTPUnauthorized(text=text) from None
        return body

    async def push(self, request: web.Request) -> web.Response:
        body = await self.signed_body(request)
        if is_poll(body):
            return await self.poll(request, body)
        try:
            batch = batch_parse(body, request.content_type)
        except ValueError as error:
            raise web.HTTPBadRequest(text=str(error)) from None
        try:
            unregistered = self.dispatcher.accept(batch)
        except sqlite3.Error as error:
            # On a 500 the node would look for a bad line. On a 503 it keeps the batch.
            self.dispatcher.count("", "unrecorded", f"cannot write the queue: {error}")
            raise web.HTTPServiceUnavailable(text=f"cannot write the queue: {error}") from None
        takes_polls = any(notification.cluster for notification in batch)
        return web.json_response({"unregistered": unregistered, "takes_polls": takes_polls})

    async def recheck(self, request: web.Request) -> web.Response:
        return await self.poll(request, await self.signed_body(request))

    async def poll(self, request: web.Request, body: bytes) -> web.Response:
        try:
            cluster, limit, results = poll_parse(body)
        except ValueError as error:
            raise web.HTTPBadRequest(text=str(error)) from None
        rechecks = self.dispatcher.rechecks[cluster]
        for number, result in results.items():
            rechecks.answer(number, result)
        await rechecks.wait()
        # What a node that has stopped meanwhile took would wait for its timeout.
        is_connected = request.transport is not None and not request.transport.is_closing()
        return web.json_response({"rechecks": rechecks.take(limit if is_connected else 0)})

    async def vapid_public_key(self, request: web.Request) -> web.Response:
        service = self.dispatcher.services.get("webpush")
        if not isinstance(service, WebPush):
            raise web.HTTPNotFound(text="Web Push is off: start the relay with --contact")
        return web.Response(text=service.public_key, headers={"Access-Control-Allow-Origin": "*"})

    async def health(self, request: web.Request) -> web.Response:
        return web.Response(text="ok\n")

    async def metrics(self, request: web.Request) -> web.Response:
        lines = [
            "# HELP columba_relay_queued Notifications that no service has accepted yet.",
            "# TYPE columba_relay_queued gauge",
            f"columba_relay_queued {self.dispatcher.queue.size()}",
            "# HELP columba_relay_results_total What became of notifications and requests.",
            "# TYPE columba_relay_results_total counter",
        ]
        for (service, result), count in sorted(self.dispatcher.counts.items()):
            labels = f'service="{service}",result="{result}"'
            lines.append(f"columba_relay_results_total{{{labels}}} {count}")
        return web.Response(text="\n".join(lines) + "\n")
