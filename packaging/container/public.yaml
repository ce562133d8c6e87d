# Added to compose.yaml, this serves the messenger to the public: with TLS, and with an identity provider
# instead of the demonstration login. public.env has its settings.
x-provider: &provider
  COLUMBA_OIDC_ISSUER: ${COLUMBA_OIDC_ISSUER:?set it in .env to the URL of your identity provider}
  COLUMBA_OIDC_CLIENT: ${COLUMBA_OIDC_CLIENT:?set it in .env to the client id that your identity provider gave you}
  COLUMBA_OIDC_USER_CLAIM:

services:
  proxy:
    image: caddy:2
    command: [caddy, run, --config, /etc/caddy/Caddyfile]
    # Not on their health: the gateway is not ready while the provider is down.
    depends_on: [gateway, web-chat]
    environment:
      COLUMBA_HOST: ${COLUMBA_HOST:?set it in .env to the host name of your chat}
    # The file's cksum. Compose replaces a container when its labels change, but not when a mounted file does.
    labels: {columba.caddyfile: "3126638341 717"}
    logging: {driver: json-file, options: {max-size: 20m, max-file: "5"}}
    # Without this file, `web-chat` has the demonstration login again and leaves that network. A proxy
    # that still runs then cannot reach it.
    networks: [public]
    ports: ["80:80", "443:443", "443:443/udp"]
    restart: unless-stopped
    volumes: ["./Caddyfile:/etc/caddy/Caddyfile:ro,z", "certificates:/data"]
  chat-keys:
    environment: *provider
  gateway:
    environment: *provider
    networks: [default, public]
  push-relay:
    command: [relay, /relay, --listen, "0.0.0.0:8090", --contact, "https://${COLUMBA_HOST}"]
  web-chat:
    command: [web-chat, /web, --listen, 0.0.0.0, --gateway, /, --relay, "http://push-relay:8090"]
    environment: {<<: *provider, COLUMBA_OIDC_SECRET: , COLUMBA_WEB_CHAT_OPTIONS: }
    networks: [default, public]
    ports: !reset []
    # The demonstration login cannot work without the key in that volume.
    volumes: !reset []

networks: {public: {}}

volumes: {certificates: {}}
