import { EventEmitter, once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ListenerCertificates } from "@coterie/service-kit/internal/node";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { settingsOf } from "../../src/options.ts";
import { certificate, plan, stores } from "../support/plans.ts";

const optionsOf = async (...args) => settingsOf({ ...(await plan(...args)).options, log: () => {} });
const jaas = (module) => `Server {\n ${module} required\n user_ann="pw";\n};`;
const digest = jaas("org.apache.zookeeper.server.auth.DigestLoginModule");

test("the ports of a zoo.cfg are on all interfaces unless an address is named, and flags alone stay on loopback", async (t) => {
  const admin = { port: 8_080, address: "127.0.0.1", optional: true };
  t.like(await optionsOf(["clientPort=2182", "admin.enableServer=true"]), { admin: { address: "0.0.0.0" } });
  t.like(await optionsOf(["clientPort=2182"]), { port: 2_182, address: "0.0.0.0", admin, tickMs: 3_000 });
  const local = { address: "127.0.0.1", admin: { address: "127.0.0.1" } };
  t.like(await optionsOf(["clientPort=2182", "clientPortAddress=127.0.0.1"]), local);
  t.like(await optionsOf(["clientPort=2182"], ["--address", "127.0.0.1"]), local);
  t.like(await optionsOf(["tickTime=2000"]), { ...local, port: 2_181 });
  t.like(await optionsOf(null, ["--port", "2182"]), { address: "127.0.0.1", admin: null, prometheus: null });
  t.like(await optionsOf(null, ["--admin-port", "81"]), { admin: { ...local.admin, optional: false } });
  t.like(await optionsOf(["clientPort=1", "admin.enableServer=false"]), { admin: null });
  for (const [end, address] of [
    ["2183", "0.0.0.0"],
    ["10.0.0.1:2183", "10.0.0.1"],
    ["[::1]:2183", "::1"],
  ])
    t.like(await optionsOf([`server.1=a:2888:3888;${end}`], ["--id=1"]), { port: 2_183, address });
  const provider =
    "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
  t.deepEqual((await optionsOf(["clientPort=1", provider])).prometheus, { port: 7_000, address: "0.0.0.0" });
});

test("a server listens on all interfaces for the others, and advertises a name", async (t) => {
  const all = { id: "1", listen: "tcp://0.0.0.0:2888" };
  const variables = {
    ZOO_MY_ID: "1",
    ZOO_SERVERS: "server.1=0.0.0.0:2888:3888;2181 server.2=b:2888:3888;2181",
  };
  t.like(await plan(null, [], variables), {
    ...all,
    advertise: "tcp://zoo1:2888",
    options: { address: "0.0.0.0", voters: ["1", "2"] },
  });
  const named = { ...all, advertise: "tcp://a:2888" };
  t.like(await plan(null, ["--advertise=a:2888"], variables), named);
  t.like(await plan(["server.1=a:2888:3888", "quorumListenOnAllIPs=true"], ["--id=1"]), named);
  t.like(await plan(null, ["--id=1", "--servers=1=a:2888", "--listen-peers=0.0.0.0:2888"]), named);
});

test("a security setting that is not supported stops the start, from any source", async (t) => {
  for (const line of [
    "sslQuorum=true",
    "portUnification=true",
    "quorum.auth.enableSasl=true",
    "quorum.auth.serverRequireSasl=True",
    "authProvider.1=com.example.Provider",
    "kerberos.removeHostFromPrincipal=true",
    "DigestAuthenticationProvider.enabled=false",
    "DigestAuthenticationProvider.digestAlg=SHA3-256",
    "SASLAuthenticationProvider.superPassword=hunter2",
    "client.portUnification=true",
    "admin.forceHttps=true",
    "metricsProvider.ssl.keyStore.location=/a",
    "ssl.crl=true",
    "ssl.clientHostnameVerification=true",
    "skipACL=yes",
    "requireClientAuthScheme=sasl",
    "audit.enable=true",
    "enforce.auth.enabled=yes",
  ]) {
    const base = line.startsWith("ssl.") ? ["secureClientPort=0", ...stores("server.pem", "ca.pem")] : [];
    const flag = `-Dzookeeper.${line}`;
    const script = { "/conf/java.env": `export SERVER_JVMFLAGS="$SERVER_JVMFLAGS ${flag}"` };
    for (const [source, ...args] of [
      ["/conf/zoo.cfg", [...base, line]],
      ["the command line", base, [flag]],
      ["SERVER_JVMFLAGS", base, [], { SERVER_JVMFLAGS: `-Xmx1g ${flag}` }],
      ["ZOO_CFG_EXTRA", base, [], { ZOO_CFG_EXTRA: `initLimit=5 ${line}` }],
      ["/conf/java.env", base, [], {}, script],
    ]) {
      const { message } = await t.throwsAsync(plan(...args), { code: "ZOOKEEPER_OPTION" }, line);
      t.true(
        message.startsWith(`${source}: ${line.split("=")[0]} `) && !message.includes("hunter2"),
        message,
      );
    }
  }
  for (const name of ["ZOO_ENABLE_AUTH", "ZOO_TLS_QUORUM_ENABLE", "ZOOKEEPER_SSL_QUORUM"])
    await t.throwsAsync(plan(null, [], { [name]: "yes" }), { message: new RegExp(name) });
  const kerberos = { "/jaas": jaas("com.sun.security.auth.module.Krb5LoginModule") };
  await t.throwsAsync(plan(null, [], { JVMFLAGS: "-Djava.security.auth.login.config=/jaas" }, kerberos), {
    message: /Krb5LoginModule/,
  });
});

