# Three nodes and a gateway on one machine. The nodes' addresses are fixed, so that programs on the host can reach them too.
name: columba

x-image: &image
  build: {context: ../.., dockerfile: packaging/container/Dockerfile}

x-health: &health
  interval: 5s
  timeout: 5s
  start_period: 2m

x-node: &node
  <<: *image
  command: [node]
  depends_on: {keys: {condition: service_completed_successfully}}
  restart: unless-stopped
  # Without a limit, each node would plan with half of the machine's memory.
  mem_limit: 1g
  stop_grace_period: 2m
  ulimits: {nofile: 65536}
  healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:7410/readyz"]}

x-ring: &ring
  # An empty node founds the cluster, joins it or rebuilds its data, whichever is safe.
  COLUMBA_BOOTSTRAP: auto
  COLUMBA_NODES: node1=172.28.74.11:7411,node2=172.28.74.12:7411,node3=172.28.74.13:7411

services:
  # The cluster key stays in the volume `keys`, which no node mounts.
  keys:
    <<: *image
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
    <<: *image
    command: [columba-gateway, serve, --listen, "0.0.0.0:7480", --jwt-key, /gateway/jwt.key, --issuer, /gateway/issuer]
    depends_on: {gateway-keys: {condition: service_completed_successfully}}
    environment:
      COLUMBA_CONTACT: &contact 172.28.74.11:7411,172.28.74.12:7411,172.28.74.13:7411
      COLUMBA_IDENTITY: /gateway/identity
    healthcheck: {<<: *health, test: [CMD, curl, -fsS, --noproxy, "*", "http://127.0.0.1:7480/readyz"]}
    # Only on loopback, because it has no TLS and also serves the metrics.
    ports: ["127.0.0.1:7480:7480"]
    restart: unless-stopped
    stop_grace_period: 45s
    ulimits: {nofile: 65536}
    volumes: ["gateway:/gateway:ro"]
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

volumes: {keys: {}, node1: {}, node2: {}, node3: {}, gateway: {}}
