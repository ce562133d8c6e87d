import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

import columba

ROOT = Path(__file__).resolve().parents[2]


@contextlib.contextmanager
def running(example, folder, token):
    # A test runner in the background passes on an ignored SIGINT.
    command = ["env", "--default-signal=INT", sys.executable,
               ROOT / "bindings/python/examples" / example]
    secrets = {"BOT_TOKEN": token, "BOT_PASSPHRASE": "secret"}
    with subprocess.Popen(command, cwd=folder, env=os.environ | secrets,
                          stdout=subprocess.PIPE, text=True) as bot:
        try:
            assert bot.stdout.readline() == "ready\n"
            yield
            bot.send_signal(signal.SIGINT)
            assert bot.wait(60) == -signal.SIGINT
        finally:
            bot.kill()


def test_the_installed_package_needs_no_checkout():
    package = Path(columba.__file__).resolve().parent
    assert package.is_relative_to(Path(sys.prefix).resolve())
    assert (package / "py.typed").exists()
    loaded = [x for x in Path("/proc/self/maps").read_text().splitlines() if "libcolumba" in x]
    assert loaded and all(str(package) in line for line in loaded)


def test_both_bots_talk_with_the_terminal_chat(cluster, tmp_path, eventually, request, monkeypatch):
    def tmux(*arguments):
        return cluster.run("tmux", "-u", "-S", "tmux", "-f", "/dev/null", *arguments)

    def screen():
        return tmux("capture-pane", "-p")

    def enter(text, expected):
        tmux("send-keys", "-l", text)
        tmux("send-keys", "Enter")
        eventually(lambda: expected in screen(), screen)

    monkeypatch.chdir(tmp_path)  # a socket's path must be short
    cluster.run("columba", "enrol", "juliet.user", "--token", cluster.token("juliet"))
    cluster.client("juliet").create_conversation("balcony", ["bot", "nurse"])
    with running("bot.py", tmp_path, cluster.token("bot")):
        tmux("new-session", "-d", "-x", "100", "-y", "30",
             "TERM=screen-256color columba --identity juliet.user chat juliet --store juliet")
        request.addfinalizer(lambda: tmux("kill-server"))
        eventually(lambda: "balcony" in screen(), screen)
        enter("balcony", "balcony")
        enter("wherefore", "You said: wherefore")
    with running("async_bot.py", tmp_path, ""):
        enter("good night", "You said: good night")
    stored = list(cluster.client().history("balcony"))
    assert {message.sender for message in stored} == {"bot", "juliet"}
    assert all(message.encrypted and not message.body for message in stored)
    logs = b"".join(path.read_bytes() for path in cluster.folder.glob("cluster/node1/**/*.log"))
    assert b"juliet" in logs and b"good night" not in logs


def test_the_bot_survives_a_message_too_long_to_echo(columba_cluster, tmp_path):
    with running("bot.py", tmp_path, columba_cluster.token("bot")):
        ada = columba_cluster.device("ada")
        ada.send(b"\xff" * 30_000, to_user="bot")  # three times as long once decoded
        assert ada.receive(timeout=60).text == "You said: " + "\ufffd" * 1000
