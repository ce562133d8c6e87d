// What the tests find in a tab.
import { connect } from "@columba/client";
import { readPush } from "@columba/client/push";
import * as checks from "./checks.mjs";
import { scenarios } from "./scenarios.mjs";
import { World } from "./world.mjs";

Object.assign(globalThis, { connect, readPush, scenarios, World, ...checks });
