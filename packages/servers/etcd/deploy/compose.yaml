# Three members with encrypted links. See docs/containers.md.
#
#   cd packages/servers/etcd/deploy
#   mkdir -m 700 secrets && openssl rand -hex 32 > secrets/members
#   docker compose up --build
name: coterie-etcd

x-member: &member
  image: coterie-etcd
  pull_policy: never
  read_only: true
  tmpfs: ["/tmp:mode=1777"]
  cap_drop: [ALL]
  restart: unless-stopped
  stop_grace_period: 20s
  secrets: [members]
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:2381/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 10s
    start_period: 30s

services:
  etcd1:
    <<: *member
    # Only this service builds the image, because parallel builds of one tag can fail.
    pull_policy: build
    build:
      context: ../../../..
      dockerfile: tools/deploy/Dockerfile
      args: { SERVER: etcd }
    command:
      - --name=etcd1
      - --data-dir=/data/member
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd1:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd1:2380
      - --initial-cluster=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
      - --listen-metrics-urls=http://0.0.0.0:2381
      - --secret-file=/run/secrets/members
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["etcd1:/data"]
  etcd2:
    <<: *member
    command:
      - --name=etcd2
      - --data-dir=/data/member
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd2:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd2:2380
      - --initial-cluster=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
      - --listen-metrics-urls=http://0.0.0.0:2381
      - --secret-file=/run/secrets/members
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["etcd2:/data"]
  etcd3:
    <<: *member
    command:
      - --name=etcd3
      - --data-dir=/data/member
      - --listen-client-urls=http://0.0.0.0:2379
      - --advertise-client-urls=http://etcd3:2379
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd3:2380
      - --initial-cluster=etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
      - --listen-metrics-urls=http://0.0.0.0:2381
      - --secret-file=/run/secrets/members
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["etcd3:/data"]

secrets:
  members: { file: secrets/members }

volumes:
  etcd1:
  etcd2:
  etcd3:
