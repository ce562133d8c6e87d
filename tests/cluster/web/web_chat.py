"""web_chat.py URL PID: the browser's part of the test web_chat. PID is the pages' first gateway."""
import json
import os
import signal
import sys

from browser import Window, chromium, cluster, run

BOB = "<b>bob</b>"
MARKUP = "<img src=x onerror=alert(1)>&amp;"
DIRECT = f"direct:{BOB},alice"
STORED = ".bubble:not(.outgoing) .text"
LAST = ".bubble:last-child"
# The next Send reaches the cluster, but the page sees a network failure.
LOSE_A_RESPONSE = """
const realFetch = fetch;
window.fetch = async (url, request) => {
  const response = await realFetch(url, request);
  if (!url.endsWith("/Send") || !response.ok) return response;
  window.fetch = realFetch;
  window.lostOne = true;
  throw new TypeError("Failed to fetch");
};"""


def sign_up(driver, url, name):
    window = Window(driver, url)
    window.type("[name=user]", name)
    window.type("[name=password]", "password")
    window.click("[name=create]")
    window.mentions("nav", "No conversations")
    return window


def start_chat(window, members, title, text):
    window.click("#new-chat")
    window.type("dialog [name=members]", f"{members}\t{title}\t{text}\n")
    window.shows(STORED, [text])


def counts_typing_and_ticks(alice, bob, text, earlier_unread):
    """Bob has the conversation closed at first, and open at the end."""
    alice.type("textarea", f"{text}\n")
    bob.shows(".unread", [str(earlier_unread + 1)])
    alice.mentions(STORED, text)
    assert alice.texts(f"{LAST} .icon") in (["sent"], ["delivered"])
    bob.click(".entry")
    bob.shows(".unread", [])
    alice.shows(f"{LAST} .icon", ["read"])

    def sees_typing():
        bob.type("textarea", " ")
        return alice.texts("header .typing") == [f"{BOB} is typing…"]
    alice.until(sees_typing, "typing")


def talk_through_failures(alice, bob, gateway):
    failures = [
        lambda: alice.driver.execute_script(LOSE_A_RESPONSE),
        lambda: cluster("kill", "1"),
        lambda: os.kill(gateway, signal.SIGSTOP),  # so that it dies with sends in flight
        lambda: os.kill(gateway, signal.SIGKILL),
    ]
    sent = []
    for number, fail in enumerate(failures):
        fail()
        for letter, window in (("a", alice), ("b", bob)):
            texts = [f"{letter}{number}{i}" for i in range(2)]
            window.type("textarea", "\n".join(texts) + "\n")
            sent += texts
    for window in (alice, bob):
        window.shows(".outgoing, .notice", [])
    assert alice.driver.execute_script("return window.lostOne")
    return sent


def everything_is_there_once(windows, sent):
    history = json.loads(run("columba", "--format", "json", "history", DIRECT))["messages"]
    stored = [message["text"] for message in sorted(history, key=lambda message: message["id"])]
    assert sorted(stored) == sorted(sent), stored
    for window in windows:
        window.shows(".bubble .text", stored)


def change_messages(alice, bob):
    def act(window, action):
        window.click(f"{LAST} .text")
        window.click(f"{LAST} .actions button", action)

    start_chat(alice, f"{BOB}, carol", "<i>Trip</i>", "Friday")
    bob.click(".entry", "<i>Trip</i>")
    act(alice, "Edit")
    alice.type("textarea", "?\n")
    bob.shows(STORED, ["Friday?"])
    act(bob, "👍")
    alice.shows(".reactions button", ["👍 1"])
    act(bob, "Reply")
    bob.type("textarea", "Yes\n")
    for window in (alice, bob):
        window.shows(".bubble blockquote small", ["Friday?"])
    act(bob, "Delete")
    bob.driver.switch_to.alert.accept()
    alice.shows(STORED, ["Friday?", "This message was deleted"])


def main(url, gateway):
    with chromium() as driver:
        alice, bob = sign_up(driver, url, "alice"), sign_up(driver, url, BOB)
        print("- unread counts, typing and read ticks; markup stays text")
        start_chat(alice, BOB, "", MARKUP)
        counts_typing_and_ticks(alice, bob, "before", 1)
        alice.shows(".entry strong", [BOB])

        print("- a response is lost, a node dies, the gateway dies")
        sent = [MARKUP, "before", *talk_through_failures(alice, bob, gateway)]
        everything_is_there_once((alice, bob), sent)

        print("- the same on what is left, and after a reload")
        alice.shows(".icon.sent, .icon.delivered", [])
        bob.driver.refresh()
        counts_typing_and_ticks(alice, bob, "after", 0)
        everything_is_there_once((alice, bob), [*sent, "after"])

        print("- a group: edit, react, reply, delete")
        change_messages(alice, bob)

        print("- signing out and in")
        alice.click("#sign-out")
        alice.type("[name=user]", "alice\tpass\n")
        alice.shows(".error", ["Wrong name or password."])
        alice.type("[name=password]", "word\n")
        alice.shows(".entry strong", ["<i>Trip</i>", BOB])


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]))
