import test from "ava";
import { configurationOf } from "../../src/run/flags.ts";
import { checkRootPassword } from "../../src/run/setting-notices.ts";

test("a server is configured by its own flags, etcd's flags, or etcd's environment variables", (t) => {
  const ours = configurationOf(["--port", "1", "--id", "b", "--members", "a=h:1,b=h:2", "--insecure"])!;
  t.like(ours, { ports: [{ port: 1, address: "127.0.0.1" }], id: "b", joins: false });
  t.deepEqual(
    [...ours.members],
    [
      ["a", "h:1"],
      ["b", "h:2"],
    ],
  );
  const theirs = configurationOf(["--listen-client-urls", "http://0.0.0.0:23,http://[::1]:24"], {
    ETCD_NAME: "b",
    ETCD_INSECURE: "true",
    ETCD_INITIAL_CLUSTER: "a=http://h:1,b=http://h:2",
  })!;
  t.like(theirs, { ports: { 0: { port: 23, address: "0.0.0.0" } }, id: "b", data: "b.etcd" });
  t.deepEqual(theirs.members, ours.members);
  // As `etcdctl member add` prints it.
  const joining = configurationOf([], {
    ETCD_NAME: "new",
    ETCD_SECRET_FILE: "secret",
    ETCD_INITIAL_CLUSTER: "new=http://10.0.0.3:9,a=http://h:1",
    ETCD_INITIAL_ADVERTISE_PEER_URLS: "http://10.0.0.3:9",
    ETCD_INITIAL_CLUSTER_STATE: "existing",
  })!;
  t.like(joining, { id: "10.0.0.3-9", joins: true, listen: "10.0.0.3:9" });
  t.deepEqual([...joining.members.keys()], ["a"]);
  t.is(configurationOf(["-h"]), null);
});

