"""The browser's part of the test web_chat."""
import json
import os
from pathlib import Path

import servers
from browser import chromium, cluster, run
from chat_page import LAST, STORED, ChatPage, write_photo
from relay import Relay

BOB = "<b>bob</b>"
MARKUP = "<img src=x onerror=alert(1)>&amp;"
DIRECT = f"direct:{BOB},alice"
LINK = "https://example.invalid/a_(b)?c=d"


def stored_senders():
    history = json.loads(run("columba", "--format", "json", "history", DIRECT))["messages"]
    return [message["sender"] for message in sorted(history, key=lambda message: message["id"])]


def counts_typing_and_ticks(alice, bob, text, earlier_unread):
    """Bob has the conversation closed at first, and open at the end."""
    alice.type("textarea", f"{text}\n")
    bob.shows(".unread", [str(earlier_unread + 1)])
    alice.mentions(STORED, text)
    assert alice.texts(f"{LAST} time .icon") in (["sent"], ["delivered"])
    bob.click(".entry")
    bob.shows(".unread", [])
    alice.shows(f"{LAST} time .icon", ["read"])

    def sees_typing():
        bob.type("textarea", " ")
        return alice.texts("header .typing") == [f"{BOB} is typing…"]
    alice.until(sees_typing, "typing")


def lose_a_response(alice, bob, link):
    """Bob is away, so the connection that breaks is Alice's."""
    count = len(stored_senders())
    address = bob.driver.current_url
    bob.driver.get(f"{address}logo.svg")
    link.lose_response_if = lambda: len(stored_senders()) > count
    alice.say("lost")
    alice.until(lambda: not link.lose_response_if, "a lost response")
    bob.driver.get(address)
    bob.click(".entry")
    bob.mentions(STORED, "lost")


