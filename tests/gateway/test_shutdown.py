"""The time between SIGTERM and draining, in which load balancers stop sending calls."""

import signal

from support import PATIENCE_S, Case, eventually, fetch, post


class ShutdownDelay(Case):
    def test_calls_are_served_while_readiness_fails(self):
        gateway = self.gateway("--shutdown-delay", "600")
        eventually(lambda: fetch("/readyz", url=gateway.url).status == 200)
        gateway.terminate()
        eventually(lambda: fetch("/readyz", url=gateway.url).body == b"shutting down\n")
        response = post("GetInbox", url=gateway.url)
        self.assertEqual((response.status, response.getheader("Connection")), (200, "close"))
        self.assertEqual(fetch("/livez", url=gateway.url).status, 200)
        gateway.send_signal(signal.SIGTERM)  # a second signal ends the delay
        self.assertEqual(gateway.wait(PATIENCE_S), 0)

    def test_the_gateway_exits_after_the_delay(self):
        self.stop(self.gateway("--shutdown-delay", "1"))
