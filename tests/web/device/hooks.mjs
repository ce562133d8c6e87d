// The hooks in React itself, whose strict mode mounts every component twice. It runs in a tab.
import { useConnection, useConversation, useInbox } from "@columba/client/react";
import { StrictMode, createElement } from "react";
import { createRoot } from "react-dom/client";
import { becomes, equal, fails } from "./checks.mjs";

export async function useHooks(world, to) {
  const drawn = [];
  let latest;
  function Chat({ user, conversation, url = world.url }) {
    const { device, status, error } = useConnection({ url, plainFiles: true, ...world.name(user), token: () => world.token(user) });
    const inbox = useInbox(device);
    const messages = useConversation(device, conversation, { limit: 2 });
    latest = { device, messages };
    drawn.push({ user, conversation, device: device?.user, from: messages.items.map((message) => message.conversation) });
    return [error?.code ?? status?.state, inbox.items.length, ...messages.items.map(({ text }) => text)].join(" ");
  }
  const root = createRoot(document.body.appendChild(document.createElement("div")));
  const render = (props) => root.render(createElement(StrictMode, null, createElement(Chat, props)));
  const shows = (text) => becomes(() => document.body.textContent, text);

  render({ user: "ada", conversation: to });
  await shows("live 0");
  const { device } = latest;
  await device.createConversation({ conversation: to, members: [] });
  for (const text of ["one", "two", "three"]) await device.send({ to, text });
  await device.flush();
  await shows("live 1 three two");
  await becomes(() => latest.messages.loading, false);
  latest.messages.older();
  await shows("live 1 three two one");

  render({ user: "ada", conversation: `${to}-other` });
  await becomes(() => latest.messages.items, []);
  equal(latest.device === device, true);
  render({ user: "ben" });
  await shows("live 0");
  await fails(device.status(), "CLOSED");
  render({ user: "ben", url: "no URL" });
  await shows("INVALID 0");
  root.unmount();
  // Not even one drawing had the previous user's device, or the previous conversation's messages.
  equal(drawn.filter(({ user, device, conversation, from }) => (device && !device.startsWith(user)) || from.some((name) => name !== conversation)), []);
}
