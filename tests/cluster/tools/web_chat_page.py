"""web_chat_page.py PORT: two people talk in Chromium, each in a window of the web chat.

Alice and Bob are members of "picnic". What they do, they do with keys and clicks.
"""
import asyncio
import base64
import json
import pathlib
import subprocess
import sys
import tempfile

import websockets


class Chromium:
    """A browser without a screen, spoken to by its debugging protocol."""

    def __init__(self):
        self.folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.answers = {}
        self.last = 0

    async def __aenter__(self):
        self.process = subprocess.Popen(
            ["chromium", "--headless=new", "--no-sandbox", "--disable-gpu", "--no-first-run",
             "--disable-background-networking", "--remote-debugging-port=0",
             f"--user-data-dir={self.folder.name}", "about:blank"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        place = pathlib.Path(self.folder.name, "DevToolsActivePort")
        for _ in range(300):
            if place.exists() and len(place.read_text().split()) == 2:
                break
            await asyncio.sleep(0.1)
        port, path = place.read_text().split()
        self.socket = await websockets.connect(f"ws://127.0.0.1:{port}{path}", max_size=2**26)
        self.reader = asyncio.create_task(self.read())
        return self

    async def __aexit__(self, *_):
        self.reader.cancel()
        self.process.terminate()
        self.process.wait()
        self.folder.cleanup()

    async def read(self):
        async for text in self.socket:
            told = json.loads(text)
            if told.get("id") in self.answers:
                self.answers.pop(told["id"]).set_result(told)

    async def ask(self, method, session=None, **params):
        self.last += 1
        asked = {"id": self.last, "method": method, "params": params}
        answer = self.answers[self.last] = asyncio.get_running_loop().create_future()
        await self.socket.send(json.dumps(asked | ({"sessionId": session} if session else {})))
        told = await asyncio.wait_for(answer, 20)
        if "error" in told:
            sys.exit(f"{method}: {told['error']}")
        return told["result"]

    async def open(self, url, width=1000, height=700, dark=False):
        # Each has a profile of its own, as two people have.
        context = (await self.ask("Target.createBrowserContext"))["browserContextId"]
        target = (await self.ask("Target.createTarget", url="about:blank",
                                 browserContextId=context))["targetId"]
        window = Window(self, (await self.ask("Target.attachToTarget", targetId=target,
                                              flatten=True))["sessionId"])
        await window.ask("Emulation.setFocusEmulationEnabled", enabled=True)
        await window.look(width, height, dark)
        await window.ask("Page.navigate", url=url)
        return window


class Window:
    def __init__(self, browser, session):
        self.browser = browser
        self.session = session

    async def ask(self, method, **params):
        return await self.browser.ask(method, self.session, **params)

    async def look(self, width, height, dark=False):
        await self.ask("Emulation.setDeviceMetricsOverride", width=width, height=height,
                       deviceScaleFactor=1, mobile=False)
        await self.ask("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    async def run(self, script):
        told = await self.ask("Runtime.evaluate", expression=script, returnByValue=True)
        if "exceptionDetails" in told:
            sys.exit(f"{script}: {told['exceptionDetails']}")
        return told["result"].get("value")

    async def text(self, selector="#chat"):
        return await self.run(f"document.querySelector({json.dumps(selector)})?.innerText ?? ''")

    async def expect(self, text, selector="#messages"):
        for _ in range(200):
            if text in await self.text(selector):
                return
            await asyncio.sleep(0.1)
        sys.exit(f"{text!r} never came; there is: {await self.text('body')}")

    async def expect_none(self, text, selector="#messages"):
        for _ in range(200):
            if text not in await self.text(selector):
                return
            await asyncio.sleep(0.1)
        sys.exit(f"{text!r} stays: {await self.text(selector)}")

    async def type(self, text):
        await self.ask("Input.insertText", text=text)

    async def press(self, key):
        codes = {"Enter": 13, "Escape": 27, "ArrowUp": 38}
        more = {"text": "\r"} if key == "Enter" else {}
        for kind in ("keyDown", "keyUp"):
            await self.ask("Input.dispatchKeyEvent", type=kind, key=key, code=key,
                           windowsVirtualKeyCode=codes[key], **(more if kind == "keyDown" else {}))

    async def click(self, selector, text=""):
        """The last one that has the text, where it stands on the screen."""
        place = None
        for _ in range(100):
            place = await self.run(f"""(() => {{
                const element = [...document.querySelectorAll({json.dumps(selector)})]
                    .filter(one => one.offsetParent !== null && one.innerText.includes({json.dumps(text)})).at(-1)
                if (!element) return null
                element.scrollIntoView({{block: 'nearest'}})
                const {{left, top, width, height}} = element.getBoundingClientRect()
                return [left + width / 2, top + height / 2]
            }})()""")
            if place:
                break
            await asyncio.sleep(0.1)
        if not place:
            sys.exit(f"there is no {selector} with {text!r}: {await self.text('body')}")
        for kind in ("mouseMoved", "mousePressed", "mouseReleased"):
            await self.ask("Input.dispatchMouseEvent", type=kind, x=place[0], y=place[1],
                           button="none" if kind == "mouseMoved" else "left",
                           clickCount=0 if kind == "mouseMoved" else 1)

    async def choose(self, selector, item):
        """In the menu of what is clicked. What changes at that moment swallows the click, and what
        has come since is in the next menu."""
        for _ in range(50):
            await self.click(selector)
            if item in await self.text("#menu:popover-open"):
                return await self.click("#menu > *, #menu .faces button", item)
            await self.press("Escape")
            await asyncio.sleep(0.1)
        sys.exit(f"{selector} has no {item!r}: {await self.text('#menu')}")

    async def enter(self, conversation):
        """From the list, which may move while it is clicked."""
        for _ in range(50):
            if conversation in await self.text("#title"):
                return
            await self.click("#list button", conversation)
            await asyncio.sleep(0.1)
        sys.exit(f"{conversation!r} does not open: {await self.text('body')}")

    async def say(self, text):
        await self.type(text)
        await self.press("Enter")

    async def shoot(self, path):
        picture = await self.ask("Page.captureScreenshot", format="png")
        pathlib.Path(path).write_bytes(base64.b64decode(picture["data"]))


async def talk(browser, port):
    url = f"http://127.0.0.1:{port}/"
    alice, bob = await browser.open(f"{url}#alice"), await browser.open(f"{url}#bob")
    for window in (alice, bob):
        await window.enter("picnic")
        await window.expect("alice" if window is bob else "bob", "#members")

    evil = '<img src=x onerror="document.title=`owned`"><b>bold</b>'
    await alice.say(evil)
    await bob.expect(evil)
    assert await bob.run("document.querySelectorAll('#messages img, #list img, #messages b').length") == 0
    await alice.expect("✓✓")
    assert await alice.run("document.querySelector('.tick.is-read') !== null"), "read, and not said"

    await bob.type("I")
    await alice.expect("bob is writing", "#members")
    await bob.say(" bring bread")
    await alice.expect("I bring bread")
    await bob.expect("✓")
    await bob.press("ArrowUp")
    await bob.say(", and butter")
    await alice.expect("I bring bread, and butter")
    await alice.expect("edited")

    await alice.choose(".message:not(.own) .more", "👍")
    await bob.expect("👍", ".reactions")
    await alice.choose(".message:not(.own) .more", "Reply")
    await alice.say("Salted?")
    await bob.expect("I bring bread", ".message .quote")
    await alice.choose(".own .more", "Read by bob")
    await alice.press("Escape")
    await alice.choose(".own .more", "Delete for everyone")

    await alice.click("#new")
    await alice.type("bob, carol")
    await alice.click("#create-name")
    await alice.say("<b>Sunday</b>")
    await alice.expect("<b>Sunday</b>", "#title")
    assert await alice.run("document.querySelector('b')") is None, "a name is HTML"
    await alice.enter("picnic")
    await bob.expect("This message was deleted")

    await alice.run("pause = 1500; socket.close()")
    await alice.expect("No connection", "#trouble")
    await alice.say("from the tunnel")
    await alice.expect("from the tunnel")
    await bob.expect("from the tunnel")
    await alice.expect_none("No connection", "#trouble")

    await alice.choose("#options", "Pin")
    await alice.expect("📌", "#list")

    # What is begun in one window is there in another one of the same person.
    await alice.type("Is there room")
    await asyncio.sleep(2)
    phone = await browser.open(f"{url}#alice", 390, 700, dark=True)
    await phone.expect("Is there room", "#list")
    return alice, bob


async def main():
    async with Chromium() as browser:
        await talk(browser, int(sys.argv[1]))


if __name__ == "__main__":
    asyncio.run(main())
