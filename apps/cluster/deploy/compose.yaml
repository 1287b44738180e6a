# Five nodes with encrypted links, for any machine with Docker:
#
#   docker compose -f apps/cluster/deploy/compose.yaml up --build
#
# They listen at http://127.0.0.1:7101 to 7105, the default addresses of the command line.
name: coterie

x-image: &image
  image: coterie
  pull_policy: never
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]

x-node: &node
  <<: *image
  # HTTP has no login, so the ports below are published only on loopback.
  command: [node, --insecure-http]
  restart: unless-stopped
  # Longer than a node needs to hand over its leadership and to stop.
  stop_grace_period: 20s
  depends_on:
    keys: { condition: service_completed_successfully }
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7101/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 5s
    start_interval: 1s
    start_period: 30s

# The settings that all nodes share. Each node adds its name and its address.
x-settings: &settings
  COTERIE_CLUSTER: demo
  COTERIE_DIRECTORY: /data
  COTERIE_KEYS: /keys
  COTERIE_HTTP: 0.0.0.0:7101
  COTERIE_LISTEN: tcp://0.0.0.0:7201
  COTERIE_PEERS: n1,n2,n3,n4,n5
  COTERIE_SEEDS: tcp://n1:7201,tcp://n2:7201

services:
  # Creates missing keys, and exits.
  keys:
    <<: *image
    # Only this service builds the image, because parallel builds of one tag can fail.
    pull_policy: build
    build:
      context: ../../..
      dockerfile: apps/cluster/deploy/Dockerfile
    command: [keygen, n1, n2, n3, n4, n5, --keys, /keys]
    volumes: ["keys:/keys"]

  n1:
    <<: *node
    environment: { <<: *settings, COTERIE_ID: n1, COTERIE_ADVERTISE: "tcp://n1:7201" }
    ports: ["127.0.0.1:7101:7101"]
    volumes: ["n1:/data", "keys:/keys:ro"]
  n2:
    <<: *node
    environment: { <<: *settings, COTERIE_ID: n2, COTERIE_ADVERTISE: "tcp://n2:7201" }
    ports: ["127.0.0.1:7102:7101"]
    volumes: ["n2:/data", "keys:/keys:ro"]
  n3:
    <<: *node
    environment: { <<: *settings, COTERIE_ID: n3, COTERIE_ADVERTISE: "tcp://n3:7201" }
    ports: ["127.0.0.1:7103:7101"]
    volumes: ["n3:/data", "keys:/keys:ro"]
  n4:
    <<: *node
    environment: { <<: *settings, COTERIE_ID: n4, COTERIE_ADVERTISE: "tcp://n4:7201" }
    ports: ["127.0.0.1:7104:7101"]
    volumes: ["n4:/data", "keys:/keys:ro"]
  n5:
    <<: *node
    environment: { <<: *settings, COTERIE_ID: n5, COTERIE_ADVERTISE: "tcp://n5:7201" }
    ports: ["127.0.0.1:7105:7101"]
    volumes: ["n5:/data", "keys:/keys:ro"]

volumes:
  keys:
  n1:
  n2:
  n3:
  n4:
  n5:
