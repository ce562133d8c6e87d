import type { Conversation, Message } from "@columba/client/device";
import { useState } from "preact/hooks";
import { useApp } from "./app.js";

const SAVE_PAUSE_MS = 200;

export interface Draft {
  text: string;
  save(text: string): void;
}

/** The device keeps one draft for a conversation, in its encrypted store. A thread's draft lasts as long as the tab. */
export function useDraft({ name: conversation, draft: stored }: Conversation, parent?: Message): Draft {
  const { device } = useApp();
  return useState<Draft>(() => {
    const key = `draft:${device.user}:${parent?.number}`;
    const write = (text: string) => device.updateInbox({ conversation, draft: text }).catch(console.warn);
    let isSaving = false;
    const draft = {
      text: parent ? sessionStorage.getItem(key) ?? "" : stored,
      save(text: string) {
        draft.text = text;
        if (parent) sessionStorage.setItem(key, text);
        else if (!isSaving) void store();
        else if (!text) void write(text); // at once, or a reload would bring back what has been sent
      },
    };
    // Saving when the page closes would be too late, and for each key too slow.
    async function store(): Promise<void> {
      isSaving = true;
      for (let saved; saved !== draft.text; await new Promise((resolve) => setTimeout(resolve, SAVE_PAUSE_MS))) {
        saved = draft.text;
        await write(saved);
      }
      isSaving = false;
    }
    return draft;
  })[0];
}
