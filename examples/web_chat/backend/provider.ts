// Signing in at an OpenID provider, by the authorization code flow with PKCE. The session is the
// provider's refresh token, and the gateway gets the provider's ID token. This server stores nothing.

import * as oidc from "openid-client";
import { HttpError, type Logins, sessionExpired } from "./logins.js";
import type { Provider } from "./settings.js";

// Nearly as long as the page waits. A provider may use up the refresh token even if its answer comes too late.
const TIMEOUT_S = 28;

const isRejection = (error: unknown) => error instanceof oidc.ResponseBodyError && ["invalid_grant", "access_denied"].includes(error.error);

/** For the log. The library's own messages are general, and a whole error could hold tokens. */
function reasonOf(error: unknown): string {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError) {
    return `${error.error} (${error.error_description ?? "no description"})`;
  }
  if (error instanceof oidc.WWWAuthenticateChallengeError) return "the provider rejected this client: check --oidc-client and --oidc-secret";
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? `${error.message}: ${error.cause.message}` : error.message;
}

/**
 * Providers differ in how a client asks for a refresh token. Cognito and Google reject the standard scope. Any other
 * gets it even if it does not list it, because OpenID Connect lets a provider leave scopes out of that list.
 */
function refreshParameters(metadata: oidc.ServerMetadata, chosen: Provider): Record<string, string> {
  const isCognito = [metadata.scopes_supported].flat().sort().join(" ") === "email openid phone profile";
  const isGoogle = metadata.issuer === "https://accounts.google.com";
  // Cognito's default client may not ask for `profile`. With `openid` alone, its ID token has all that the client may read.
  const usual = isGoogle ? "openid profile" : "openid profile offline_access";
  const scope = chosen.scope ?? (isCognito ? "openid" : usual);
  // OpenID Connect requires the prompt for that scope. Entra does not, and there it stops users who may not consent.
  const isEntra = "cloud_instance_name" in metadata;
  const needsConsent = isGoogle || (scope.split(" ").includes("offline_access") && !isEntra);
  const prompt = chosen.prompt ?? (needsConsent ? "consent" : "");
  return { scope, ...(prompt && { prompt }), ...(isGoogle && { access_type: "offline" }) };
}

/** The library's own Basic method also escapes `-`, `_` and `.`, which not every provider decodes. */
const basicAuthentication = (secret: string): oidc.ClientAuth => (_server, client, _body, headers) => {
  const credentials = [client.client_id, secret].map((text) => encodeURIComponent(text).replaceAll("%20", "+"));
  headers.set("authorization", `Basic ${btoa(credentials.join(":"))}`);
};

function discover({ issuer, clientId, clientSecret }: Provider): Promise<oidc.Configuration> {
  // By the document's own URL, because this server may reach the provider under another name than its issuer.
  const url = new URL(issuer);
  if (!url.pathname.includes("/.well-known/")) url.pathname = url.pathname.replace(/\/?$/, "/.well-known/openid-configuration");
  // Without the first, the library does not check an ID token's signature.
  const execute = [oidc.enableNonRepudiationChecks];
  if (url.protocol === "http:") execute.push(oidc.allowInsecureRequests);
  const authentication = clientSecret ? basicAuthentication(clientSecret) : oidc.None();
  return oidc.discovery(url, clientId, undefined, authentication, { execute, timeout: TIMEOUT_S });
}

export function providerLogins(provider: Provider): Logins {
  const { userClaim } = provider;
  // Not at the start, so that the page is served while the provider is down.
  let known: oidc.Configuration | undefined;
  const configuration = async () => (known ??= await discover(provider).catch((error: unknown) => {
    throw new Error(`cannot read the provider's discovery document: ${reasonOf(error)}`);
  }));
  return {
    async authorize(origin) {
      const client = await configuration();
      const checks = { state: oidc.randomState(), verifier: oidc.randomPKCECodeVerifier() };
      const url = oidc.buildAuthorizationUrl(client, {
        redirect_uri: `${origin}/`,
        ...refreshParameters(client.serverMetadata(), provider),
        // The gateway admits a new device only on a sign-in that is newer than the user's last removal of a device.
        max_age: "0",
        state: checks.state,
        code_challenge: await oidc.calculatePKCECodeChallenge(checks.verifier),
        code_challenge_method: "S256",
      });
      return { url: url.href, checks };
    },

    async logIn(form, origin) {
      const response = new URL(`${origin}/`);
      response.search = form.get("response") ?? "";
      const checks = { expectedState: form.get("state") ?? "", pkceCodeVerifier: form.get("verifier") ?? "", idTokenExpected: true };
      const tokens = await oidc.authorizationCodeGrant(await configuration(), response, checks).catch((error: unknown) => {
        console.error(`a sign-in failed: ${reasonOf(error)}`);
        throw new HttpError(401, "Signing in did not work. Try again.");
      });
      const user = tokens.claims()?.[userClaim];
      if (typeof user !== "string") throw new Error(`the provider's ID token has no claim ${userClaim}: check --oidc-user-claim`);
      if (!tokens.refresh_token) throw new Error("the provider gave no refresh token: allow this client refresh tokens, and check --oidc-scope");
      return { user, session: tokens.refresh_token, signInToken: tokens.id_token };
    },

    async issueToken(session) {
      if (!session) throw sessionExpired();
      const tokens = await oidc.refreshTokenGrant(await configuration(), session).catch((error: unknown) => {
        throw isRejection(error) ? sessionExpired() : new Error(`a refresh failed: ${reasonOf(error)}`);
      });
      if (!tokens.id_token) throw new Error("the provider gave no ID token for a refresh token");
      return { token: tokens.id_token, session: tokens.refresh_token };
    },
  };
}
