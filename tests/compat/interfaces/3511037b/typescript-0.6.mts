// Uses every handwritten export, option, method and field that @columba/client 0.6.0 adds to 0.5.0, and must keep
// compiling. The generated types follow from the schema in http.binpb.
import type { Chat } from "@columba/client";

declare const chat: Chat;

chat.newIdempotencyKey({ conversation: "a", signal: AbortSignal.abort() }) satisfies Promise<string>;
