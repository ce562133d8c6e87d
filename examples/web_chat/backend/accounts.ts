// Names and password hashes, one file each. Your application has its own user database instead.

import { createHash, randomBytes, randomUUID, scrypt, timingSafeEqual } from "node:crypto";
import { link, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { type JWTPayload, SignJWT, jwtVerify } from "jose";
import { HttpError, type Logins, sessionExpired } from "./logins.js";
import type { Accounts } from "./settings.js";

const SALT_BYTES = 16;
const HASH_BYTES = 32;
// Release 0.3.0 named its devices in their tokens, and only such a token can give one of them its name back.
const TOKEN_NAMED = /^web-[0-9a-f]{8}$/;
const hash = promisify<string, Buffer, number, Buffer>(scrypt);

function pathOf(folder: string, user: string): string {
  return join(folder, createHash("sha256").update(user).digest("hex"));
}

/** Returns false if the name is taken. */
async function createAccount(folder: string, user: string, password: string): Promise<boolean> {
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

async function checkPassword(folder: string, user: string, password: string): Promise<boolean> {
  try {
    const stored = await readFile(pathOf(folder, user));
    const actual = await hash(password, stored.subarray(0, SALT_BYTES), HASH_BYTES);
    return timingSafeEqual(actual, stored.subarray(SALT_BYTES));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

async function checkForm(folder: string, form: URLSearchParams): Promise<string> {
  const user = (form.get("user") ?? "").trim().normalize("NFC");
  const password = form.get("password") ?? "";
  if (!/^[^\p{C},]{1,40}$/u.test(user)) throw new HttpError(400, "A name has 1 to 40 characters and no comma.");
  if (form.has("create")) {
    // "Ann @ann" would look like the display name and id of another user.
    if (/(^|\s)@/.test(user)) throw new HttpError(400, "No word of a name may start with @.");
    if (password.length < 8) throw new HttpError(400, "A password has at least 8 characters.");
    if (!(await createAccount(folder, user, password))) throw new HttpError(409, "That name is taken.");
  } else if (!(await checkPassword(folder, user, password))) {
    throw new HttpError(401, "Wrong name or password.");
  }
  return user;
}

/** A token names only the user. The device names itself, so signing in again does not change it. */
export function accountLogins({ folder, secret }: Accounts): Logins {
  const sign = (claims: JWTPayload, lifetime: string) =>
    new SignJWT(claims).setProtectedHeader({ alg: "HS256" }).setIssuedAt().setExpirationTime(lifetime).sign(secret);
  return {
    async logIn(form) {
      const user = await checkForm(folder, form);
      const did = form.has("create") ? undefined : TOKEN_NAMED.exec(form.get("device") ?? "")?.[0];
      // The session is for this server only: the gateway rejects the audience.
      return { user, session: await sign({ sub: user, did, auth_time: Date.now() / 1000, aud: "web-chat" }, "30d") };
    },
    async issueToken(session) {
      const { payload } = await jwtVerify(session, secret, { audience: "web-chat", algorithms: ["HS256"] }).catch(() => {
        throw sessionExpired();
      });
      // With the time of the sign-in, the gateway keeps a removed device from returning under a new name.
      return { token: await sign({ sub: payload.sub, did: payload.did, auth_time: payload.auth_time ?? payload.iat, aud: "columba" }, "10m") };
    },
  };
}
