"""The backend of docs/how-to/go-public.md. It keeps all of its state in Columba's rows."""

import os
import re
import secrets
import time
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import aiohttp
import jwt
from aiohttp import web
from standardwebhooks.webhooks import Webhook, WebhookVerificationError

Json = dict[str, Any]
GATEWAY = os.environ["COLUMBA_GATEWAY"]
JWT_KEY = Path(os.environ["COLUMBA_JWT_KEY"]).read_text().strip()
WEBHOOK = Webhook(Path(os.environ["HOOK_SECRET_FILE"]).read_text().strip())
MODERATORS = {"mo"}
OPEN_CHANNELS = {"lobby"}
BANNED_WORDS = re.compile(r"\b(casino|lottery)\b", re.IGNORECASE)


async def call(method: str, user: str = "", /, **fields: object) -> Json:
    """Calls the gateway with one user's rights, or else with all rights."""
    scope = "" if user else "columba:admin columba:backend"
    claims = {"sub": user or "(backend)", "did": "backend", "aud": "columba", "scope": scope}
    token = jwt.encode(claims | {"exp": time.time() + 60}, JWT_KEY)
    async with aiohttp.request("POST", f"{GATEWAY}/columba.v1.{method}", json=fields,
                               headers={"Authorization": f"Bearer {token}"}) as response:
        result: Json = await response.json()
        if not response.ok:
            failure = web.HTTPBadGateway if response.status >= 500 else web.HTTPBadRequest
            raise failure(text=result["message"])
        return result


async def list_me(user: str, _: Json) -> Json:
    await call("BackendService/PutRow", table="directory", partition=user.casefold()[:2],
               row=f"{user.casefold()} {user}", columns=[{"name": "user", "text": user}])
    return {}


async def find(_: str, body: Json) -> Json:
    prefix = str(body["prefix"]).casefold()
    page = await call("BackendService/ScanRows", table="directory", partition=prefix[:2],
                      start=prefix, end=prefix + "\U0010ffff", limit=20)
    return {"users": [row["columns"][0]["text"] for row in page.get("rows", [])]}


async def invite(user: str, body: Json) -> Json:
    await call("ChatService/GetConversation", user, conversation=body["conversation"])
    code = secrets.token_urlsafe()
    columns = [{"name": name, "text": text, "ttlSeconds": 7 * 86400}
               for name, text in [("conversation", body["conversation"]), ("inviter", user)]]
    await call("BackendService/PutRow", table="links", partition=code, row="link", columns=columns)
    return {"code": code}


async def accept(user: str, body: Json) -> Json:
    link = await call("BackendService/GetRow", table="links", partition=body["code"], row="link")
    if "row" not in link:
        raise web.HTTPNotFound(text="this invitation is unknown or has expired")
    conversation, inviter = (column["text"] for column in link["row"]["columns"])
    await call("ChatService/AddMembers", inviter, conversation=conversation, members=[user])
    return {"conversation": conversation}


async def join(user: str, body: Json) -> Json:
    if body["channel"] not in OPEN_CHANNELS:
        raise web.HTTPForbidden(text="this channel is not open")
    return await call("ChatService/AddMembers", conversation=body["channel"], members=[user])


async def reports(_: str, body: Json) -> Json:
    return await call("BackendService/ListReports", after=body.get("after", ""))


async def decide(_: str, body: Json) -> Json:
    found = await call("BackendService/ListReports", id=body["id"]) if body["id"] else {}
    for report in found.get("reports", []):
        if body.get("suspend"):
            await call("BackendService/SuspendUser", user=report["user"])
        if body.get("remove") and "messageId" in report:
            await call("BackendService/RemoveMessage", conversation=report["conversation"],
                       messageId=report["messageId"])
    return await call("BackendService/ResolveReport", id=body["id"])


def route(action: Callable[[str, Json], Awaitable[Json]]) -> web.RouteDef:
    async def handle(request: web.Request) -> web.Response:
        token = request.headers.get("Authorization", "").removeprefix("Bearer ")
        try:
            user = jwt.decode(token, JWT_KEY, ["HS256"], audience="columba")["sub"]
            if not user or (action in (reports, decide) and user not in MODERATORS):
                raise web.HTTPForbidden(text="only moderators may do this")
            await call("ChatService/ListDevices", user)  # fails for a suspended user
            return web.json_response(await action(user, dict(await request.json())))
        except jwt.InvalidTokenError as error:
            raise web.HTTPUnauthorized(text=str(error)) from error
        except (KeyError, TypeError, ValueError) as error:
            raise web.HTTPBadRequest(text=f"missing or malformed: {error}") from error

    return web.post(f"/{action.__name__}", handle)


async def hook(request: web.Request) -> web.Response:
    try:
        event = WEBHOOK.verify(await request.read(), dict(request.headers))
    except (WebhookVerificationError, ValueError) as error:
        raise web.HTTPUnauthorized(text="the signature is wrong") from error
    data = event["data"]
    if event["type"] == "report.created":
        print("a report is waiting:", data["id"], flush=True)
    elif word := BANNED_WORDS.search(data.get("text", "") + " " + data.get("media_url", "")):
        return web.json_response({"allow": False, "reason": f"'{word[0]}' is not allowed here"})
    return web.json_response({"allow": True})


async def create_channels(_: web.Application) -> None:
    for channel in OPEN_CHANNELS:
        # Joining is for restarts: the first start comes before any user can take the name.
        await call("ChatService/CreateConversation", conversation=channel, join=True,
                   members=sorted(MODERATORS), kind="CONVERSATION_KIND_GROUP")
        # A separate call, because the channel may exist without the setting.
        await call("ChatService/UpdateConversation", conversation=channel,
                   encryption="ENCRYPTION_PLAIN")


app = web.Application()
app.on_startup.append(create_channels)
app.add_routes(map(route, [list_me, find, invite, accept, join, reports, decide]))
app.add_routes([web.post("/hook", hook)])
web.run_app(app, host="127.0.0.1", port=8000)