test("errors name the invalid flag", (t) => {
  for (const [args, named] of [
    [["--port", "x"], /--port/],
    [["--cert-file", "c"], /--key-file/],
    [["--client-cert-auth"], /--cert-file/],
    [["--members", "a"], /NAME=HOST:PORT/],
    [["--id", "a", "--members", ""], /--members is empty/],
    [["--id", "a", "--members", "a=h:1,b=h:2,b=h:3"], /--members repeats/],
    [["--id", "a", "--members", "a=h:1,b=h:1"], /--members repeats/],
    [["--id", "c", "--members", "a=h:1,b=h:2"], /a, b; this one is c/],
    [["--listen-client-urls", "127.0.0.1:1"], /http:\/\//],
    [["--initial-cluster-state", "existing"], /--initial-advertise-peer-urls/],
    [["--nonsense"], /nonsense/],
  ] as const)
    t.throws(() => configurationOf(args), { message: named });
});

const words = (text: string): string[] => text.trim().split(/\s+/);

/** As kubeadm 1.34 writes them for the first node of a control plane. */
const ofKubeadm = words(`
  --advertise-client-urls=https://192.0.2.10:2379 --cert-file=server.crt --client-cert-auth=true --data-dir=/var/lib/etcd
  --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://192.0.2.10:2380
  --initial-cluster=cp1=https://192.0.2.10:2380 --key-file=server.key
  --listen-client-urls=https://127.0.0.1:2379,https://192.0.2.10:2379 --listen-metrics-urls=http://127.0.0.1:2381
  --listen-peer-urls=https://192.0.2.10:2380 --name=cp1 --peer-cert-file=peer.crt --peer-client-cert-auth=true
  --peer-key-file=peer.key --peer-trusted-ca-file=ca.crt --snapshot-count=10000 --trusted-ca-file=ca.crt
  --watch-progress-notify-interval=5s`);
const two = "--initial-cluster=cp1=https://192.0.2.10:2380,cp2=https://192.0.2.11:2380";

test("kubeadm's flags start a single server that admits no other members", (t) => {
  const { ports, closedAdvice, peerUrls, notices, tls } = configurationOf(ofKubeadm)!;
  t.deepEqual(
    ports.map((one) => Object.values(one).join(" ")),
    ["127.0.0.1 2379 true false", "192.0.2.10 2379 true false", "127.0.0.1 2381 false true"],
  );
  t.deepEqual([peerUrls, tls?.clientCa], [["https://192.0.2.10:2380"], "ca.crt"]);
  t.regex(closedAdvice!, /--secret-file/);
  t.regex(notices[0]!, /no effect.*--feature-gates, --snapshot-count/);
  for (const more of [[two], [two, "--insecure"], [two, "--secret-file=s"], ["--insecure"]])
    t.throws(() => configurationOf([...ofKubeadm, ...more]), {
      message: /Remove --peer-cert-file.*--secret-file/,
    });
  const cleared = words(
    "--peer-cert-file= --peer-key-file= --peer-trusted-ca-file= --peer-client-cert-auth=false",
  );
  t.throws(() => configurationOf([...ofKubeadm, two, ...cleared]), { message: /--secret-file/ });
  t.like(configurationOf([...ofKubeadm, two, ...cleared, "--secret-file=s"]), {
    closedAdvice: undefined,
    secretFile: "s",
  });
});

test("flags may have one dash, and variables may be empty or come from a Service named etcd", (t) => {
  const variables = {
    ETCD_LISTEN_CLIENT_URLS: "http://127.0.0.1:80,http://0.0.0.0:80,http://localhost:80",
    ETCD_AUTO_TLS: "false",
    ETCD_PEER_AUTO_TLS: "false",
    ETCD_CERT_FILE: "",
    ETCD_AUTH_TOKEN: "simple",
    ETCD_PORT: "tcp://10.96.0.7:2379",
    ETCD_ON_K8S: "yes",
    ETCD_NAME: "loses",
    ETCD_AUTO_COMPACTION_RETENTION: "2",
  };
  const given = configurationOf(words("-name x -election-timeout=2500 -insecure=false"), variables)!;
  t.like(given, { id: "x", ports: { length: 1, 0: { address: "0.0.0.0", port: 80 } }, insecure: false });
  t.deepEqual(
    [given.timing, given.server],
    [{ electionTimeoutMs: 2_500 }, { compaction: { retentionMs: 7_200_000 } }],
  );
  const compactionOf = (text: string) => configurationOf(words(text))!.server.compaction;
  t.deepEqual(compactionOf("--auto-compaction-retention 1m30s"), { retentionMs: 90_000 });
  t.deepEqual(compactionOf("--auto-compaction-mode revision --auto-compaction-retention 7"), {
    revisions: 7,
  });
  t.is(compactionOf("--auto-compaction-retention 0"), undefined);
});

test("a configuration file has the same effect as flags", (t) => {
  const read = (text: string, ...args: string[]) =>
    configurationOf(["--config-file=f", ...args], {}, () => text)!;
  const file = `
name: n
wal-dir:
proxy: 'off'
log-outputs: [stderr]
tls-min-version: TLS1.3
cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256]
client-transport-security: { cert-file: c, key-file: k, trusted-ca-file: a, client-cert-auth: true, auto-tls: false }
peer-transport-security:`;
  const ciphers = "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-CHACHA20-POLY1305";
  t.deepEqual(read(file).tls, { cert: "c", key: "k", clientCa: "a", minVersion: "TLSv1.3", ciphers });
  t.deepEqual([read(file).id, read(file, "--name=m").id], ["n", "m"]);
  t.throws(() => read(`${file} { allowed-cn: [x] }`, "--insecure"), { message: /--peer-cert-allowed-cn/ });
  t.throws(() => read("cert-fiel: c"), { message: /cert-fiel in f/ });
  t.throws(() => read("a: ["), { message: /cannot be read/ });
});

test("a flag that would be unsafe to ignore stops the start", (t) => {
  for (const [args, named] of [
    ["--auto-tls", /--cert-file/],
    ["--client-crl-file=x", /--trusted-ca-file/],
    ["--auth-token=jwt,priv-key=k", /Remove it/],
    ["--force-new-cluster", /coterie-etcd recover.*--initial-snapshot/],
    ["--listen-client-urls=https://127.0.0.1:1", /needs --cert-file/],
    ["--listen-metrics-urls=https://127.0.0.1:1", /needs --cert-file/],
    ["--client-cert-auth=yes", /true or false/],
    ["--client-cert-auth true", /not a flag/],
    ["--cert-file --key-file=k", /needs a value/],
    ["--cert-file=c --key-file=k --cipher-suites=TLS_RSA_WITH_RC4_128_SHA", /RC4/],
    ["--id a --members a=10.0.0.1:1,b=10.0.0.2:1", /--secret-file.*--insecure/],
    ["--id a --members a=0.0.0.0:1,b=10.0.0.2:1 --insecure", /--initial-advertise-peer-urls/],
    ["--auto-compaction-retention=1d", /duration/],
  ] as const)
    t.throws(() => configurationOf(words(args)), { message: named }, args);
  t.throws(() => configurationOf([], { ETCD_AUTO_TLS: "true" }), { message: /--auto-tls/ });
});

test("quotes around a value are dropped, unless a running cluster may depend on them", (t) => {
  const variables = {
    ETCD_NAME: '"a"',
    ETCD_ADVERTISE_CLIENT_URLS: '"http://h:1,http://h:2"\r',
    ETCD_ROOT_PASSWORD: "s3cret\n",
    ETCD_INITIAL_CLUSTER_TOKEN: '"one"',
  };
  const given = configurationOf(['--port="23"'], variables)!;
  t.like(given, { id: "a", ports: [{ port: 23 }], advertise: ["http://h:1", "http://h:2"] });
  t.like(given, { rootPassword: "s3cret\n", cluster: '"one"' });
  t.regex(given.notices.join(), /^--initial-cluster-token has/);
  t.is(configurationOf(["--config-file", "f"], {}, () => "root-password: 0123")!.rootPassword, "0123");
});

test("a repeated flag that etcd lacks is refused, and so is a variable of openCluster without its flag", (t) => {
  const name = "EtcdOptionError";
  t.throws(() => configurationOf(words("--port 1 --port 2")), { name, message: /more than once/ });
  t.throws(() => configurationOf([], { COTERIE_SECRET: "s3cret" }), { name, message: /Use --secret-file/ });
});

test("a mistaken root password is refused at the first start, and only causes a warning later", (t) => {
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  for (const password of ["", "s3cret"]) checkRootPassword(password, true, warn);
  for (const password of ["change-me", "s3cret\n"]) {
    t.throws(() => checkRootPassword(password, true, warn), { name: "EtcdOptionError" });
    checkRootPassword(password, false, warn);
  }
  t.is(warnings.length, 2);
});

test("a misspelled variable of etcd causes a warning", (t) => {
  const noticesOf = (variables: Record<string, string>): string =>
    configurationOf([], variables)!.notices.join();
  t.regex(noticesOf({ ETCD_DATADIR: "/data" }), /"ETCD_DATADIR" is ignored. Did you mean ETCD_DATA_DIR\?/);
  t.regex(noticesOf({ "\uFEFFETCD_NAME": "a" }), /Did you mean ETCD_NAME\?/);
  t.regex(noticesOf({ COTERIE_DATA: "/app", ETCD_DATA_DIR: "/data" }), /"COTERIE_DATA" is ignored/);
  t.is(
    noticesOf({ ETCD_SERVICE_HOST: "h", ETCD_PEERS_PORT: "tcp://h:1", ETCDCTL_API: "3", ETCD_NAME: "a" }),
    "",
  );
});

test("each flag sets its own part of the configuration", (t) => {
  const tls = "--cert-file=c --key-file=k";
  const joins = "--insecure --initial-cluster-state=existing --initial-advertise-peer-urls=http://h:9";
  const ports = (line) => configurationOf(words(line)).ports.map((one) => Object.values(one).join(" "));
  for (const [line, expected] of [
    ["--data=a --data-dir=b --name=c", { data: "a" }],
    ["--data-dir=b --name=c --id=d", { data: "b", id: "d" }],
    ["--max-request-bytes=2000 --max-txn-ops=7", { server: { requestBytesMax: 2_000, txnOpsMax: 7 } }],
    ["--quota-backend-bytes=0 --max-txn-ops=0", { server: { quotaBytes: undefined, txnOpsMax: undefined } }],
    ["--experimental-watch-progress-notify-interval=1.5s", { server: { progressMs: 1_500 } }],
    ["--watch-progress-notify-interval=5", { server: { progressMs: 100 } }],
    ["--auto-compaction-retention=500ms", { server: { compaction: { retentionMs: 500 } } }],
    [
      "--enable-grpc-gateway=0 --heartbeat-interval=7",
      { server: { json: false }, timing: { heartbeatIntervalMs: 7 } },
    ],
    ["--initial-snapshot=f", { restore: { file: "f", bump: 1e9 } }],
    ["--initial-snapshot=f --bump-revision=0", { restore: { bump: 0 } }],
    [`${joins} --initial-snapshot=f`, { restore: undefined, id: "h-9", listen: "h:9" }],
    [`${joins} --listen-peer-urls=http://localhost:8`, { listen: "127.0.0.1:8", peerUrls: ["http://h:9"] }],
    [`${joins} --listen-peer-urls=http://127.0.0.1:8,http://10.0.0.1:8`, { listen: "10.0.0.1:8" }],
    [`${joins} --listen-peer-urls=http://10.0.0.2:8,http://10.0.0.1:8`, { listen: "0.0.0.0:8" }],
    [
      "--name=a --insecure --initial-cluster=a=http://h:1,b=http://h:2,b=http://h:3",
      { members: new Map(Object.entries({ a: "h:1", b: "h:2" })), peerUrls: ["http://h:1"] },
    ],
    ["--listen-peer-urls=http://[::1]:8", { closedAdvice: undefined, peerUrls: ["http://[::1]:8"] }],
    ["--listen-peer-urls=http://0.0.0.0:8 --insecure", { closedAdvice: undefined, peerUrls: { length: 0 } }],
    [`${tls} --tls-max-version=TLS1.2`, { tls: { maxVersion: "TLSv1.2", minVersion: undefined } }],
  ])
    t.like(configurationOf(words(line)), expected, line);
  t.deepEqual(ports(tls), ["127.0.0.1 2379 true false"]);
  t.deepEqual(ports(`${tls} --listen-client-urls=http://[::1]:1 --listen-metrics-urls=http://h`), [
    "::1 1 true false",
    "h 2381 false true",
  ]);
  t.deepEqual(
    ports(
      `${tls} --listen-client-urls=https://0.0.0.0:443,http://h:1 --listen-client-http-urls=https://[::1]:443`,
    ),
    ["0.0.0.0 443 true false", "h 1 false false", "::1 443 true false"],
  );
  t.is(ports("--listen-client-urls=http://h:0,http://h:0,http://localhost:1,http://127.0.0.1:1").length, 3);
  t.is(configurationOf([], { ETCD_CONFIG_FILE: "f", ETCD_NAME: "a" }, () => "name: b").id, "b");
  for (const [line, message] of [
    [`${tls} --client-cert-auth`, /needs --trusted-ca-file/],
    ["--trusted-ca-file=a", /need --cert-file/],
    [`${tls} --tls-min-version=TLS1.3 --tls-max-version=TLS1.2`, /not be above/],
    ["--listen-peer-urls=http://a:1,http://b:2", /same port/],
    ["--initial-cluster-state=existing --listen-peer-urls=http://127.0.0.1:1", /To join/],
    [joins.replace("--insecure", ""), /Other machines can reach/],
    ["--id=a --members=a=127.0.0.1:1,b=https://127.0.0.1:2", /To encrypt/],
    ["--id=a --members=a=127.0.0.1:1,b=127.0.0.1:2 --listen-peer-urls=http://0.0.0.0:1", /Other machines/],
    ["--initial-cluster-state=old", /new or existing/],
    ["--port=65536", /from 0 to 65535/],
    ["--host-whitelist=a*", /not supported/],
    ["--auth-token-ttl=3000", /not supported/],
  ])
    t.throws(() => configurationOf(words(line)), { message }, line);
});
