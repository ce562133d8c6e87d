"""Client for Columba, a distributed message store for chat.

Use Client in a backend, and Device for a bot or an application with end-to-end encryption.
AsyncClient and AsyncDevice have the same methods for asyncio.
"""

from . import _native
from ._client import AsyncClient, Client
from ._device import AsyncDevice, Device
from ._models import (
    InboxEntry,
    Member,
    Message,
    Notice,
    Person,
    Status,
    StoredMessage,
    direct,
    user_id,
)
from ._native import Error

__version__ = _native.to_str(_native.lib.columba_version())
__all__ = [
    "AsyncClient", "AsyncDevice", "Client", "Device", "Error", "InboxEntry", "Member", "Message",
    "Notice", "Person", "Status", "StoredMessage", "direct", "user_id",
]
