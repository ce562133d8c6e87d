// Names and password hashes, one file each. Your application has its own user database instead.

import { createHash, randomBytes, randomUUID, scrypt, timingSafeEqual } from "node:crypto";
import { link, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

const SALT_BYTES = 16;
const HASH_BYTES = 32;
const hash = promisify<string, Buffer, number, Buffer>(scrypt);

function pathOf(folder: string, user: string): string {
  return join(folder, createHash("sha256").update(user).digest("hex"));
}

/** Returns false if the name is taken. */
export async function createAccount(folder: string, user: string, password: string): Promise<boolean> {
  const salt = randomBytes(SALT_BYTES);
  const draft = join(folder, randomUUID());
  try {
    await writeFile(draft, [salt, await hash(password, salt, HASH_BYTES)], { mode: 0o600 });
    await link(draft, pathOf(folder, user)); // unlike rename, it never replaces an account
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  } finally {
    await rm(draft, { force: true });
  }
}

export async function checkPassword(folder: string, user: string, password: string): Promise<boolean> {
  try {
    const stored = await readFile(pathOf(folder, user));
    const actual = await hash(password, stored.subarray(0, SALT_BYTES), HASH_BYTES);
    return timingSafeEqual(actual, stored.subarray(SALT_BYTES));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}
