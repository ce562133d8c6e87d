// Constructs the smallest value of each result type that @columba/client 0.5.0 adds, as an application does for an initial
// state or a test. It must keep compiling, so a field that is added to one of these types must be optional.
import type { Story } from "@columba/client/device";

export const story: Story = { kind: "created", users: [], total: 0, title: "" };
