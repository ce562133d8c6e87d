"""columba-relay: reads the command line, and runs until SIGTERM or SIGINT."""

import argparse
import asyncio
import contextlib
import hashlib
import logging
import os
import resource
import signal
import sqlite3
import sys
import time
from pathlib import Path

from aiohttp import web
from yarl import URL

from . import apns, fcm, keys
from .dispatcher import Dispatcher
from .queue import Queue
from .server import Server
from .service import Service
from .webpush import WebPush, origin_of

TTL_DEFAULT_S = 3 * 24 * 3600
TTL_MAX_S = 28 * 24 * 3600  # FCM's limit


def address(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    if not host or not port.isdecimal() or int(port) > 65535:
        raise argparse.ArgumentTypeError(f"expected HOST:PORT, not {text}")
    return host.strip("[]"), int(port)


def origin(text: str) -> str:
    url = URL(text)
    if url.scheme not in ("http", "https") or not url.host or url.path_qs != "/":
        raise argparse.ArgumentTypeError(f"expected https://HOST or https://HOST:PORT, not {text}")
    return origin_of(url)


def arguments_parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="columba-relay",
        description="Deliver the push notifications of Columba nodes. "
        "Give the options of each service that you use.",
        allow_abbrev=False,
    )
    add = parser.add_argument
    add("--state", type=Path, required=True, metavar="DIR",
        help="folder for the queue, the nodes' push_secret and the VAPID key")
    add("--listen", type=address, default="127.0.0.1:8090", metavar="HOST:PORT",
        help="where the nodes reach the relay (default: %(default)s)")
    add("--ttl", type=int, default=TTL_DEFAULT_S, metavar="SECONDS",
        help="how long a notification may wait, here and at its service (default: 3 days)")
    add = parser.add_argument_group("Web Push").add_argument
    add("--contact", metavar="URL",
        help="where push services can reach you: mailto:ADDRESS or https://HOST")
    add("--allow-endpoint", type=origin, action="append", default=[], metavar="ORIGIN",
        help="allow endpoints at this origin although it is internal or uses http; repeatable")
    add = parser.add_argument_group("FCM").add_argument
    add("--fcm-key", type=Path, metavar="FILE", help="a service account's key, in JSON")
    add("--fcm-url", type=origin, default=fcm.URL, metavar="ORIGIN",
        help="default: %(default)s")
    add = parser.add_argument_group("APNs").add_argument
    add("--apns-key", type=Path, metavar="FILE", help="a signing key (.p8)")
    add("--apns-key-id", metavar="ID", help="that key's id")
    add("--apns-team", metavar="ID", help="your team's id")
    add("--apns-topic", metavar="ID", help="the application's bundle id")
    add("--apns-sandbox-key", type=Path, metavar="FILE",
        help="the key for apns-sandbox: tokens, if --apns-key is valid only in production")
    add("--apns-sandbox-key-id", metavar="ID", help="that key's id")

    options = parser.parse_args()
    apple = [options.apns_key, options.apns_key_id, options.apns_team, options.apns_topic]
    sandbox = [options.apns_sandbox_key, options.apns_sandbox_key_id]
    if any(apple + sandbox) and not all(apple):
        parser.error("APNs needs --apns-key, --apns-key-id, --apns-team and --apns-topic")
    if any(sandbox) and not all(sandbox):
        parser.error("give both --apns-sandbox-key and --apns-sandbox-key-id")
    if not (options.contact or options.fcm_key or options.apns_key):
        parser.error("no service is on: give --contact for Web Push, --fcm-key or --apns-key")
    if not 1 <= options.ttl <= TTL_MAX_S:
        parser.error(f"--ttl {options.ttl}: expected 1 to {TTL_MAX_S} seconds")
    return options


def services_open(
    options: argparse.Namespace, cleanup: contextlib.AsyncExitStack
) -> dict[str, Service]:
    services: dict[str, Service] = {}

    def add(name: str, service: Service) -> None:
        services[name] = service
        cleanup.push_async_callback(service.close)

    if options.contact:
        key = keys.vapid_load(options.state / "vapid.pem")
        add("webpush", WebPush(key, options.contact, options.allow_endpoint))
    if options.fcm_key:
        account = keys.service_account_load(options.fcm_key)
        try:
            add("fcm", fcm.Fcm(account, options.fcm_url))
        except ValueError:
            raise ValueError(f"{options.fcm_key}: private_key is not a key in PEM") from None
    if options.apns_key:
        for name, path, key_id in [
            ("apns", options.apns_key, options.apns_key_id),
            ("apns-sandbox", options.apns_sandbox_key or options.apns_key,
             options.apns_sandbox_key_id or options.apns_key_id),
        ]:
            signing = apns.SigningKey(keys.p256_load(path), key_id, options.apns_team)
            add(name, apns.Apns(apns.HOSTS[name], signing, options.apns_topic))
    return services


def options_digest(options: argparse.Namespace) -> bytes:
    """Of all that can change the verdict of FCM or APNs on a token."""
    values = [
        keys.text_read(value) if isinstance(value, Path) else value
        for name, value in sorted(vars(options).items())
        if name.startswith(("apns_", "fcm_")) and value is not None
    ]
    return hashlib.sha256(repr(values).encode()).digest()


def queue_open(path: Path) -> Queue:
    try:
        return Queue(path)
    except sqlite3.Error as error:
        is_locked = getattr(error, "sqlite_errorcode", None) == sqlite3.SQLITE_BUSY
        problem = "another relay uses it; give each its own --state" if is_locked else error
        raise ValueError(f"{path}: {problem}") from None


async def serve(options: argparse.Namespace, cleanup: contextlib.AsyncExitStack) -> None:
    options.state.mkdir(parents=True, exist_ok=True)
    queue = queue_open(options.state / "queue.sqlite")
    cleanup.callback(queue.close)
    secret = keys.secret_load(options.state / "secret")
    services = services_open(options, cleanup)
    queue.options_set(options_digest(options), time.time())
    async with asyncio.TaskGroup() as tasks:
        server = Server(Dispatcher(queue, services, options.ttl, tasks), secret)
        runner = web.AppRunner(server.application, access_log=None, shutdown_timeout=1)
        await runner.setup()
        try:
            await web.TCPSite(runner, *options.listen).start()
            url = URL.build(scheme="http", host=options.listen[0], port=runner.addresses[0][1])
            print(f"listening on {url}", flush=True)
            await asyncio.Future()
        finally:
            await runner.cleanup()


async def run(options: argparse.Namespace) -> int:
    """A notification that is in flight at the end stays queued, and the next start repeats it."""
    task = asyncio.current_task()
    assert task is not None
    for number in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    status = 0
    async with contextlib.AsyncExitStack() as cleanup:
        try:
            await serve(options, cleanup)
        except asyncio.CancelledError:
            pass
        except (ValueError, OSError, ExceptionGroup) as error:
            cause = error.exceptions[0] if isinstance(error, ExceptionGroup) else error
            if not isinstance(cause, ValueError | OSError | sqlite3.Error):
                raise
            print(f"columba-relay: {cause}", file=sys.stderr)
            status = 1
    return status


def main() -> None:
    options = arguments_parse()
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s")
    os.umask(0o077)
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    sys.exit(asyncio.run(run(options)))


if __name__ == "__main__":
    main()
