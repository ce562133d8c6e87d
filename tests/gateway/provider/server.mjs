// server.mjs PORT KEYS: an OpenID provider that signs with the first key. It prints its issuer.
import { once } from "node:events";
import { createServer } from "node:http";
import Provider from "oidc-provider";

const keys = JSON.parse(process.argv[3]);
const server = createServer().listen(Number(process.argv[2]), "127.0.0.1");
await once(server, "listening");
const issuer = `http://127.0.0.1:${server.address().port}`;

const provider = new Provider(issuer, {
  jwks: { keys },
  clients: [
    { client_id: "app", token_endpoint_auth_method: "none", redirect_uris: [`${issuer}/back`] },
    {
      client_id: "server", client_secret: "secret", token_endpoint_auth_method: "client_secret_post",
      grant_types: ["client_credentials"], redirect_uris: [], response_types: [],
    },
  ],
  extraTokenClaims: (_, token) => token.accountId && { handle: `@${token.accountId}`, sid: token.sessionUid },
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: () => "urn:chat",
      useGrantedResource: () => true,
      getResourceServerInfo: (_, __, client) => ({
        scope: client.clientId === "server" ? "columba:backend" : "chat",
        accessTokenFormat: "jwt",
        jwt: { sign: { alg: keys[0].alg, kid: keys[0].kid } },
      }),
    },
  },
});
server.on("request", provider.callback());
console.log(issuer);
