"""Client for Columba, a distributed message store for chat.

Use Client in a backend, and Device for a bot or an application with end-to-end encryption.
AsyncClient and AsyncDevice have the same methods for asyncio.
"""

from . import _native
from ._account import Conversation, Presence, StoredFile
from ._client import AsyncClient, Client
from ._device import AsyncDevice, Device
from ._events import Event, Membership
from ._files import Bucket
from ._models import (
    File,
    InboxEntry,
    Member,
    Message,
    MessageType,
    Notice,
    Person,
    Status,
    StoredMessage,
    Story,
    View,
    direct,
    user_id,
)
from ._native import Error
from ._profiles import Profile
from ._records import Changes, Field, Record
from ._reports import Report, ReportVersion
from ._rows import Column, Delete, Outcome, Put, Row, StoredColumn, Value
from ._tables import Partition, TableSummary

__version__ = _native.to_str(_native.lib.columba_version())
__all__ = [
    "AsyncClient", "AsyncDevice", "Bucket", "Changes", "Client", "Column", "Conversation", "Device",
    "Error", "Event", "Field", "File", "InboxEntry", "Member", "Membership", "Message",
    "MessageType", "Notice", "Outcome", "Person", "Presence", "Profile", "Record", "Row", "Status",
    "Report", "ReportVersion", "StoredFile", "Delete", "Partition", "Put", "TableSummary",
    "StoredColumn", "StoredMessage", "Story", "Value", "View", "direct", "user_id",
]
