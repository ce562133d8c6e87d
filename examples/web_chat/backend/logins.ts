/** Its message is for the user. */
export class HttpError extends Error {
  constructor(readonly status: number, message: string) {
    super(message);
  }
}

/** The two ways to sign in: with accounts of this server's own, or at an OpenID provider. */
export interface Logins {
  /** Only for a provider: where to send the user, and what the page must keep until the user returns. */
  authorize?: (origin: string) => Promise<{ url: string; checks: object }>;
  logIn: (form: URLSearchParams, origin: string) => Promise<{ user: string; session: string; signInToken?: string }>;
  /** A short-lived token for the gateway, and possibly a session that replaces the old one. */
  issueToken: (session: string) => Promise<{ token: string; session?: string }>;
}

export const sessionExpired = (): HttpError => new HttpError(401, "Your session has expired. Sign in again.");
