"""web_chat_browser.py PORT: what a page of the web chat asks and is told, by a WebSocket.

Alice and Bob are members of "picnic", in which nothing was said yet.
"""
import asyncio
import json
import sys

import websockets

PORT = int(sys.argv[1])
URL = f"ws://127.0.0.1:{PORT}/"


class Page:
    """A browser's page: what it was told waits until somebody looks for it."""

    def __init__(self, socket):
        self.socket = socket
        self.told = []

    @classmethod
    async def open(cls, user):
        page = cls(await websockets.connect(URL, subprotocols=["chat"]))
        await page.ask(type="hello", user=user)
        return page

    async def ask(self, **message):
        await self.socket.send(json.dumps(message))

    async def wait(self, what, is_wanted):
        """The first message of which is_wanted is true; those before it are passed over."""

        async def look():
            while True:
                message = json.loads(await self.socket.recv())
                self.told.append(message)
                if is_wanted(message):
                    return message

        try:
            return await asyncio.wait_for(look(), 20)
        except asyncio.TimeoutError:
            sys.exit(f"{what} never came; this did: {self.told}")


def unread(count):
    return lambda told: told["type"] == "inbox" and [
        entry["unread"] for entry in told["conversations"] if entry["conversation"] == "picnic"
    ] == [count]


def done(type_):
    return lambda told: told["type"] in ("done", "failed") and told["asked"]["type"] == type_


async def refused(what, name, **options):
    """Whoever comes from there, or calls this machine so, gets no connection."""
    try:
        await websockets.connect(f"ws://{name}:{PORT}/", subprotocols=["chat"], host="127.0.0.1",
                                 **options)
    except (websockets.exceptions.WebSocketException, ConnectionError):
        return
    sys.exit(f"{what} was not refused")


async def must_close(socket):
    try:
        await asyncio.wait_for(socket.recv(), 20)
    except websockets.exceptions.ConnectionClosed:
        return
    sys.exit("the connection stays after a message that is no JSON")


async def main():
    await refused("a page of somebody else's", "127.0.0.1", origin="http://example.org")
    # Its name has come to mean this machine since the browser loaded it.
    await refused("a page that says it is from here", "example.org",
                  origin=f"http://example.org:{PORT}")
    for name in ("127.0.0.1", "localhost"):
        socket = await websockets.connect(f"ws://{name}:{PORT}/", subprotocols=["chat"],
                                          host="127.0.0.1", origin=f"http://{name}:{PORT}")
        await socket.send("[1")
        await must_close(socket)

    alice, bob, tablet = [await Page.open(user) for user in ("alice", "bob", "bob")]
    for page in (alice, bob, tablet):
        await page.wait("the live stream", lambda told: told["type"] == "live")

    text = 'at ten? <b>"Yes"</b> 🧺'
    now = next(told["now"] for told in alice.told if told["type"] == "welcome")
    send = {"type": "send", "conversation": "picnic", "text": text, "at": now, "bits": 5}
    await alice.ask(**send)
    sent = await alice.wait("the answer to a send", done("send"))
    await alice.ask(**send)
    again = await alice.wait("the answer to the same send", done("send"))
    assert sent["result"] and sent["result"] == again.get("result"), (sent, again)

    for page in (bob, tablet):
        told = await page.wait("the message", lambda told: told["type"] == "message")
        assert told["message"]["text"] == text and told["message"]["from"] == "alice", told
        await page.wait("one unread message", unread(1))
    await bob.ask(type="read", conversation="picnic", up_to=sent["result"])
    for page in (bob, tablet):
        await page.wait("no unread message", unread(0))

    await bob.ask(type="history", conversation="picnic")
    history = await bob.wait("the history", done("history"))
    assert [message["text"] for message in history["result"]["messages"]] == [text], history

    await bob.ask(type="send", conversation="nowhere", text=text, at=now, bits=6)
    failed = await bob.wait("an error", done("send"))
    assert failed["type"] == "failed" and "no such conversation" in failed["text"], failed
    await bob.ask(type="create", conversation="nowhere", members=["alice"])
    await bob.wait("a new conversation", done("create"))


asyncio.run(main())
