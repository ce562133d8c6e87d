# Three nodes on one machine. Their addresses are fixed, so that programs on the host can reach them too.
name: columba

x-image: &image
  build: {context: ../.., dockerfile: packaging/container/Dockerfile}

x-node: &node
  <<: *image
  command: [node]
  depends_on: {keys: {condition: service_completed_successfully}}
  restart: unless-stopped
  # Without a limit, each node would plan with half of the machine's memory.
  mem_limit: 1g
  stop_grace_period: 2m
  ulimits: {nofile: 65536}

x-ring: &ring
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
  # docker compose run --rm tools columbactl status
  tools:
    <<: *image
    command: [columbactl, status]
    profiles: [tools]
    environment:
      COLUMBA_CONTACT: 172.28.74.11:7411,172.28.74.12:7411,172.28.74.13:7411
      COLUMBA_IDENTITY: /keys/ops.operator
    volumes: ["keys:/keys"]

networks:
  default:
    ipam:
      config: [{subnet: 172.28.74.0/24, ip_range: 172.28.74.128/25}]

volumes: {keys: {}, node1: {}, node2: {}, node3: {}}
