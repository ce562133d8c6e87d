# A whole messenger on one machine, at http://127.0.0.1:7490. Only this machine can reach it, because anybody
# may create an account. To serve others, copy public.env to .env: see docs/how-to/go-public.md.
#
# A variable without a value here comes from .env. The nodes' addresses are fixed, so that programs on a Linux host can reach them too.
name: columba

x-image: &image
  # No registry has it, so Compose builds it for the service `keys`.
  image: columba:0.7.0
  # Podman has no driver `local`.
  logging: {driver: json-file, options: {max-size: 20m, max-file: "5"}}

x-server: &server
  <<: *image
  restart: unless-stopped
  # Lets a URL name a backend that runs on the host.
  extra_hosts: ["host.docker.internal:host-gateway"]

x-health: &health
  interval: 5s
  timeout: 5s
  start_period: 2m

x-node: &node
  <<: *server
  command: [node]
  depends_on: {keys: {condition: service_completed_successfully}}
  # Without a limit, each node would plan with half of the machine's memory.
  mem_limit: ${COLUMBA_NODE_MEMORY:-1g}
  stop_grace_period: 2m
  ulimits: {nofile: 65536}
  healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:7410/readyz"]}

x-ring: &ring
  # An empty node founds the cluster, joins it or rebuilds its data, whichever is safe.
  COLUMBA_BOOTSTRAP: auto
  COLUMBA_NODES: node1=172.28.74.11:7411,node2=172.28.74.12:7411,node3=172.28.74.13:7411
  COLUMBA_RELAY: http://push-relay:8090
  COLUMBA_CONFIG:
  COLUMBA_SEND_CHECK_URL:
  COLUMBA_WEBHOOK_URL:

services:
  # The cluster key stays in the volume `keys`, which no node mounts.
  keys:
    <<: *image
    build: {context: ../.., dockerfile: packaging/container/Dockerfile}
    command: [keys, /keys, /nodes/node1, /nodes/node2, /nodes/node3]
    user: root
    volumes: ["keys:/keys", "node1:/nodes/node1", "node2:/nodes/node2", "node3:/nodes/node3"]
  node1:
    <<: *node
    environment: {<<: *ring, COLUMBA_NODE_NAME: node1}
    networks: {default: {ipv4_address: 172.28.74.11}}
    volumes: ["node1:/var/lib/columba"]
  node2:
    <<: *node
    environment: {<<: *ring, COLUMBA_NODE_NAME: node2}
    networks: {default: {ipv4_address: 172.28.74.12}}
    volumes: ["node2:/var/lib/columba"]
  node3:
    <<: *node
    environment: {<<: *ring, COLUMBA_NODE_NAME: node3}
    networks: {default: {ipv4_address: 172.28.74.13}}
    volumes: ["node3:/var/lib/columba"]
  gateway-keys:
    <<: *image
    command: [gateway-keys, /keys, /gateway]
    depends_on: {keys: {condition: service_completed_successfully}}
    user: root
    volumes: ["keys:/keys", "gateway:/gateway"]
  gateway:
    <<: *server
    command: [gateway, /gateway, --listen, "0.0.0.0:7480"]
    depends_on: {gateway-keys: {condition: service_completed_successfully}}
    environment:
      COLUMBA_CONTACT: &contact 172.28.74.11:7411,172.28.74.12:7411,172.28.74.13:7411
      COLUMBA_IDENTITY: /gateway/identity
      COLUMBA_GATEWAY_OPTIONS:
      COLUMBA_WEBHOOK_URL:
    healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:7480/readyz"]}
    # Only on loopback, because it has no TLS and also serves the metrics.
    ports: ["127.0.0.1:7480:7480"]
    stop_grace_period: 45s
    ulimits: {nofile: 65536}
    volumes: ["gateway:/gateway:ro"]
  chat-keys:
    <<: *image
    command: [chat-keys, /keys, /relay, /web]
    depends_on: {gateway-keys: {condition: service_completed_successfully}}
    environment: {COLUMBA_HOST: }
    user: root
    volumes: ["keys:/keys", "push-relay:/relay", "web-chat:/web"]
  push-relay:
    <<: *server
    command: [relay, /relay, --listen, "0.0.0.0:8090", --contact, "mailto:admin@example.com"]
    depends_on: {chat-keys: {condition: service_completed_successfully}}
    environment: {COLUMBA_RELAY_OPTIONS: }
    healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:8090/healthz"]}
    volumes: ["push-relay:/relay"]
  web-chat:
    <<: *server
    command: [web-chat, /web, --listen, 0.0.0.0, --gateway, "http://127.0.0.1:7480", --relay, "http://push-relay:8090"]
    depends_on: {chat-keys: {condition: service_completed_successfully}}
    healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:8080/healthz"]}
    ports: ["127.0.0.1:${COLUMBA_WEB_PORT:-7490}:8080"]
    volumes: ["web-chat:/web"]
  # docker compose run --rm tools columbactl status
  tools:
    <<: *image
    command: [columbactl, status]
    profiles: [tools]
    environment:
      COLUMBA_CONTACT: *contact
      COLUMBA_IDENTITY: /keys/ops.operator
    volumes: ["keys:/keys"]

networks:
  default:
    ipam:
      config: [{subnet: 172.28.74.0/24, ip_range: 172.28.74.128/25}]

volumes: {keys: {}, node1: {}, node2: {}, node3: {}, gateway: {}, push-relay: {}, web-chat: {}}
