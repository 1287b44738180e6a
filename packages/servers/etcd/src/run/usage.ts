export const usage = `coterie-etcd [--port 2379] [--address 127.0.0.1] [--data FOLDER] [--console PORT]
             [--id NAME --members NAME=HOST:PORT,NAME=HOST:PORT,... [--secret-file FILE | --insecure]]

Runs a server for etcd's clients. A single server needs only a data folder. In a cluster, start each server with its
own --id and the same --members, the addresses that the servers use among themselves. --secret-file encrypts the links
between servers with a secret that all of them have. --insecure turns off encryption; use it only on a trusted network.

--cert-file and --key-file encrypt client connections; --trusted-ca-file requires client certificates.
--initial-snapshot FILE fills a new cluster from a snapshot of etcd or of this server.
--console PORT serves pages with keys, leases and members on 127.0.0.1. They need no login, and can delete keys.
So a server with logins refuses them, unless you add --insecure-console.

These flags of etcd work too, also as environment variables such as ETCD_NAME, and in a --config-file:
  --name --data-dir --listen-client-urls --listen-client-http-urls --advertise-client-urls --listen-metrics-urls
  --listen-peer-urls --initial-advertise-peer-urls --initial-cluster --initial-cluster-state --initial-cluster-token
  --cert-file --key-file --trusted-ca-file --client-cert-auth --cipher-suites --tls-min-version --tls-max-version
  --quota-backend-bytes --max-request-bytes --max-txn-ops --auto-compaction-mode --auto-compaction-retention
  --heartbeat-interval --election-timeout --watch-progress-notify-interval --enable-grpc-gateway
Flags that tune etcd's internals have no effect. The server refuses to start with a security flag that it does not support.

coterie-etcd copy --from http://127.0.0.1:2379 --to http://127.0.0.1:2479
  copies keys, leases, users and roles of a running etcd; see copy --help.
coterie-etcd recover DIRECTORY [--accept-loss]
  makes a stopped member the only voter, after most members were lost; see recover --help.
coterie-etcd adopt DIRECTORY
  accepts the directory of a stopped member, after most directories were moved or restored; see adopt --help.`;