test("security settings that are off, or concern only clients, do not stop the start", async (t) => {
  const lines = [
    "sslQuorum=false",
    "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
  ];
  const script =
    '# JVMFLAGS="-Dzookeeper.skipACL=yes"\nCLIENT_JVMFLAGS="-Dzookeeper.ssl.crl=true -Dzookeeper.skipACL=yes"';
  const variables = {
    ZOO_ENABLE_AUTH: "no",
    ZOO_TLS_PORT_NUMBER: "3181",
    ZOOKEEPER_SERVICE_PORT_SECURE: "2281",
  };
  const { ignored } = await plan([...lines, "forceSync=no", "ssl.crl=true"], [], variables, {
    "/conf/java.env": script,
  });
  t.deepEqual(ignored, ["forceSync", "ssl.crl"]);
});

test("a required scheme must be one that clients can use", async (t) => {
  const sasl = ["sessionRequireClientSASLAuth=true", "superUser=ann"];
  t.like(await optionsOf(sasl, ["-Djava.security.auth.login.config=/jaas"], {}, { "/jaas": digest }), {
    requiredSchemes: ["sasl"],
    superUsers: ["sasl:ann"],
    users: { ann: "pw" },
  });
  await t.throwsAsync(optionsOf(sasl), { message: /no users/ });
  const enforced = (...lines) => optionsOf(["enforce.auth.enabled=true", ...lines]);
  await t.throwsAsync(enforced(), { message: /needs enforce.auth.schemes/ });
  await t.throwsAsync(enforced("enforce.auth.schemes=x509"), { message: /cannot use certificates/ });
  await t.throwsAsync(enforced("enforce.auth.schemes=own"), { message: /requiredSchemes/ });
});

test("a renewed key store reaches the port, which keeps its CA and its lowest version", async (t) => {
  const folder = temporaryFolder(t);
  const file = join(folder, "store");
  copyFileSync(certificate("server.p12"), file);
  const { tls } = await optionsOf([
    "secureClientPort=2281",
    `ssl.keyStore.location=${file}`,
    ...stores().slice(1),
  ]);
  const clock = {
    now: Date.now,
    wall: Date.now,
    wake: (_, act) => clearImmediate.bind(null, setImmediate(act)),
  };
  using certificates = new ListenerCertificates({ clock });
  const port = certificates.secure(tls, { minVersion: "TLSv1.3" }, () => new EventEmitter());
  port.setSecureContext = (options) => port.emit("renewed", options);
  copyFileSync(certificate("ada.pem"), file);
  const [renewed] = await once(port, "renewed");
  t.like(renewed, { ca: tls.clientCa, minVersion: "TLSv1.3" });
  t.true(readFileSync(file, "utf8").includes(renewed.cert));
});

