# Three members with encrypted links. See docs/containers.md.
#
#   cd packages/servers/broker/deploy
#   mkdir -m 700 secrets && openssl rand -hex 32 > secrets/members
#   echo "app:$(openssl rand -hex 16)" > secrets/users
#   docker compose up --build
name: coterie-broker

x-member: &member
  image: coterie-broker
  pull_policy: never
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 20s
  secrets: [members, users]
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:15672/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    start_period: 30s

services:
  broker1:
    <<: *member
    # Only this service builds the image, because parallel builds of one tag can fail.
    pull_policy: build
    build:
      context: ../../../..
      dockerfile: tools/deploy/Dockerfile
      args: { SERVER: broker }
    command:
      - --id=broker1
      - --data=/data/member
      - --peers=broker1=broker1:7100,broker2=broker2:7100,broker3=broker3:7100
      - --listen-peers=0.0.0.0:7100
      - --address=0.0.0.0
      - --management-address=0.0.0.0
      - --secret-file=/run/secrets/members
      - --user-file=/run/secrets/users
    ports: ["127.0.0.1:5672:5672", "127.0.0.1:15672:15672"]
    volumes: ["broker1:/data"]
  broker2:
    <<: *member
    command:
      - --id=broker2
      - --data=/data/member
      - --peers=broker1=broker1:7100,broker2=broker2:7100,broker3=broker3:7100
      - --listen-peers=0.0.0.0:7100
      - --address=0.0.0.0
      - --management-address=0.0.0.0
      - --secret-file=/run/secrets/members
      - --user-file=/run/secrets/users
    ports: ["127.0.0.1:5673:5672", "127.0.0.1:15673:15672"]
    volumes: ["broker2:/data"]
  broker3:
    <<: *member
    command:
      - --id=broker3
      - --data=/data/member
      - --peers=broker1=broker1:7100,broker2=broker2:7100,broker3=broker3:7100
      - --listen-peers=0.0.0.0:7100
      - --address=0.0.0.0
      - --management-address=0.0.0.0
      - --secret-file=/run/secrets/members
      - --user-file=/run/secrets/users
    ports: ["127.0.0.1:5674:5672", "127.0.0.1:15674:15672"]
    volumes: ["broker3:/data"]

secrets:
  members: { file: secrets/members }
  users: { file: secrets/users }

volumes:
  broker1:
  broker2:
  broker3:
