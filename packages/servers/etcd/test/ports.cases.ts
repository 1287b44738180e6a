// The ports of a server: TLS, HTTP/1, and what its options turn on.
import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectSecurely } from "node:tls";
import { freePorts } from "@coterie/test-support";
import test from "ava";
import * as wire from "../src/gen/etcd.ts";
import { serveEtcd } from "../src/index.ts";
import { Client } from "../src/run/client.ts";
import { Cluster } from "./support/cluster.ts";
import { calls, changes } from "./support/requests.ts";
import { servers } from "./support/run.ts";
import { fileWith } from "./support/snapshot.ts";

const certificate = (name) => join(import.meta.dirname, "../../zookeeper/test/certificates", name);

/** A server on loopback with a log in memory. */
async function start(options) {
  const cluster = new Cluster();
  cluster.consensus = { status: () => ({ leader: "1" }) };
  const inner = await cluster.server("1");
  const { host, store } = inner.backend;
  const serve = (more) => serveEtcd(host, store, { voters: ["1"], port: 0, ...more });
  const server = await serve(options);
  const post = async (path, body, headers) => {
    const request = { method: "POST", body: JSON.stringify(body), headers };
    const response = await fetch(`http://${server.address}${path}`, request);
    return `${response.status} ${await response.text()}`;
  };
  return { ...inner, cluster, server, serve, post, [Symbol.asyncDispose]: server[Symbol.asyncDispose] };
}

test.serial(
  "each option of a server takes effect, and a closed server has no timer and no connection",
  async (t) => {
    const compaction = { revisions: 1 };
    const advertise = ["http://advertised.invalid:1"];
    await using running = await start({
      txnOpsMax: 1,
      quotaBytes: 9_000,
      compaction,
      advertise,
      name: "one",
    });
    const { cluster, backend, server, post } = running;
    const put = { request_put: { key: "YQ==" } };
    for (const path of ["/v3/kv/txn", "/v3beta/kv/txn"])
      t.regex(await post(path, { success: [put] }), /^200/);
    t.regex(await post("/v3/kv/txn", { success: [put, put] }), /^400.*too many operations/);
    await cluster.run(1, 300_000);
    t.deepEqual([backend.api.compacted, backend.api.bytesMax], [2, 9_000]);
    t.like(backend.shared.members.get("1"), { clientUrls: advertise, name: "one" });
    t.regex(await post("/version"), /^200.*"etcdserver":"3\./);
    t.regex(await post("/v3/maintenance/hashkv", {}), /"compact_revision":"2"/);

    const socket = connect(server.address.split(":")[1], "127.0.0.1").on("error", () => {});
    await once(socket, "connect");
    await server[Symbol.asyncDispose]();
    await new Promise((resolve) => socket.resume().on("close", resolve));
    t.is(cluster.timers.size, 0);

    await using plain = await start({ json: false });
    t.regex(await plain.post("/v3/kv/range", { key: "YQ==" }), /^404/);
    for (const more of [
      { tls: { cert: "c" } },
      { compaction: { retentionMs: 0 } },
      { compaction: { revisions: 0 } },
    ])
      await t.throwsAsync(plain.serve(more), { code: "ETCD_OPTION" });
  },
);

test.serial("a request in JSON carries its token, and its first bytes may arrive one by one", async (t) => {
  await using running = await start();
  const { backend, server, call, post } = running;
  for (const what of ["add", "grant", "enable"])
    await call(...changes[what]({ name: "root", role: "root" }), {});
  await call(...calls.put({ type: "put", key: "a" }), { certificate: "root" });
  const token = backend.tokenFor("root");
  for (const [headers, expected] of [
    [{}, /^400.*user name is empty/],
    [{ authorization: "wrong" }, /^401/],
    [{ authorization: token }, /^200.*"count":"1"/],
    [{ "grpc-metadata-token": token }, /^200.*"count":"1"/],
  ])
    t.regex(await post("/v3/kv/range", { key: "YQ==" }, headers), expected);
  t.regex(await post("/v3/lease/keepalive", { ID: 1 }), /^400 \{"error":\{"code":3,"grpc_code":3/);

  const socket = connect({ port: server.address.split(":")[1], host: "127.0.0.1", noDelay: true });
  for (const piece of ["G", "E", "T /version HTTP/1.1\r\nhost: 127.0.0.1\r\nconnection: close\r\n\r\n"]) {
    await new Promise((resolve) => socket.write(piece, resolve));
    await post("/version");
  }
  t.regex(await text(socket), /^HTTP\/1.1 200/);
});

test.serial("a server that cannot open one of its ports leaves the others closed", async (t) => {
  await using running = await start();
  const [port, forMetrics] = await freePorts(2);
  const { size } = running.cluster.timers;
  const at = (number, isForMetrics) => ({ address: "127.0.0.1", port: Number(number), isForMetrics });
  const listeners = [at(forMetrics, true), at(running.server.address.split(":")[1], false)];
  await t.throwsAsync(running.serve({ port, listeners }), { code: "EADDRINUSE" });
  t.is(running.cluster.timers.size, size);
  await using _ = await running.serve({ port, listeners: listeners.slice(0, 1) });
});

test.serial(
  "with a CA, only its clients connect, and the name in the certificate is their user",
  async (t) => {
    const pem = (name) => readFileSync(certificate(name));
    const key = createPrivateKey({ key: pem("server.pem"), passphrase: "secret" });
    const keyFile = await fileWith(t, key.export({ format: "pem", type: "pkcs8" }));
    const [probes] = await freePorts(1);
    const { address } = await (await servers(t)).start(
      "a",
      `--cert-file=${certificate("server.pem")} --key-file=${keyFile} --trusted-ca-file=${certificate("ca.pem")}
    --tls-min-version=TLS1.3 --root-password=secret --listen-metrics-urls=http://127.0.0.1:${probes}`,
    );
    const own = (name) => name && { cert: pem(name), key: pem(name) };
    const ask = async (name) => {
      using client = new Client(`https://${address}`, pem("server.pem"), own(name));
      return await client.call("Auth/UserGet", wire.NameRequest, wire.Empty, { name: "ada" });
    };
    await t.throwsAsync(ask("ada.pem"), { message: /user name not found/ }, "users may ask for themselves");
    for (const name of ["stranger.pem", undefined])
      await t.throwsAsync(ask(name), { message: /does not respond|^etcdserver: $/ });
    const agreed = async (more) => {
      const at = { host: "127.0.0.1", port: address.split(":")[1], ca: pem("server.pem") };
      const socket = connectSecurely({
        ...at,
        ...own("ada.pem"),
        ALPNProtocols: ["h2", "http/1.1"],
        ...more,
      });
      await once(socket, "secureConnect");
      return socket.destroy().alpnProtocol;
    };
    t.is(await agreed(), "http/1.1");
    await t.throwsAsync(agreed({ maxVersion: "TLSv1.2" }));
    t.is((await fetch(`http://127.0.0.1:${probes}/livez`)).status, 200);
    using plain = new Client(`http://127.0.0.1:${probes}`);
    await t.throwsAsync(plain.call("Auth/AuthStatus", wire.Empty, wire.Empty));
  },
);
