"""Several threads or tasks on one device's incoming messages."""

import asyncio
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import columba
import pytest
from columba.testing import Cluster


@pytest.mark.parametrize("shares_iterator", [False, True])
def test_threads_divide_the_messages(cluster: Cluster, shares_iterator: bool) -> None:
    bot = cluster.device(f"pool-{shares_iterator}")
    shared = bot.incoming(timeout=60, allow_plain=True)
    both_busy = threading.Barrier(2, timeout=60)

    def work() -> list[str]:
        texts = []
        for message in shared if shares_iterator else bot.incoming(timeout=60, allow_plain=True):
            texts.append(message.text)
            both_busy.wait()
            if len(texts) == 3:
                break
        return texts

    with ThreadPoolExecutor() as pool:
        workers = [pool.submit(work), pool.submit(work)]
        for text in "123456":
            cluster.client("feeder").send(text, to_user=bot.user)
    first, second = (worker.result() for worker in workers)
    assert sorted(first + second) == list("123456")
    shared.close()
    interrupted = {message.text for message in bot.incoming(timeout=0, allow_plain=True)}
    assert interrupted == {first[-1], second[-1]}


def test_a_waiting_thread_takes_over_an_abandoned_message(cluster: Cluster) -> None:
    bot = cluster.device("relief")
    cluster.device("rita").send("job", to_user="relief")
    with ThreadPoolExecutor() as pool:
        for _ in bot.incoming(timeout=60):
            assert pool.submit(bot.receive, 0).exception().code == "TIMEOUT"
            waiting = pool.submit(bot.receive, 60)
            break
    assert waiting.result().text == "job"


def test_tasks_divide_the_messages(cluster: Cluster, tmp_path: Path) -> None:
    async def work(bot: columba.AsyncDevice, both_busy: asyncio.Barrier) -> str:
        messages = bot.incoming(timeout=60)
        message = await anext(messages)
        await both_busy.wait()
        return message.text

    async def main() -> None:
        async with columba.AsyncDevice("tasks", tmp_path, encrypted=False, timeout=60,
                                       plain_files=True) as bot:
            await bot.connect()
            for text in "12":
                cluster.client("feeder").send(text, to_user="tasks")
            barrier = asyncio.Barrier(2)
            assert set(await asyncio.gather(work(bot, barrier), work(bot, barrier))) == {"1", "2"}
            assert {(await bot.receive(60)).text for _ in range(2)} == {"1", "2"}

    asyncio.run(main())
