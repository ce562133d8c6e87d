// Constructs the smallest value of each result type of @columba/client 0.3.0, as an application does for an initial
// state or a test. It must keep compiling, so a field that is added to one of these types must be optional.
import type {
  Attachment, Conversation, Details, MembersChange, Message, Notice, Page, PageOf, Person, Problem, Profile, Status, Watch,
} from "@columba/client/device";

export const problem: Problem = { code: "", message: "", retryable: false };
export const status: Status = { state: "live", queued: 0, failed: 0, archive: { exists: false, loading: false, loaded: 0, unsaved: 0 } };
export const notice: Notice = { user: "", text: "", problem: false };
export const change: MembersChange = { conversation: "", change: "joined", users: [], by: "" };
export const details: Details = { avatar: "", fields: {} };
export const profile: Profile = { avatar: "", fields: {}, user: "", name: "", hidePresence: false };
export const attachment: Attachment = { name: "", type: "", bytes: 0 };
export const person: Person = { user: "", devices: [{ name: "", sinceMs: 0 }], digits: "", verified: false, linked: false };
export const message: Message = {
  number: 1, conversation: "", sender: "", own: false, text: "", createdAtMs: 0, replyCount: 0, state: "received", encrypted: true,
  edited: false, deleted: false, gapBefore: false, mentionsMe: false, reactions: [{ text: "", count: 1, own: false }],
};
export const conversation: Conversation = {
  avatar: "", fields: {}, name: "", title: "", unread: 0, typing: "", draft: "", activeMs: 0, mutedUntilMs: 0, direct: false,
  encrypted: true, archived: false, pinned: false, markedUnread: false, left: false, request: false,
};
export const messages: Page<Message> = { items: [message], hasMore: false };
export const inbox: PageOf<{ kind: "inbox" }> = { items: [conversation], hasMore: false };
export const watch: Watch = { setLimit() {}, close() {} };
