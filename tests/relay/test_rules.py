"""Pure functions. Nothing here opens a connection."""

import email.utils
import time
import unittest

from columba_relay.addresses import is_public
from columba_relay.service import retry_after_s
from cryptography.hazmat.primitives.asymmetric import ec
from webpush_mock import decode, decrypt


class Rules(unittest.TestCase):
    def test_public_addresses(self):
        internal = """0.0.0.0 10.0.0.1 100.64.0.1 100.100.100.200 127.0.0.1 168.63.129.16
            169.254.169.254 172.16.0.1 192.0.0.192 192.168.0.1 198.18.0.1 224.0.0.1 240.0.0.1
            255.255.255.255 :: ::1 ::127.0.0.1 ::ffff:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::1
            2001::1 2001:db8::1 2002:a00:1::1 fd00:ec2::254 fe80::1%eth0 fec0::1 ff0e::1
            2130706433 0x7f.1 localhost"""
        self.assertEqual([address for address in internal.split() if is_public(address)], [])
        for address in ("17.188.1.1", "172.32.0.1", "2001:4860::1", "64:ff9b::17.188.1.1"):
            self.assertTrue(is_public(address), address)

    def test_retry_after(self):
        self.assertEqual([retry_after_s(h) for h in ("7", None, "", "-1", "nan")], [7, 0, 0, 0, 0])
        date = email.utils.formatdate(time.time() + 1000, usegmt=True)
        self.assertAlmostEqual(retry_after_s(date), 1000, delta=100)

    def test_the_mock_decrypts_the_example_of_rfc_8291(self):
        private = int.from_bytes(decode("q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94"))
        body = decode(
            "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInm"
            "YWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQe"
            "xSgSxsj_Qulcy4a-fN"
        )
        key = ec.derive_private_key(private, ec.SECP256R1())
        self.assertEqual(decrypt(body, key, decode("BTBZMqHH6r4Tts7J_aSIgg")),
                         "When I grow up, I want to be a watermelon")
