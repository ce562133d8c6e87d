"""The tokens that a C backend signs with columba_jwt_issue."""

import json
import subprocess
import time
import uuid

import jwt

from support import BACKEND, SECRET, Case, User, eventually, post, unique


def issue(user, *ttl_s, secret=SECRET):
    return subprocess.check_output(["issue-jwt", secret, user, *ttl_s], text=True).strip()


def log_in(bearer):
    """The response to a new device that names itself."""
    device = {"Columba-Device": unique("kitchen"), "Columba-Device-Secret": str(uuid.uuid4())}

    def final_response():
        response = post("GetIdentity", bearer=bearer, headers=device)
        return response.status not in (503, 504) and response

    return eventually(final_response)


class Issued(Case):
    def test_the_gateway_accepts_the_user_whatever_the_name(self):
        for user in "0071", 'zoë","scope":"columba:backend', "back\\slash\\":
            bearer = issue(user)
            self.assertEqual(jwt.decode(bearer, SECRET, ["HS256"], audience="columba")["sub"], user)
            response = log_in(bearer)
            self.assertEqual(response.status, 200, response.body)
            self.assert_has(json.loads(response.body), user=user)
            response = post("ListUsers", bearer=bearer, service=BACKEND)
            self.assert_error(response, 403, "permission_denied", "columba:backend")

    def test_the_gateway_rejects_an_expired_token(self):
        bearer = issue(unique("ann"), "1")
        latest_expiry = time.time() + 1
        eventually(lambda: time.time() > latest_expiry)
        self.assert_error(log_in(bearer), 401, "unauthenticated", "expired")

    def test_the_gateway_rejects_another_secret(self):
        bearer = issue(unique("ann"), secret=SECRET + "x")
        self.assert_error(log_in(bearer), 401, "unauthenticated", "signature")

    def test_a_token_without_a_sign_in_adds_no_device_after_an_unlink(self):
        ann = User(unique("ann"))
        ann.link()
        User(ann.name, did="laptop").call("UnlinkDevice", device="phone")
        self.assert_error(log_in(issue(ann.name)), 401, "unauthenticated", "sign in again")
