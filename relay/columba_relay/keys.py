"""Reads the relay's keys from files, and creates the two that are its own."""

import base64
import binascii
import codecs
import json
import os
import secrets
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

# As in the nodes' push_secret.
SECRET_PREFIX = "whsec_"
SECRET_BYTES = range(24, 65)
FILE_MAX_BYTES = 64 << 10


def text_read(path: Path) -> str:
    """Accepts the byte order marks and line ends that editors on Windows add."""
    with path.open("rb") as file:
        data = file.read(FILE_MAX_BYTES + 1)
    if len(data) > FILE_MAX_BYTES:
        raise ValueError(f"{path}: too large for a key file")
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    try:
        return "\n".join(data.decode("utf-16" if is_utf16 else "utf-8-sig").splitlines()).strip()
    except UnicodeDecodeError:
        raise ValueError(f"{path}: expected a text file in UTF-8") from None


def create_if_missing(path: Path, content: bytes) -> None:
    """Durably and whole: every browser's subscription depends on the VAPID key."""
    if os.path.lexists(path):
        return
    temporary = path.with_suffix(".new")
    with temporary.open("wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    temporary.rename(path)
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)


def secret_load(path: Path) -> str:
    fresh = SECRET_PREFIX + base64.b64encode(secrets.token_bytes(32)).decode()
    create_if_missing(path, f"{fresh}\n".encode())
    secret = text_read(path)
    try:
        size = len(base64.b64decode(secret.removeprefix(SECRET_PREFIX).encode(), validate=True))
    except binascii.Error:
        size = 0
    if not secret.startswith(SECRET_PREFIX) or size not in SECRET_BYTES:
        raise ValueError(f"{path}: expected whsec_ and 24 to 64 bytes in base64")
    return secret


def pem_of(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def p256_load(path: Path) -> ec.EllipticCurvePrivateKey:
    pem = text_read(path).encode()
    try:
        key = serialization.load_pem_private_key(pem, None)
    except (ValueError, TypeError, UnsupportedAlgorithm):
        key = None
    if not isinstance(key, ec.EllipticCurvePrivateKey) or key.curve.name != "secp256r1":
        raise ValueError(f"{path}: expected a P-256 private key in PEM, without a password")
    return key


def vapid_load(path: Path) -> ec.EllipticCurvePrivateKey:
    create_if_missing(path, pem_of(ec.generate_private_key(ec.SECP256R1())))
    return p256_load(path)


def service_account_load(path: Path) -> dict[str, str]:
    try:
        account = json.loads(text_read(path))
    except json.JSONDecodeError as error:
        raise ValueError(f"{path}: not JSON: {error}") from None
    for field in ("private_key", "client_email", "project_id", "token_uri"):
        if not isinstance(account, dict) or not isinstance(account.get(field), str):
            raise ValueError(
                f"{path}: {field} is missing. Use the key of a service account, from the Firebase "
                "console's Project settings, not google-services.json"
            )
    return dict(account)