test("stores in PEM and PKCS12 give the same keys, and other stores get advice", async (t) => {
  const secure = (...lines) => optionsOf(["secureClientPort=2281", ...lines]);
  const pem = await secure(...stores("server.pem", "ca.pem"));
  t.like(pem, { plain: false, tls: { port: 2_281, address: "0.0.0.0", clientAuth: "need" } });
  t.deepEqual({ ...(await secure(...stores())).tls, source: pem.tls.source }, pem.tls);
  const suites = "ssl.ciphersuites=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_CBC_SHA";
  t.like((await secure(...stores(), suites)).tls, {
    ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256:AES256-SHA",
    maxVersion: "TLSv1.2",
  });
  for (const [lines, message] of [
    [stores("server.pem", "trust.jks"), /JKS.*keytool -importkeystore/],
    [stores("old.p12"), /old cipher.*keytool/],
    [stores("ca.pem"), /must contain a private key/],
    [[...stores(), "ssl.keyStore.password=wrong"], /Check ssl.keyStore.password/],
    [[...stores(), "ssl.enabledProtocols=TLSv1.1"], /must allow TLSv1.2/],
    [stores().slice(0, 2), /needs ssl.trustStore.location/],
    [[], /needs ssl.keyStore.location/],
  ])
    await t.throwsAsync(secure(...lines), { message });
});

test("variables in quotes mean what they mean in a shell", async (t) => {
  const variables = {
    ZOO_SERVERS: '"server.1=a:2888:3888;2181 server.2=b:2888:3888;2181"',
    ZOO_MY_ID: '"2"\r',
    ZOO_DATA_DIR: '"/no/such/data"',
    ZOO_TICK_TIME: "'500'",
  };
  t.like(await plan(null, [], variables), {
    id: "2",
    data: "/no/such/data",
    options: { voters: ["1", "2"], tickMs: 500 },
  });
});

test("files may be UTF-16, and a JAAS file may have comments after its values", async (t) => {
  const utf16 = (text) => Buffer.from(`\uFEFF${text}\r\n`, "utf16le");
  const files = {
    "/conf/zoo.cfg": utf16("dataDir=/data\r\nserver.1=a:1:2\r\nserver.2=b:1:2"),
    "/data/myid": utf16("2"),
    "/jaas": utf16(`Server {\n user_ann="a//b/*c" // user_old="x"\n user_bob=plain user_cid="*/";\n};`),
  };
  const { id, options } = await plan([], ["--jaas", "/jaas"], {}, files);
  t.deepEqual([id, options.users], ["2", { ann: "a//b/*c", bob: "plain", cid: "*/" }]);
});

