// What the server does with each flag. Names are those of etcd 3.4 to 3.6, without the prefix `experimental-`.

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Flags that need no value. */
export const switches: ReadonlySet<string> = words(`
  help insecure insecure-console client-cert-auth peer-client-cert-auth auto-tls peer-auto-tls enable-grpc-gateway enable-v2
  force-new-cluster initial-election-tick-advance memory-mlock socket-reuse-port socket-reuse-address pre-vote
  strict-reconfig-check enable-pprof enable-log-rotation enable-distributed-tracing initial-corrupt-check debug
  compact-hash-check-enabled enable-lease-checkpoint enable-lease-checkpoint-persist unsafe-no-fsync
  peer-skip-client-san-verification txn-mode-write-with-shared-buffer stop-grpc-service-on-defrag
  discovery-insecure-transport discovery-insecure-skip-tls-verify`);

/** Flags that etcd does not have. */
export const own: ReadonlySet<string> = words(
  "port address data id members insecure secret-file initial-snapshot bump-revision root-password console insecure-console",
);

export const followed: ReadonlySet<string> = words(`
  ${[...own].join(" ")} help config-file
  name data-dir listen-client-urls listen-client-http-urls advertise-client-urls listen-metrics-urls listen-peer-urls
  initial-advertise-peer-urls initial-cluster initial-cluster-state initial-cluster-token cert-file key-file
  trusted-ca-file client-cert-auth cipher-suites tls-min-version tls-max-version quota-backend-bytes max-request-bytes
  max-txn-ops auto-compaction-mode auto-compaction-retention heartbeat-interval election-timeout
  watch-progress-notify-interval enable-grpc-gateway`);

/** Flags that ask for TLS between members. */
export const peerTls: ReadonlySet<string> = words(`
  peer-cert-file peer-key-file peer-trusted-ca-file peer-client-cert-auth peer-client-cert-file peer-client-key-file
  peer-auto-tls peer-cert-allowed-cn peer-cert-allowed-hostname peer-crl-file`);

/** Flags for parts of etcd that this server does not have, and flags that could only weaken it. */
export const withoutEffect: ReadonlySet<string> = words(`
  wal-dir snapshot-count snapshot-catchup-entries max-snapshots max-wals memory-mlock initial-election-tick-advance
  backend-bbolt-freelist-type backend-batch-interval backend-batch-limit max-concurrent-streams grpc-keepalive-min-time
  grpc-keepalive-interval grpc-keepalive-timeout socket-reuse-port socket-reuse-address raft-read-timeout
  raft-write-timeout feature-gates strict-reconfig-check pre-vote v2-deprecation max-learners cors unsafe-no-fsync
  client-cert-file client-key-file self-signed-cert-validity peer-skip-client-san-verification enable-pprof metrics debug
  logger log-outputs log-output log-level log-format log-package-levels enable-log-rotation log-rotation-config-json
  warning-unary-request-duration warning-apply-duration enable-distributed-tracing distributed-tracing-address
  distributed-tracing-service-name distributed-tracing-instance-id distributed-tracing-sampling-rate
  initial-corrupt-check corrupt-check-time compact-hash-check-enabled compact-hash-check-time enable-lease-checkpoint
  enable-lease-checkpoint-persist compaction-batch-limit compaction-sleep-interval txn-mode-write-with-shared-buffer
  bootstrap-defrag-threshold-megabytes downgrade-check-time stop-grpc-service-on-defrag discovery-fallback
  discovery-proxy discovery-srv-name discovery-dial-timeout discovery-request-timeout discovery-keepalive-time
  discovery-keepalive-timeout discovery-insecure-transport discovery-insecure-skip-tls-verify discovery-cert discovery-key
  discovery-cacert discovery-user discovery-password proxy-failure-wait proxy-refresh-interval proxy-dial-timeout
  proxy-write-timeout proxy-read-timeout`);

interface Refusal {
  /** Values that describe what the server does anyway. */
  readonly except?: RegExp;
  readonly advice: string;
}

const discovery: Refusal = { advice: "List the members in --initial-cluster." };
const ownCa = "Use a --trusted-ca-file whose CA has signed only the certificates that may connect.";

/** Flags that stop the start, because a server that ignored them would be less safe, or would not do what was asked. */
export const refused: ReadonlyMap<string, Refusal> = new Map(
  Object.entries({
    "auto-tls": { advice: "Create a certificate, and set --cert-file and --key-file." },
    "client-crl-file": { advice: ownCa },
    "client-cert-allowed-hostname": { advice: ownCa },
    "client-cert-allowed-cn": { advice: ownCa },
    "host-whitelist": { except: /^\*$/, advice: "Remove it, and require client certificates or a login." },
    "auth-token": { except: /^simple$/, advice: "Remove it: tokens are signed, and valid at every member." },
    "auth-token-ttl": { except: /^300$/, advice: "Remove it: tokens expire after 300 seconds without use." },
    "bcrypt-cost": { except: /^([4-9]|10)$/, advice: "Remove it: passwords are hashed with scrypt." },
    "force-new-cluster": {
      advice:
        'Run "coterie-etcd recover DIRECTORY" on the stopped member, or start a new cluster with --initial-snapshot.',
    },
    "enable-v2": { advice: "Remove it, and use clients of the API v3." },
    proxy: { except: /^off$/, advice: "Connect clients to the members." },
    discovery,
    "discovery-srv": discovery,
    "discovery-token": discovery,
    "discovery-endpoints": discovery,
  }),
);

export function isKnown(name: string): boolean {
  return followed.has(name) || peerTls.has(name) || withoutEffect.has(name) || refused.has(name);
}
