"""The cases of tests/cluster/tools/shell, whose cluster has the conversation `garden`."""

import json
import os
import pty
import select
import signal
import subprocess
import tempfile
import termios
import time
import unittest
from pathlib import Path

PATIENCE_S = 120
PROMPT = "columba> "
CTRL_C, CTRL_D, CTRL_Z, UP = "\x03", "\x04", "\x1a", "\x1b[A"


def script(lines, *options):
    text = lines if isinstance(lines, bytes) else "\n".join(lines).encode()
    done = subprocess.run(["columba", "shell", *options], input=text, capture_output=True,
                          timeout=PATIENCE_S, check=False)
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def connections_of(shell):
    """The inodes of the TCP sockets of the shell's worker."""
    worker = Path(f"/proc/{shell}/task/{shell}/children").read_text().split()[0]
    tcp = {line.split()[9] for line in Path("/proc/net/tcp").read_text().splitlines()}
    links = {os.readlink(each) for each in Path(f"/proc/{worker}/fd").iterdir()}
    return {inode for inode in tcp if f"socket:[{inode}]" in links}


class Script(unittest.TestCase):
    def test_quotes_work_as_in_sh(self):
        code, out, _ = script([
            "\ufeff# a comment\r", "",
            r"""columba row put t quotes r a='x  "y' b="it's \"$HOME\"" c=\#\ ü d=''""" + "\r",
            "row get t quotes r --format json"])
        self.assertEqual(code, 0)
        for value in ['x  "y', 'it\'s "$HOME"', "# ü"]:
            self.assertIn(json.dumps(value, ensure_ascii=False), out)

    def test_a_failure_ends_only_its_command_and_sets_the_exit_code(self):
        code, out, said = script(["history nowhere", "histroy", "ping"])
        self.assertEqual(code, 2)
        self.assertIn("1 of 1 answered", out)
        self.assertRegex(said, "(?s)line 1 failed.*did you mean 'history'.*line 2 failed\n$")
        self.assertEqual(script(["histroy", "ping"])[0], 1)
        self.assertEqual(script(["ping", "exit", "histroy"])[0], 0)

    def test_what_sh_would_not_pass_as_arguments_runs_nothing(self):
        for rest, problem in {
            b" # ann": "comment", b" > ann": "redirections", b"; ping": "lists",
            b" 'ann": "not closed", b" \\": "ends with", b"\0": "NUL",
            b" " * 140000 + b"ann": "128 KiB", b" a" * 5000: "4096 words",
        }.items():
            code, out, said = script(b"members remove garden bob" + rest + b"\nping")
            self.assertEqual(code, 1)
            self.assertIn(problem, said)
            self.assertRegex(out, "^any node")
        self.assertIn("bob", script(["conversation members garden"])[1])

    def test_options_last_for_one_command_and_the_shells_for_all(self):
        code, out, said = script(
            ["ping --format text --count 2", "ping", "--keyspace none inbox ann", "inbox ann",
             "inbox ann --consistency THREE", "inbox ann"], "--format", "json")
        lines = out.splitlines()
        self.assertEqual(code, 2, said)
        self.assertIn("2 of 2 answered", lines[0])
        self.assertEqual(json.loads(lines[1])["count"], 1)
        self.assertEqual([json.loads(line).get("error", {}).get("code") for line in lines[2:]],
                         ["UNKNOWN_KEYSPACE", None, "UNAVAILABLE", None])
        self.assertEqual(script(["inbox ann"], "--consistency", "THREE")[0], 2)

    def test_a_command_does_not_read_the_script(self):
        with tempfile.TemporaryFile() as file:
            file.write(b"send --from ann --to garden -\nping\n")
            file.seek(0)
            done = subprocess.run(["columba", "shell"], stdin=file, capture_output=True, text=True,
                                  timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("cannot read standard input", done.stderr)
        self.assertEqual(done.stdout.count("answered"), 1)

    def test_help_and_misuse(self):
        self.assertIn("usage: columba row put", script(["help row"])[1])
        self.assertIn("Global options", script(["help"])[1])
        self.assertIn("the shell already", script(["shell"])[2])
        self.assertEqual(script(["ping"], "--consistency", "SOME")[:2], (1, ""))


class Terminal(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.history = self.home / "columba/history"
        self.process = None
        self.start()

    def start(self, command=("columba", "shell")):
        environment = {**os.environ, "TERM": "xterm", "XDG_STATE_HOME": str(self.home),
                       "XDG_DATA_HOME": str(self.home / "data")}
        self.process, self.terminal = pty.fork()
        if self.process == 0:
            termios.tcsetwinsize(0, (24, 200))
            os.execvpe(command[0], command, environment)
        self.unread = b""
        return self.expect(PROMPT)

    def tearDown(self):
        if self.process is not None:
            os.kill(self.process, signal.SIGKILL)
            self.wait()

    def wait(self):
        status = os.waitpid(self.process, 0)[1]
        os.close(self.terminal)
        self.process = None
        return os.waitstatus_to_exitcode(status)

    def expect(self, text):
        """Returns what the terminal has shown before the text."""
        deadline = time.monotonic() + PATIENCE_S
        while text.encode() not in self.unread:
            left_s = deadline - time.monotonic()
            self.assertTrue(left_s > 0 and select.select([self.terminal], [], [], left_s)[0],
                            f"no {text!r} in {self.unread[-2000:]!r}")
            self.unread += os.read(self.terminal, 65536)
        before, _, self.unread = self.unread.partition(text.encode())
        return before.decode()

    def press(self, keys):
        os.write(self.terminal, keys.encode())

    def enter(self, keys):
        self.press(keys + "\r")
        self.expect("\n")
        return self.expect(PROMPT)

    def leave(self):
        self.press(CTRL_D)
        self.assertEqual(self.wait(), 0)

    def test_commands_share_a_connection_through_failures_and_a_discarded_line(self):
        self.enter("ping")
        first = connections_of(self.process)
        self.assertEqual(len(first), 1)
        self.assertIn("UNKNOWN_CONVERSATION", self.enter("history nowhere"))
        self.press("members remove garden bob" + CTRL_C)
        self.expect(PROMPT)
        self.assertIn("bob", self.enter("conversation members garden"))
        self.assertEqual(connections_of(self.process), first)
        self.leave()

    def test_ctrl_c_discards_the_line_after_a_suspension(self):
        self.leave()
        self.start(["bash", "-m", "-c", "columba shell; echo suspended; fg"])
        self.press("ab")
        self.expect("ab")
        self.press(CTRL_Z)
        self.expect("suspended")
        self.expect(PROMPT)
        self.press("z")
        self.expect("z")
        self.press(CTRL_C)
        self.expect("^C")
        self.expect(PROMPT)
        self.assertIn("1 of 1", self.enter("ping"))
        self.leave()

    def test_a_tab_in_quotes_is_text_and_ctrl_arrows_move_by_words(self):
        self.enter("row put t tabs r 'a=x\ty'")
        self.assertIn(r'"x\ty"', self.enter("row get t tabs r --format json"))
        self.assertIn("23 of 23", self.enter("ping --count 3\x1b[1;5D2\x1b[1;5C "))

    def test_ctrl_c_ends_a_command_that_has_no_handler(self):
        self.press("send --from ann --to garden -\r")
        self.expect("\n")
        # Until the editor has given the terminal back, Ctrl-D is an ordinary byte.
        deadline = time.monotonic() + PATIENCE_S
        while not termios.tcgetattr(self.terminal)[3] & termios.ICANON:
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.01)
        self.press("typed\r" + CTRL_D)
        self.expect(PROMPT)
        self.press("ping --count 1000000 --contact 127.0.0.2:" + os.environ["COLUMBA_CLUSTER_PORT"]
                   + "\r")
        self.expect("NO_NODE")
        self.press(CTRL_C)
        self.assertIn("interrupted", self.expect(PROMPT))
        self.assertIn("typed", self.enter("history garden"))

    def test_listen_works_again_after_ctrl_c(self):
        self.enter("sync bob")
        for text in ["first", "second"]:
            self.press("listen bob\r")
            subprocess.run(["columba", "send", "--from", "ann", "--to", "garden", text],
                           stdout=subprocess.DEVNULL, check=True)
            self.expect(text)
            self.press(CTRL_C)
            self.expect(PROMPT)
        self.press("ping --count 1000000 --contact 127.0.0.2:" + os.environ["COLUMBA_CLUSTER_PORT"]
                   + "\r")
        self.expect("NO_NODE")
        self.press(CTRL_C)
        self.assertIn("interrupted", self.expect(PROMPT))

    def test_tab_completes_commands_sub_commands_and_options(self):
        self.assertIn('"members"', self.enter("conv\tmem\tgarden --form\tjson"))
        self.assertIn("2 of 2", self.enter("--timeout 60000 pin\x7fng --cou\t2"))
        self.press("inb\t\t")
        self.expect("inbox  inbox-set")

    def test_the_history_is_private_and_keeps_no_secrets(self):
        secrets = ["send --from ann --to garden hush", "--format json secure send hush",
                   "row put t p r password=hush", f"enrol {self.home}/id --token hush", "hush",
                   " history hush"]
        for line in ["ping --count 3", *secrets]:
            self.enter(line)
        self.assertIn("hush", self.enter(UP))
        self.leave()
        self.assertEqual(self.history.read_text(), "ping --count 3\n")
        self.assertEqual(self.history.stat().st_mode & 0o777, 0o600)
        self.history.write_text("".join(f"ping --count {n}\n" for n in range(2500, 2, -1)))
        self.history.chmod(0o644)
        self.start()
        self.assertIn("3 of 3", self.enter(UP))
        self.assertEqual(self.history.stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.history.read_text().splitlines(),
                         [f"ping --count {n}" for n in range(1002, 2, -1)])

    def test_the_history_is_not_written_through_a_link(self):
        self.leave()
        other = self.home / "other"
        other.touch()
        self.history.unlink()
        self.history.symlink_to(other)
        self.assertIn("the history is not saved", self.start())
        self.assertIn("1 of 1", self.enter("ping"))
        self.assertEqual(other.read_text(), "")


unittest.main()
