# Three members with encrypted links. See docs/containers.md.
#
#   cd packages/servers/zookeeper/deploy
#   mkdir -m 700 secrets && openssl rand -hex 32 > secrets/members
#   docker compose up --build
name: coterie-zookeeper

x-member: &member
  image: coterie-zookeeper
  pull_policy: never
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 20s
  secrets: [members]
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:7000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    start_period: 30s
  command:
    - --data=/data/member
    - --listen-peers=0.0.0.0:2888
    - --metrics-port=7000
    - --secret-file=/run/secrets/members

x-settings: &settings
  ZOO_SERVERS: server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
  ZOO_TICK_TIME: "2000"
  ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,mntr,conf

services:
  zoo1:
    <<: *member
    # Only this service builds the image, because parallel builds of one tag can fail.
    pull_policy: build
    build:
      context: ../../../..
      dockerfile: tools/deploy/Dockerfile
      args: { SERVER: zookeeper }
    environment: { <<: *settings, ZOO_MY_ID: "1" }
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["zoo1:/data"]
  zoo2:
    <<: *member
    environment: { <<: *settings, ZOO_MY_ID: "2" }
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["zoo2:/data"]
  zoo3:
    <<: *member
    environment: { <<: *settings, ZOO_MY_ID: "3" }
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["zoo3:/data"]

secrets:
  members: { file: secrets/members }

volumes:
  zoo1:
  zoo2:
  zoo3:
