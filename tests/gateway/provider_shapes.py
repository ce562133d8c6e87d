"""The tokens that identity providers document, with the examples of docs/how-to/gateway.md."""

import uuid
from typing import NamedTuple


class Shape(NamedTuple):
    user: str
    claims: dict
    rejected: list  # changes that make it a token for another application, or no login
    backend: dict  # how the provider grants a right


SIGNED_IN = 1_700_000_000
TENANT = "11111111-2222-3333-4444-555555555555"
API = "aaaaaaaa-bbbb-cccc-dddd-eeeeeeeeeeee"

SHAPES = {
    # https://auth0.com/docs/secure/tokens/access-tokens/access-token-profiles
    "Auth0": Shape(
        "auth0|6553da60",
        {"iss": "https://example.eu.auth0.com/", "sub": "auth0|6553da60", "azp": "K1AUPhZq",
         "aud": ["https://chat.example.com", "https://example.eu.auth0.com/userinfo"],
         "scope": "openid profile", "permissions": []},
        [{"aud": "K1AUPhZq"}],
        {"permissions": ["columba:backend"]},
    ),
    # "Understanding the access token" in the Amazon Cognito Developer Guide
    "Amazon Cognito": Shape(
        "88c19360-b021",
        {"iss": "https://cognito-idp.eu-west-1.amazonaws.com/eu-west-1_EXAMPLE", "version": 2,
         "sub": "88c19360-b021", "client_id": "1example23456789", "token_use": "access",
         "origin_jti": "b8fe5562", "scope": "aws.cognito.signin.user.admin", "username": "ann",
         "auth_time": SIGNED_IN, "cognito:groups": ["staff"]},
        [{"client_id": "another"}, {"client_id": None, "aud": "1example23456789"}],
        {"cognito:groups": ["staff", "columba:backend"]},
    ),
    # https://firebase.google.com/docs/reference/admin/node/firebase-admin.auth.decodedidtoken
    "Firebase": Shape(
        "Xy7kq0Zt",
        {"iss": "https://securetoken.google.com/my-project", "aud": "my-project",
         "sub": "Xy7kq0Zt", "user_id": "Xy7kq0Zt", "auth_time": SIGNED_IN, "email_verified": False,
         "firebase": {"identities": {}, "sign_in_provider": "password"}},
        [{"aud": "another-project"}],
        {},
    ),
    # The default client scopes of Keycloak 25 and later
    "Keycloak": Shape(
        "36fa0f91-f94d",
        {"iss": "https://id.example.com/realms/example", "aud": "account", "azp": "chat",
         "sub": "36fa0f91-f94d", "typ": "Bearer", "sid": "2a88c258", "auth_time": SIGNED_IN,
         "scope": "openid email profile", "realm_access": {"roles": ["offline_access"]},
         "resource_access": {"account": {"roles": ["view-profile"]}}},
        [{"azp": "another"}],
        {"realm_access": {"roles": ["offline_access", "columba:backend"]}},
    ),
    # https://clerk.com/docs/guides/sessions/session-tokens
    "Clerk": Shape(
        "user_123",
        {"iss": "https://clerk.example.com", "azp": "https://chat.example.com", "sub": "user_123",
         "sid": "sess_123", "fva": [7, -1], "nbf": SIGNED_IN, "v": 2, "sts": "active"},
        [{"azp": "https://other.example.com"}, {"azp": None}, {"sts": "pending"}],
        {},
    ),
    # "Access token claims reference" of the Microsoft identity platform; 200 groups is its limit
    "Microsoft Entra ID": Shape(
        "690222be-ff1a",
        {"iss": f"https://login.microsoftonline.com/{TENANT}/v2.0", "aud": API, "tid": TENANT,
         "sub": "HKZpfaHyWadeOouYlitjrI", "oid": "690222be-ff1a", "azp": API, "azpacr": "0",
         "scp": "chat", "ver": "2.0", "nbf": SIGNED_IN, "aio": "A" * 120, "rh": "0" * 60,
         "groups": [str(uuid.UUID(int=number)) for number in range(200)]},
        [{"iss": f"https://login.microsoftonline.com/{API}/v2.0"}, {"aud": TENANT}],
        {"roles": ["columba:backend"]},
    ),
}
