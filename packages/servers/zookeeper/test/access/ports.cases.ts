import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { connect } from "node:tls";
import { until } from "@coterie/test-support";
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { createZooKeeper } from "../../src/index.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { Client, creating, reading } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";
import { HeldServer } from "../support/held-server.ts";
import { certificate, plan, stores } from "../support/plans.ts";

/** As `whoami` of ZooKeeper 3.8 prints it. */
const ada =
  "1.2.840.113549.1.9.1=#160f616461406578616d706c652e636f6d,CN=ada,OU=a\\=b+UID=7,O=Bücher\\, Inc. \\#1,C=DE";

async function start(...lines) {
  const { options } = await plan(
    ["admin.enableServer=false", "tickTime=200", ...lines],
    ["--address=127.0.0.1"],
  );
  return Ensemble.start(1, options);
}

function secure(ensemble, name) {
  const pem = name && readFileSync(certificate(name));
  const port = Number(ensemble.server(0).secureAddress.split(":")[1]);
  const ca = readFileSync(certificate("server.pem"));
  return Client.connect(connect({ host: "127.0.0.1", port, ca, cert: pem, key: pem }));
}

const withAcl = (path, scheme, id) =>
  new JuteWriter().text(path).text("").int(1).int(31).text(scheme).text(id).int(0);
const errorOf = async (client, type, record) => (await client.call(type, record)).error;

test.serial(
  "the secure port admits only certificates of the trust store's CA, and no plain port is open",
  async (t) => {
    await using ensemble = await start("secureClientPort=0", ...stores());
    t.is(ensemble.server(0).address, ensemble.server(0).secureAddress);
    await using client = await secure(ensemble, "ada.pem");
    const { record } = await client.call(op.whoAmI);
    t.deepEqual(
      record.vector(() => `${record.text()}:${record.text()}`),
      ["ip:127.0.0.1", `x509:${ada}`],
    );
    await t.throwsAsync(secure(ensemble, "stranger.pem"));
    await t.throwsAsync(secure(ensemble));
    await t.throwsAsync(Client.connect(ensemble.addresses[0]));
  },
);

test.serial(
  "an ACL of the scheme x509 hides a node, its existence and its size from other clients",
  async (t) => {
    await using ensemble = await start("secureClientPort=0", "ssl.clientAuth=want", ...stores());
    await using owner = await secure(ensemble, "ada.pem");
    await using other = await secure(ensemble);
    await t.throwsAsync(secure(ensemble, "stranger.pem"));
    t.is(await errorOf(owner, op.create, withAcl("/a", "auth", "")), code.ok);
    t.is(await errorOf(owner, op.create, withAcl("/b", "x509", "CN=other")), code.ok);
    t.is(await errorOf(owner, op.getData, reading("/b")), code.noAuth);
    for (const type of [op.getData, op.exists, op.getAllChildrenNumber]) {
      t.is(await errorOf(owner, type, reading("/a")), code.ok);
      t.is(await errorOf(other, type, reading("/a")), code.noAuth);
    }
  },
);

test.serial(
  "a client without a required scheme is disconnected, and its requests have no effect",
  async (t) => {
    await using ensemble = await start(
      ...[
        "clientPort=0",
        "secureClientPort=0",
        ...stores(),
        `X509AuthenticationProvider.superUser=${ada.replaceAll("\\", "\\\\")}`,
      ],
      ...["enforce.auth.enabled=true", "enforce.auth.schemes=x509,digest"],
    );
    const login = new JuteWriter().int(0).text("digest").text("ann:pw");
    await using anonymous = await Client.connect(ensemble.addresses[0]);
    anonymous.send(op.create, creating("/a"));
    anonymous.send(op.auth, login);
    anonymous.send(op.create, creating("/a"));
    t.like(await anonymous.answer(), { xid: 1, error: code.authRequired });
    t.is(await anonymous.answer(), undefined);
    await using ann = await Client.connect(ensemble.addresses[0]);
    await ann.call(op.auth, login);
    t.is(await errorOf(ann, op.create, withAcl("/a", "auth", "")), code.ok);
    await using root = await secure(ensemble, "ada.pem");
    t.is(await errorOf(root, op.getData, reading("/a")), code.ok);
  },
);

test.serial(
  "the admin server and the port for Prometheus report the state under ZooKeeper's names [slow]",
  async (t) => {
    await using ensemble = await Ensemble.start(2, { admin: { port: 0 }, prometheus: { port: 0 } });
    const { adminAddress, prometheusAddress } = ensemble.server(0);
    const get = (path, at = adminAddress) => fetch(`http://${at}${path}`);
    const fromOtherSite = { headers: { referer: "http://other.example/" } };
    t.is((await fetch(`http://${adminAddress}/commands/srst/`, fromOtherSite)).status, 403);
    t.is((await fetch(`http://${adminAddress}/commands/srvr`, fromOtherSite)).status, 200);
    const text = async (...args) => (await get(...args)).text();
    const run = async (name) => JSON.parse(await text(`/commands/${name}`));
    await using client = await Client.connect(ensemble.addresses[0]);
    await client.create("/e", "", 1);
    await client.call(op.getData, reading("/e", true));
    t.deepEqual(await run("ruok?x=1"), { command: "ruok", error: null });
    t.deepEqual(await run("constructor"), { command: "constructor", error: "Unknown command: constructor" });
    t.like(await run("mntr"), { command: "monitor", ephemerals_count: 1, watch_count: 1 });
    t.deepEqual((await run("dump")).session_id_to_ephemeral_paths, { [client.session]: ["/e"] });
    t.regex(await text("/commands/cons"), new RegExp(`"session_id": ${client.session},`));
    const names = [...(await text("/commands")).matchAll(/>(\w+)</g)].map(([, name]) => name);
    t.true(names.length > 15);
    for (const command of names) t.like(await run(command), { command, error: null });
    t.regex(
      await text("/metrics", prometheusAddress),
      /^# TYPE ephemerals_count gauge\nephemerals_count 1$/m,
    );
    t.is((await get("/commands/dump", prometheusAddress)).status, 404);
    t.is((await get("/readyz")).status, 200);
    await ensemble.stop(1);
    await until(async () => (await get("/readyz")).status !== 200);
    t.is((await get("/livez")).status, 200);
    t.regex((await run("ruok")).error, /not currently serving/);

    const port = Number(adminAddress.split(":")[1]);
    await using second = await Ensemble.start(1, { admin: { port, optional: true } });
    t.is(second.server(0).adminAddress, undefined);
  },
);

test.serial("a server that cannot open a port closes its log and its other ports", async (t) => {
  const [taken, free] = [createServer(), createServer()];
  t.teardown(() => [taken, free].map((one) => one.close()));
  for (const one of [taken, free]) await once(one.listen(0, "127.0.0.1"), "listening");
  const [{ port }, busy] = [free.address(), { port: taken.address().port }];
  for (const [more, message] of [
    [{ admin: busy }, /EADDRINUSE/],
    [{ prometheus: busy }, /EADDRINUSE/],
    [{ tls: { port: 0, cert: "none", key: "none" } }, /tls cannot be used/],
  ]) {
    await new Promise((resolve) => free.close(resolve));
    const held = await HeldServer.start();
    const { log } = held.server.settings;
    const { size } = held.timers;
    await t.throwsAsync(createZooKeeper(held.host, { log, voters: ["1"], port, ...more }), { message });
    t.deepEqual([held.isClosed, held.timers.size], [true, size]);
    await once(free.listen(port, "127.0.0.1"), "listening");
  }
});
