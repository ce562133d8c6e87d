// Generated device names, each in a file beside the devices' folders.

import { link, mkdir, open, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { storageError } from "../error.js";
import type { Location, NameStore } from "../settings.js";

const pathOf = ({ folder, subfolder }: Location) => join(folder, `${subfolder}.name`);

async function read(where: Location): Promise<string | undefined> {
  try {
    return (await readFile(pathOf(where), "utf8")).trim();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw storageError(error);
  }
}

/** A link appears whole, and fails if another process was first. */
async function publish(where: Location, name: string): Promise<void> {
  const draft = `${pathOf(where)}.${name}`;
  await mkdir(where.folder, { recursive: true, mode: 0o700 });
  const file = await open(draft, "wx", 0o600);
  try {
    await file.writeFile(name);
    await file.sync();
    await link(draft, pathOf(where));
  } finally {
    await file.close();
    await rm(draft);
  }
}

async function create(where: Location, name: string): Promise<string> {
  const stored = await read(where);
  if (stored !== undefined) return stored;
  await publish(where, name).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST" || error.syscall !== "link") throw storageError(error);
  });
  return (await read(where))!;
}

export const names: NameStore = { prefix: "node", read, create, remove: (where) => rm(pathOf(where), { force: true }) };