test("settings that are ignored, or probably not meant as they are read, cause a warning", async (t) => {
  for (const [pattern, ...given] of [
    [/^$/, ["tickTime=2000", "tickTime=2000"], [], { ZOO_PORT: "tcp://h:1", ZOO_INIT_LIMIT: "5" }],
    [/server.1 is set more than once/, ["server.1=a:1:2", "server.1=b:1:2"], ["--id", "1"]],
    [/reconfigEnabled is neither true nor false/, ["reconfigEnabled=yes"]],
    [/whitelist has quotes/, ["4lw.commands.whitelist=ruok # probes"]],
    [/Did you mean ZOO_SERVERS/, null, [], { ZOO_SERVER: "server.1=a:1:2" }],
    [/ZOO_DATA_DIR is ignored/, null, [], { ZOO_DATA_DIR: "/data" }],
    [/JVMFLAGS is in quotes/, null, [], { JVMFLAGS: '"-Xmx1g -Dzookeeper.enforceQuota=true"' }],
    [/COTERIE_DATA" is ignored/, ["dataDir=/d"], [], { COTERIE_DATA: "/app" }],
  ])
    t.regex((await plan(...given)).notices.join(), pattern);
});

test("mistakes in the server's own flags and variables are refused", async (t) => {
  for (const [message, args, variables] of [
    [/--servers is empty/, ["--servers", ""]],
    [/--data is empty/, ["--data", ""]],
    [/--servers repeats/, ["--id", "1", "--servers", "1=a:1,1=b:1"]],
    [/--port is given more than once/, ["--port=1", "--port=2"]],
    [/Remove 2181/, ["zoo.cfg", "2181"]],
    [/COTERIE_DATA. Use --data/, [], { COTERIE_DATA: "/data" }],
  ])
    await t.throwsAsync(async () => plan(null, args, variables), { message, code: "ZOOKEEPER_OPTION" });
});

test("each flag and key sets its own part of the plan, and the more specific source counts", async (t) => {
  const three = ["server.1=a:1:2", "server.2=b:1:2", "server.3=c:1:2:observer", "group.1=1:2"];
  const secure = ["secureClientPort=1", ...stores("server.pem", "ca.pem")];
  const files = { "/dynamic": three.join("\n"), "/d/myid": "2\n", "/password": "secret\r\n" };
  const tick = (ms) => `-Dzookeeper.tickTime=${ms}`;
  for (const [expected, lines, args, variables] of [
    [{ id: "3", options: { voters: ["1", "2"], weights: [{ 1: 1, 2: 1 }] } }, three, ["--id=3"]],
    [{ options: { voters: { length: 0 }, weights: { length: 0 } } }, three, ["--id=1", "--join"]],
    [{ id: "2", listen: "tcp://b:1" }, ["dataDir=/d", "dynamicConfigFile=/dynamic"], [], { ZOO_MY_ID: "1" }],
    [{ id: "1", data: "/e" }, ["dataDir=/d", ...three], ["--data=/e"], { ZOO_MY_ID: "1" }],
    [{ peers: { 1: "tcp://x:1", 2: undefined } }, three, ["--id=1", "--servers=1=x:1"]],
    [{ options: { port: 3 } }, ["clientPort=1", "server.1=a:1:2;2"], ["--id=1", "--port=3"]],
    [
      { options: { port: 2, address: "h" } },
      ["clientPort=1", "clientPortAddress=h", "server.1=a:1:2;0.0.0.0:2"],
      ["--id=1"],
    ],
    [{ options: { prometheus: { port: 5, address: "127.0.0.1" } } }, null, ["--metrics-port=5"]],
    [{ options: { tickMs: 1 } }, ["tickTime=1"], [tick(2)], { ZOO_CFG_EXTRA: "tickTime=3" }],
    [{ options: { tickMs: 2 } }, [], [tick(2)], { JVMFLAGS: tick(3) }],
    [{ data: "zookeeper-data" }, [], ["-Dzookeeper.dataDir=/d"]],
    [
      { options: { requestBytesMax: 0xfffff, sweepMs: 7 } },
      [],
      ["-Djute.maxbuffer=0xfffff", "-Dznode.container.checkIntervalMs=7"],
    ],
    [
      { options: { ttls: true, quotas: undefined, reconfig: false } },
      ["extendedTypesEnabled=TRUE", "reconfigEnabled=no"],
    ],
    [
      { options: { quotas: true, reconfig: true, sessionMsMin: 5 } },
      ["enforceQuota=true", "reconfigEnabled=true", "minSessionTimeout=5"],
    ],
    [
      { options: { connectionsPerAddressMax: 0, words: ["srvr", "a", "b"] } },
      ["maxClientCnxns=0", "4lw.commands.whitelist=a,\\", "  b"],
    ],
    [{ options: { requiredSchemes: { length: 0 } } }, ["enforce.auth.schemes=sasl"]],
    [
      { options: { tls: { clientCa: undefined, minVersion: "TLSv1.3" } } },
      [...secure, "ssl.clientAuth=NONE", "ssl.protocol=TLSv1.3"],
    ],
    [{ options: { tls: { minVersion: "TLSv1.3" } } }, [...secure, "ssl.ciphersuites=TLS_AES_128_GCM_SHA256"]],
    [
      { options: { address: "h" } },
      [
        ...secure,
        "ssl.keyStore.password=x",
        "ssl.keyStore.passwordPath=/password",
        "secureClientPortAddress=h",
      ],
    ],
  ])
    t.like(await plan(lines, args, variables, files), expected, JSON.stringify(expected));
  for (const [message, lines, args] of [
    [/must include this one, 4/, three, ["--id=4"]],
    [/id of this server is missing/, ["dataDir=/e", ...three]],
    [/need, want or none/, [...secure, "ssl.clientAuth=yes"]],
    [/quorum.auth.enableSasl is a security setting/, [], ["-Dquorum.auth.enableSasl=true"]],
    [/raft or zab/, null, ["--protocol=paxos"]],
    [/must be a port/, null, ["--port=65536"]],
    [/--servers must be like/, null, ["--servers=a=h:1"]],
    [/must be HOST:PORT/, null, ["--advertise=tcp://h:1"]],
  ])
    await t.throwsAsync(async () => plan(lines, args), { message });
});

test("options that would leave a port unprotected, or none open, are refused without showing the key", (t) => {
  const tls = { port: 1, cert: "c", key: "private" };
  for (const more of [
    { plain: false },
    { tls: { ...tls, clientAuth: "need" } },
    { tls: { ...tls, clientCa: "" } },
    { tls: { ...tls, port: undefined } },
  ]) {
    const { message } = t.throws(() => settingsOf({ log() {}, voters: [], ...more }), {
      code: "ZOOKEEPER_OPTION",
    });
    t.false(message.includes("private"));
  }
});
