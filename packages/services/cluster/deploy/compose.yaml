# Three nodes of `coterie serve`, with a web process and workers that have no disk. See docs/guides/clients.md.
#
#   cd packages/services/cluster/deploy
#   printf 'COTERIE_SECRET=%s\nCOTERIE_TOKEN=%s\n' "$(openssl rand -hex 32)" "$(openssl rand -hex 32)" > .env
#   docker compose up --build --scale worker=5
#   curl -d ada@example.com http://127.0.0.1:8080/
name: coterie

x-image: &image
  image: coterie-server
  pull_policy: never
  read_only: true
  # `coterie verify-backup` restores into /tmp. Mount a volume there if the data does not fit into memory.
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 20s

x-node: &node
  <<: *image
  command: [serve]
  environment:
    COTERIE_DATA: /data/coterie
    COTERIE_HTTP: 0.0.0.0:7200
    COTERIE_SEEDS: dns://node1:7201,dns://node2:7201,dns://node3:7201
    # Remove this once the cluster is running.
    COTERIE_FOUNDERS: node1,node2,node3
    COTERIE_SECRET: ${COTERIE_SECRET:?put it into the file .env}
    COTERIE_TOKENS: ${COTERIE_TOKEN:?put it into the file .env}
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7200/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    start_period: 30s

# Replace the image, the volume and the commands with those of your application.
x-client: &client
  <<: *image
  volumes: ["./app:/coterie/app:ro"]
  entrypoint: [node]
  environment:
    HOST: 0.0.0.0
    COTERIE_URL: http://node1:7200,http://node2:7200,http://node3:7200
    COTERIE_TOKEN: ${COTERIE_TOKEN:?put it into the file .env}

services:
  # The host name is the node's id.
  node1:
    <<: *node
    # Only this service builds the image, because parallel builds of one tag can fail.
    pull_policy: build
    build:
      context: ../../../..
      dockerfile: tools/deploy/Dockerfile
    hostname: node1
    ports: ["127.0.0.1:7200:7200"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    hostname: node2
    volumes: ["node2:/data"]
  node3:
    <<: *node
    hostname: node3
    volumes: ["node3:/data"]
  web:
    <<: *client
    command: [/coterie/app/web.mjs]
    ports: ["127.0.0.1:8080:8080"]
  worker:
    <<: *client
    command: [/coterie/app/worker.mjs]

volumes:
  node1:
  node2:
  node3:
