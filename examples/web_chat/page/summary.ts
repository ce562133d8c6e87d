// A message in one line, for the inbox, quotes and notifications.

import type { Message } from "@columba/client/device";

type Content = Pick<Message, "deleted" | "moderated" | "problem" | "text" | "attachment">;

// Not SVG, which can hold scripts.
export const PHOTO_TYPE = /^image\/(png|jpeg|gif|webp|avif)$/;

/** What stands in for a message that has no content to show. */
export function placeholderOf({ deleted, moderated, problem }: Content): string | undefined {
  if (deleted) return moderated ? "Removed by a moderator" : "This message was deleted";
  return problem && (problem.code === "UNDECIDED" ? "Loading…" : "This device cannot read this message");
}

export function summaryOf(message: Content): string {
  const { text, attachment } = message;
  if (!attachment) return placeholderOf(message) ?? text;
  return placeholderOf(message) ?? (PHOTO_TYPE.test(attachment.type) ? `📷 ${text || "Photo"}` : `📎 ${text || attachment.name}`);
}