def talk_through_failures(alice, bob, gateway):
    failures = [
        lambda: cluster("kill", "1"),
        gateway.freeze,  # so that it dies with sends in flight
        gateway.kill,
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
    return sent


def everything_is_there_once(windows, sent):
    alice, bob = windows
    alice.until(lambda: sorted(alice.texts(STORED)) == sorted(sent), sent)
    shown, own = alice.texts(".bubble .text"), alice.texts(".own .text")
    bob.shows(".bubble .text", shown)
    assert stored_senders() == ["alice" if text in own else BOB for text in shown]


def change_messages(alice, bob):
    # The chat accepts only the names of users who have a device.
    Path("carol.jwt").write_text(cluster("token", "carol"))
    run("env", "-u", "COLUMBA_IDENTITY", "-u", "COLUMBA_CONTACT", "no_proxy=*",
        f"XDG_DATA_HOME={Path.cwd()}", "columba", "--gateway", os.environ["COLUMBA_GATEWAY"],
        "--jwt-file", "carol.jwt", "sync", "carol", "--secure")
    alice.start_chat(f"{BOB}, carol", "<i>Trip</i>", "Friday")
    bob.click(".entry", "<i>Trip</i>")
    alice.act("Edit")
    alice.type("textarea", "?\n")
    bob.shows(STORED, ["Friday?"])
    bob.act("👍")
    alice.shows(".reactions button", ["👍 1"])
    bob.act("Reply")
    bob.type("textarea", "Yes\n")
    for window in (alice, bob):
        window.shows(".bubble .quote small", ["Friday?"])
    bob.act("Delete for everyone")
    bob.driver.switch_to.alert.accept()
    alice.shows(STORED, ["Friday?", "This message was deleted"])


def links_files_and_search(alice, bob):
    text = f"(see {LINK}), not javascript:alert(1)"
    alice.say(text)
    bob.shows(f"{LAST} .text", [text])
    bob.shows(".text a", [LINK])
    bob.shows(f'.text a[href="{LINK}"]', [LINK])
    alice.send_file(write_photo("heron"), "A heron")
    drawing = Path("<b>drawing.svg").resolve()
    drawing.write_text('<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1"/>')
    alice.send_file(drawing, "A drawing")
    bob.click("button.file", drawing.name)
    bob.mentions("a.file[download]", drawing.name)
    bob.shows_photo()
    bob.type("[type=search]", "BEFO")
    bob.shows(".results small", ["before"])
    bob.click(".results .entry")
    bob.shows(".found .text", ["before"])
    bob.type("[type=search]", "\b" * 4)


def forgeries_stand_out(bob):
    run("columba", "conversation", "create", "alice", "--by", "mallory", "mallory", BOB)
    run("columba", "send", "--from", "mallory", "--to", "alice", "It is me")
    bob.click(".entry:has(.icon.group)", "It is me")
    bob.mentions("main header", "Added by mallory")
    bob.shows(".plain", ["Not encrypted"])
    bob.click(".entry", "Trip")


def compare_safety_numbers(alice, bob):
    for window in (alice, bob):
        window.click("#safety")
    digits = alice.read(".digits")
    assert len(digits.replace(" ", "")) == 60
    bob.shows(".digits", [digits])
    bob.click("dialog button", "The numbers match")
    bob.shows("dialog .badge", ["Verified"])
    for window in (alice, bob):
        window.click("#close")


def link_and_remove_a_device(alice, bob, laptop):
    """Returns the recovery key."""
    history = alice.texts(STORED)
    laptop.sign_in("alice")
    name, digits = laptop.read("#link-code").split("\n")
    alice.click("#devices")
    alice.type("[name=code]", f"{name} {'0' * 30}\n")
    alice.mentions("dialog .error", "digits")
    alice.type("[name=code]", "\b" * 30 + f"{digits}\n")
    laptop.click(".entry", "Trip")
    laptop.shows(STORED, history)
    laptop.say("From the laptop")
    for window in (alice, bob):
        window.shows(STORED, [*history, "From the laptop"])
    bob.mentions(".security", "alice")
    bob.click("#safety")
    bob.mentions("dialog button", "The numbers match")
    bob.click("#close")

    key = alice.read("#recovery-key")
    alice.confirm(".device button", "Remove")
    laptop.mentions(".notice", "This device was removed")
    alice.shows(".device small", ["This browser"])
    alice.click("#close")
    alice.click("#devices")
    alice.shows("#backup-state", ["Your backup is up to date."])
    alice.shows("#back-up", ["Replace the key"])
    return key


def sign_out_and_recover(alice, bob, recovery_key):
    history = alice.texts(STORED)
    alice.confirm("#sign-out")
    alice.type("[name=user]", "alice\tpass\n")
    alice.shows(".error", ["Wrong name or password."])
    alice.type("[name=password]", "word\n")
    alice.type("[name=key]", recovery_key)
    alice.confirm("#start-over")
    alice.shows(".entry strong", ["<i>Trip</i>", BOB])
    alice.click(".entry", "Trip")
    # A send notices the reset at once. An idle device keeps its cached device list for a minute.
    bob.say("Are you there?")
    alice.mentions(STORED, "Are you there?")
    alice.say("Back again")
    for window in (alice, bob):
        window.shows(STORED, [*history, "Are you there?", "Back again"])


def talk_in_a_thread(alice: ChatPage, bob: ChatPage) -> None:
    alice.say("Who drives?")
    bob.mentions(f"{LAST} .text", "Who drives?")
    bob.act("Reply")
    bob.say("I do")
    bob.say("Not a reply")
    for window in (alice, bob):
        window.shows(".replies span", ["1 reply"])  # the deleted reply to "Friday?" does not count
        window.click(".replies")
    alice.type("#thread textarea", "Thanks\n")
    for window in (alice, bob):
        window.shows(f"#thread {STORED}", ["Who drives?", "I do", "Thanks"])
        window.shows(".replies span, #thread .divider", ["2 replies"] * 2)
    alice.click(f"#thread {LAST} .more")
    alice.confirm("dialog button", "Delete for everyone")
    for window in (alice, bob):
        window.shows(".replies span, #thread .divider", ["1 reply"] * 2)
        window.click("#thread header button")
        window.shows("#thread", [])


def members_follow_events(alice: ChatPage) -> None:
    [trip] = [name for name in run("columba", "list", "conversations").split() if "-" in name]
    alice.shows("#members bdi", [BOB, "alice", "carol"])
    run("columba", "members", "add", trip, "dan")
    alice.shows("#members bdi", [BOB, "alice", "carol", "dan"])
    run("columba", "members", "remove", trip, "carol")
    alice.shows("#members bdi", [BOB, "alice", "dan"])


def edit_a_profile(alice: ChatPage, bob: ChatPage, links: list[Relay]) -> None:
    def bob_sees_it() -> None:
        bob.click(".entry", "Trip")
        for place in (".entry", ".sender", ".quote"):
            bob.mentions(f"{place} .name", f"{MARKUP} @alice")
        bob.shows_avatar(".bubble")

    alice.click("#profile")
    alice.choose_avatar(Path(__file__))
    alice.mentions("dialog .error", "is not a picture")
    alice.choose_avatar(write_photo("portrait"))
    alice.shows_avatar("dialog")
    alice.type("dialog [name=name]", f"{MARKUP}\n")
    alice.shows_avatar("#profile")
    bob.click("#back")
    bob_sees_it()
    name, user_id = (bob.driver.find_element("css selector", f".entry {part}").rect
                     for part in (".name", ".id"))
    assert user_id["x"] + user_id["width"] <= name["x"] + name["width"] + 2, "the name hides the id"

    for link in links:
        link.offline = True
    bob.driver.refresh()
    bob.mentions(".notice", "Offline")
    bob_sees_it()
    for link in links:
        link.offline = False
    bob.driver.refresh()


def accept_and_decline_requests(bob):
    run("columba", "contacts", BOB, "ask", "--strangers")
    run("columba", "send", "--from", "gus", "--to-user", BOB, "We met at choir")
    bob.shows("#requests strong", ["gus"])
    bob.click("#requests .entry")
    bob.click("#accept")
    bob.shows("#requests, #accept", [])
    bob.mentions(".entry strong", "gus")

    accepted = bob.texts(".entry strong")
    run("columba", "send", "--from", "hal", "--to-user", BOB, "Buy now")
    run("columba", "conversation", "create", "offers", "--by", "hal", "hal", BOB)
    run("columba", "send", "--from", "hal", "--to", "offers", "Half price")
    for text in ("Buy now", "Half price"):
        bob.click("#requests .entry", text)
        bob.mentions(STORED, text)
        bob.click("#decline")
        bob.shows("#decline", [])
    bob.shows(".entry strong", accepted)


def main(gateway):
    link, spare = Relay(gateway.port), Relay(int(os.environ["COLUMBA_GATEWAY"].split(":")[2]))
    spare.offline = True  # so that the pages use the gateway that will die
    gateways = [f"http://127.0.0.1:{each.port}" for each in (link, spare)]
    with servers.backend(*gateways) as backend, chromium() as driver:
        alice, bob = (ChatPage(driver, f"http://127.0.0.1:{backend.port}") for _ in range(2))
        alice.sign_up("alice")
        bob.sign_up(BOB)
        print("- unread counts, typing and read ticks; markup stays text")
        alice.start_chat(BOB, "", MARKUP)
        counts_typing_and_ticks(alice, bob, "before", 1)
        alice.shows(".entry strong", [BOB])

        print("- a response is lost, a node dies, the gateway dies")
        lose_a_response(alice, bob, link)
        spare.offline = False
        sent = [MARKUP, "before", "lost", *talk_through_failures(alice, bob, gateway)]
        everything_is_there_once((alice, bob), sent)

        print("- the same on what is left, and after a reload")
        alice.shows(".icon.sent, .icon.delivered", [])
        bob.click("#back")
        bob.shows("textarea", [])
        bob.driver.refresh()
        counts_typing_and_ticks(alice, bob, "after", 0)
        everything_is_there_once((alice, bob), [*sent, "after"])

        print("- a group: edit, react, reply, delete")
        change_messages(alice, bob)

        print("- links, files, search, a stranger's group and safety numbers")
        links_files_and_search(alice, bob)
        forgeries_stand_out(bob)
        compare_safety_numbers(alice, bob)

        print("- a second device; signing out, and in with the recovery key")
        # Another port is another origin, with storage of its own.
        laptop = ChatPage(driver, f"http://127.0.0.1:{Relay(backend.port).port}")
        sign_out_and_recover(alice, bob, link_and_remove_a_device(alice, bob, laptop))

        print("- a thread, membership events, and a profile that also shows offline")
        talk_in_a_thread(alice, bob)
        members_follow_events(alice)
        edit_a_profile(alice, bob, [link, spare])

        print("- message requests")
        accept_and_decline_requests(bob)


if __name__ == "__main__":
    with servers.gateway("gateway") as first:
        main(first)
