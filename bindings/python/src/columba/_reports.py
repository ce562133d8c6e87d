"""Reports of messages and users."""

from collections.abc import AsyncIterator
from dataclasses import dataclass
from datetime import datetime
from uuid import UUID

from ._account import Account
from ._interface import operation, stream
from ._models import Message, items, to_message, to_time
from ._native import (
    CData,
    c_id,
    c_required_id,
    c_string,
    lib,
    struct,
    to_optional_uuid,
    to_str,
    to_uuid,
)


@dataclass(frozen=True)
class ReportVersion:
    """If `verified`, the reported user wrote exactly this. Otherwise it is the reporter's word."""

    message: Message
    verified: bool


@dataclass(frozen=True)
class Report:
    """`versions` has the message as sent and as edited. A report of a user has no `message_id`."""

    id: UUID
    created_at: datetime
    reporter: str
    user: str
    conversation: str
    message_id: UUID | None
    reason: str
    versions: list[ReportVersion]
    verified: bool
    """There are versions, and all are verified."""


def to_report(c: CData) -> Report:
    conversation = to_str(c.conversation)
    return Report(
        id=to_uuid(c.id),
        created_at=to_time(c.created_at_ms),
        reporter=to_str(c.reporter),
        user=to_str(c.user),
        conversation=conversation,
        message_id=to_optional_uuid(c.message),
        reason=to_str(c.reason),
        versions=[ReportVersion(to_message(each.message, conversation), each.is_verified)
                  for each in items(c.versions, c.version_count)],
        verified=c.is_verified,
    )


def copy_page(future: CData) -> tuple[list[Report], UUID | None]:
    page = lib.columba_future_reports(future)
    reports = [to_report(each) for each in items(page.reports, page.count)]
    return reports, to_uuid(page.next) if page.more else None


class Reporting(Account):
    async def _report(self, conversation: str, message_id: UUID, **fields: object) -> None:
        await self._request(lib.columba_report, struct(
            "report_new", from_=self._sender(), conversation=conversation,
            message=c_required_id(message_id)[0], **fields))

    @operation
    async def report_user(self, conversation: str, user: str, reason: str = "") -> None:
        """Reports a user to the backend, as a current or former member of the conversation."""
        await self._report(conversation, UUID(int=0), user=user, reason=reason)


class Reports(Reporting):
    @operation
    async def report(
        self,
        conversation: str,
        message_id: UUID,
        reason: str = "",
        *,
        sender: str | None = None,
        text: str | None = None,
        evidence: str | None = None,
    ) -> None:
        """Reports a message to the backend, as a current or former member.

        `sender` and `text` are what the user saw, in case the message has changed or is gone.
        An end-to-end encrypted message is verified only with Device.evidence().
        """
        await self._report(conversation, message_id, reason=reason, user=sender, text=text,
                           evidence=evidence)

    @stream
    async def reports(self) -> AsyncIterator[Report]:
        """For a service: iterates over the open reports, oldest first, and verifies them."""
        after = None
        while True:
            reports, after = await self._fetch(copy_page, lib.columba_reports,
                                               struct("reports_read", after=c_id(after)))
            for report in reports:
                yield report
            if after is None:
                return

    @operation
    async def get_report(self, report_id: UUID) -> Report | None:
        """For a service: one report, unless it has been resolved."""
        reports, _ = await self._fetch(copy_page, lib.columba_reports,
                                       struct("reports_read", id=c_required_id(report_id)))
        return reports[0] if reports else None

    @operation
    async def resolve_report(self, report_id: UUID) -> None:
        """For a service: deletes a report with its texts."""
        await self._request(lib.columba_report_resolve, c_required_id(report_id))

    @operation
    async def remove_message(self, conversation: str, message_id: UUID) -> None:
        """For a service: deletes any message.

        Devices keep an end-to-end encrypted one unless they were opened with `allow_moderation`.
        """
        await self._request(lib.columba_message_remove, c_string(conversation),
                            c_required_id(message_id))
