"""console.py [faults]: the browser's part of the test console."""
import contextlib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from browser import Window, chromium, cluster, run

FOLDER = Path(os.environ["COLUMBA_CLUSTER_DIR"])
CONVERSATION = "<img src=x onerror=alert(1)>"
USER = "<b>eve</b>&amp;"
BODY = "a private remark"
NAMED_PANELS = ("#conversations tbody", "#users tbody", "#slow tbody")


@contextlib.contextmanager
def running(*command):
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


def cell(page, node, heading):
    column = page.texts("#nodes th").index(heading) + 1
    return f"#nodes tbody tr:nth-child({node}) td:nth-child({column})"


def send_until(page, expected):
    def attempt():
        run("columba", "--timeout", "60000", "send", "--from", USER, "--to", CONVERSATION, BODY)
        return all(text in "".join(page.texts(panel)) for panel, text in expected.items())
    page.until(attempt, expected)


def healthy(page):
    page.shows("#nodes td:nth-child(2) .badge", ["up"] * 3)
    page.shows("#ring path", [f"node{i} is up and owns 100%" for i in (1, 2, 3)])
    page.mentions("#summary .good", "3 of 3")


def names_and_outages(page, link):
    print("- names need the token, and stay text")
    run("columba", "--timeout", "60000", "conversation", "create", CONVERSATION, "--member", USER)
    send_until(page, dict.fromkeys(NAMED_PANELS, "hidden"))
    page.mentions("#locked", "columbactl console")
    assert "onerror" not in page.driver.page_source
    page.driver.get(link)
    page.shows("#locked", [])
    assert "token" not in page.driver.current_url
    page.driver.refresh()
    send_until(page, dict(zip(NAMED_PANELS, (CONVERSATION, USER, CONVERSATION), strict=True)))
    for unwanted in (BODY, "NaN", "undefined"):
        assert unwanted not in page.driver.page_source, unwanted

    print("- tasks and charts")
    run("columbactl", "repair", "--node", "node2", "--detach")
    page.mentions("#tasks tr", "repair", "node2")
    page.mentions("#throughput path[d*=L]")

    print("- a killed node, a lost quorum, and the console's own node")
    cluster("kill", "3")
    page.mentions("#problems .critical", "node3 is down")
    page.shows(cell(page, 3, "State") + " .critical", ["down"])
    page.mentions("#ring path[stroke*=critical]", "node3")
    cluster("kill", "2")
    page.driver.refresh()
    page.mentions("#summary div", "Unavailable ranges")
    page.mentions("#summary .critical", "1 of 3")
    cluster("kill", "1")
    page.mentions("#offline", "No data")
    assert len(page.texts("#nodes tbody tr")) == 3
    cluster("start", "1")
    page.shows("#offline", [])


def faults(page, link):
    """Each has a banner, and a highlighted figure in the right row."""
    page.driver.get(link)
    with running("columba-bench", "send", "--seconds", "200", "--without-cpu", "--rate", "400",
                 "--conversations", "1", "--prefix", "hot"):
        print("- a hot conversation")
        page.mentions("#problems li", "hot conversation")
        page.mentions("#conversations tr:has(.warning)", "hot")
        print("- a slow disk")
        pid = (FOLDER / "node2/pid").read_text().split()[0]
        with running("strace", "-fqq", "-o", os.devnull, "-e", "trace=fdatasync",
                     "-e", "inject=fdatasync:delay_exit=300ms", "-p", pid):
            page.mentions("#problems li", "node2", "slow disk")
            page.mentions(cell(page, 2, "Commit p50") + " .warning")

    print("- a nearly full disk")
    disk = shutil.disk_usage(FOLDER)
    reserve = disk.free - min(disk.total // 20, disk.free // 2)
    with (FOLDER / "node2/columbad.yaml").open("a") as configuration:
        print(f"disk_reserve: {reserve >> 20}MiB", file=configuration)
    cluster("stop", "2")
    cluster("start", "2")
    page.mentions("#problems li", "node2", "nearly full")
    page.mentions(cell(page, 2, "Disk") + " .warning", "free")

    print("- a wrong clock")
    cluster("clock", "3", "+30")
    page.mentions("#problems .critical", "node3", "clock")
    page.mentions(cell(page, 3, "Clock") + " .critical", " s")


def main(scenario):
    link = json.loads(run("columbactl", "--format", "json", "console", "--node", "node1"))["url"]
    with chromium() as driver:
        page = Window(driver, link.partition("#")[0])
        healthy(page)
        scenario(page, link)


if __name__ == "__main__":
    main(faults if sys.argv[1:] == ["faults"] else names_and_outages)
