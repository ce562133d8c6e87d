// Signing in at an OpenID provider, by the authorization code flow with PKCE. The session is the
// provider's refresh token, and the gateway gets the provider's ID token. This server stores nothing.

import { type AuthorizationParameters, type Client, Issuer, type IssuerMetadata, custom, errors, generators } from "openid-client";
import { HttpError, type Logins, sessionExpired } from "./logins.js";
import type { Provider } from "./settings.js";

// Nearly as long as the page waits. A provider may use up the refresh token even if its answer comes too late.
custom.setHttpOptionsDefaults({ timeout: 28_000 });

const isRejection = (error: unknown) => error instanceof errors.OPError && ["invalid_grant", "access_denied"].includes(error.error ?? "");

/**
 * Providers differ in how a client asks for a refresh token. Cognito and Google reject the standard scope. Any other
 * gets it even if it does not list it, because OpenID Connect lets a provider leave scopes out of that list.
 */
function refreshParameters(metadata: IssuerMetadata, chosen: Provider): AuthorizationParameters {
  const isCognito = [metadata.scopes_supported].flat().sort().join(" ") === "email openid phone profile";
  const isGoogle = metadata.issuer === "https://accounts.google.com";
  // Cognito's default client may not ask for `profile`. With `openid` alone, its ID token has all that the client may read.
  const usual = isGoogle ? "openid profile" : "openid profile offline_access";
  const scope = chosen.scope ?? (isCognito ? "openid" : usual);
  // OpenID Connect requires the prompt for that scope. Entra does not, and there it stops users who may not consent.
  const isEntra = "cloud_instance_name" in metadata;
  const needsConsent = isGoogle || (scope.split(" ").includes("offline_access") && !isEntra);
  const prompt = chosen.prompt ?? (needsConsent ? "consent" : "");
  return { scope, prompt: prompt || undefined, access_type: isGoogle ? "offline" : undefined };
}

/** openid-client accepts one algorithm. These are the gateway's, and OpenID Connect makes the first the default. */
function signingAlgorithm(metadata: IssuerMetadata): string {
  const offered = [metadata.id_token_signing_alg_values_supported].flat();
  return ["RS256", "ES256", "EdDSA", "ES384"].find((algorithm) => offered.includes(algorithm)) ?? "RS256";
}

async function discoverClient({ issuer, clientId, clientSecret }: Provider): Promise<Client> {
  const discovered = await Issuer.discover(issuer);
  return new discovered.Client({
    client_id: clientId,
    client_secret: clientSecret,
    token_endpoint_auth_method: clientSecret ? "client_secret_basic" : "none",
    id_token_signed_response_alg: signingAlgorithm(discovered.metadata),
  });
}

export function providerLogins(provider: Provider): Logins {
  const { userClaim } = provider;
  // Not at the start, so that the page is served while the provider is down.
  let known: Client | undefined;
  const client = async () => (known ??= await discoverClient(provider));
  return {
    async authorize(origin) {
      const checks = { state: generators.state(), verifier: generators.codeVerifier() };
      const url = (await client()).authorizationUrl({
        redirect_uri: `${origin}/`,
        ...refreshParameters((await client()).issuer.metadata, provider),
        // The gateway admits a new device only on a sign-in that is newer than the user's last removal of a device.
        max_age: 0,
        state: checks.state,
        code_challenge: generators.codeChallenge(checks.verifier),
        code_challenge_method: "S256",
      });
      return { url, checks };
    },

    async logIn(form, origin) {
      const response = Object.fromEntries(new URLSearchParams(form.get("response") ?? ""));
      const checks = { response_type: "code", state: form.get("state") ?? "", code_verifier: form.get("verifier") ?? "" };
      const tokens = await (await client()).callback(`${origin}/`, response, checks).catch((error: unknown) => {
        if (!(error instanceof errors.OPError || error instanceof errors.RPError)) throw error;
        console.error(`a sign-in failed: ${error.message}`);
        throw new HttpError(401, "Signing in did not work. Try again.");
      });
      const user = tokens.claims()[userClaim];
      if (typeof user !== "string") throw new Error(`the provider's ID token has no claim ${userClaim}: check --oidc-user-claim`);
      if (!tokens.refresh_token) throw new Error("the provider gave no refresh token: allow this client refresh tokens, and check --oidc-scope");
      return { user, session: tokens.refresh_token };
    },

    async issueToken(session) {
      if (!session) throw sessionExpired();
      const tokens = await (await client()).refresh(session).catch((error: unknown) => {
        throw isRejection(error) ? sessionExpired() : error;
      });
      if (!tokens.id_token) throw new Error("the provider gave no ID token for a refresh token");
      return { token: tokens.id_token, session: tokens.refresh_token };
    },
  };
}
