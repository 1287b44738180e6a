import { execFile } from "node:child_process";
import { cp, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "@coterie/test-support";
import * as grpc from "@grpc/grpc-js";
import test from "ava";
import { connect, servers, until } from "../support/run.ts";

const [activate, deactivate] = [1, 2];
const [noSpace, corrupt] = [1, 2];

test.serial(
  "a cluster on all interfaces grows as kubeadm grows it, and its members can move [slow]",
  async (t) => {
    const { folder, start } = await servers(t);
    await writeFile(join(folder, "secret"), "a secret for this test only");
    const [portA, portB, portC, moved] = await freePorts(4);
    const url = (port) => `https://127.0.0.1:${port}`;
    const flags = (
      port,
      more,
    ) => `--secret-file=${join(folder, "secret")} --listen-peer-urls=https://0.0.0.0:${port}
    --initial-advertise-peer-urls=${url(port)} --election-timeout=500 --heartbeat-interval=50 ${more}`;
    const a = await start("a", flags(portA, `--initial-cluster=a=${url(portA)}`));
    const list = async (at) =>
      (await at.call("Cluster/MemberList")).members
        .map((one) => `${one.name} ${one.isLearner} ${one.peerURLs}`)
        .sort();

    // A voter that never starts does not delay other changes.
    const absent = await a.call("Cluster/MemberAdd", { peerURLs: ["https://127.0.0.1:1"] });
    const { member } = await a.call("Cluster/MemberAdd", { peerURLs: [url(portB)], isLearner: true });
    await a.call("Cluster/MemberRemove", absent.member);
    await t.throwsAsync(a.call("Cluster/MemberPromote", member), { message: /in sync with leader/ });
    const joining = `--initial-cluster-state=existing --initial-cluster=a=${url(portA)},b=${url(portB)}`;
    let b = await start("b", flags(portB, joining));
    await until(async () => (await list(a)).includes(`b true ${url(portB)}`));
    t.is((await fetch(`http://${b.address}/readyz`)).status, 503, "the failed promotion is not repeated");
    await until(() => a.call("Cluster/MemberPromote", member));
    t.deepEqual(await list(b), [`a false ${url(portA)}`, `b false ${url(portB)}`]);

    await t.throwsAsync(a.call("Cluster/MemberUpdate", { ID: member.ID, peerURLs: [url(portA)] }), {
      message: /already exists/,
    });
    await a.call("Cluster/MemberUpdate", { ID: member.ID, peerURLs: [url(moved)] });
    await b.stop();
    // The flags of a first member do not change who a member is.
    b = await start("b", flags(moved, `--initial-cluster=a=${url(portA)},b=${url(moved)}`));
    await until(() => b.put("after", "the move"));
    t.deepEqual(await list(b), [`a false ${url(portA)}`, `b false ${url(moved)}`]);

    await a.call("Cluster/MemberAdd", { peerURLs: [url(portC)] });
    const c = await start("c", flags(portC, `${joining},c=${url(portC)}`));
    await until(async () => (await fetch(`http://${c.address}/readyz`)).ok);
    await a.call("Maintenance/Alarm", { action: activate, memberID: "7", alarm: noSpace });
    t.deepEqual((await c.call("Maintenance/Alarm")).alarms, [{ memberID: "7", alarm: noSpace }]);

    const metrics = async () => (await fetch(`http://${a.address}/metrics`)).text();
    await until(async () => (await metrics()).match(/round_trip_time_seconds_count\S+ [1-9]/g)?.length === 2);
    const failures = async () => String((await metrics()).match(/peer_sent_failures_total\S+ \d+/g));
    const before = await failures();
    await c.stop();
    await until(async () => (await failures()) !== before);
    await t.throwsAsync(a.call("Cluster/MemberRemove", member), { message: /unhealthy cluster/ });
    await a.stop();
    // The second attempt shows that the first one has released the folder.
    for (let i = 0; i < 2; i++)
      await t.throwsAsync(start("a", `--listen-peer-urls=http://0.0.0.0:${portA}`), {
        message: /has 3 voters/,
      });
  },
);

test.serial("a follower and a leader confirm their own removal [slow]", async (t) => {
  const { start } = await servers(t);
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const all = await Promise.all(
    urls.map((url, at) =>
      start(
        `m${at}`,
        `--insecure --listen-peer-urls=${url} --initial-advertise-peer-urls=${url} --election-timeout=500
         --heartbeat-interval=50 --initial-cluster=${urls.map((one, n) => `m${n}=${one}`)}`,
      ),
    ),
  );
  for (const leads of [false, true]) {
    for (const one of all) await until(() => one.put("a", "leader"));
    const statuses = await Promise.all(all.map((one) => one.call("Maintenance/Status")));
    const at = statuses.findIndex(({ header, leader }) => (header.memberId === leader) === leads);
    const [leaving] = all.splice(at, 1);
    const { members } = await leaving.call("Cluster/MemberRemove", { ID: statuses[at].header.memberId });
    t.is(members.length, all.length);
    await leaving.stop();
  }
  await until(() => all[0].put("the last", "member"));
});

test.serial(
  "a founder that waits for the others tells /readyz which variable ends the wait [slow]",
  async (t) => {
    const { start } = await servers(t);
    const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
    const cluster = urls.map((url, at) => `m${at}=${url}`);
    const { address } = await start(
      "m0",
      `--initial-advertise-peer-urls=${urls[0]} --initial-cluster=${cluster}`,
    );
    const reason = await (await fetch(`http://${address}/readyz`)).text();
    t.regex(reason, /no answer from .*COTERIE_BEGIN_WITH_MAJORITY=true/);
  },
);

test.serial("copied directories wait for the command adopt, which their warning names [slow]", async (t) => {
  const { folder, start } = await servers(t);
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const startAll = (place) =>
    Promise.all(
      urls.map((url, at) =>
        start(
          `m${at}`,
          `--data-dir=${join(folder, place, `m${at}`)} --initial-advertise-peer-urls=${url} --election-timeout=500
           --heartbeat-interval=50 --initial-cluster=${urls.map((one, n) => `m${n}=${one}`)}`,
        ),
      ),
    );
  const originals = await startAll("original");
  await until(() => originals[0].put("key", "value"));
  for (const one of originals) await one.stop();
  await cp(join(folder, "original"), join(folder, "copy"), { recursive: true });

  const warnings = [];
  const note = ({ message }) => warnings.push(message);
  process.on("warning", note);
  t.teardown(() => process.off("warning", note));
  const copies = await startAll("copy");
  await until(async () => warnings.some((text) => text.includes("coterie-etcd adopt")));
  t.false((await fetch(`http://${copies[0].address}/readyz`)).ok);
  for (const one of copies) await one.stop();
  const command = [
    "--conditions=@coterie/source",
    join(import.meta.dirname, "../../src/run/main.ts"),
    "adopt",
  ];
  for (const at of urls.keys())
    await promisify(execFile)(process.execPath, [...command, join(folder, "copy", `m${at}`)]);
  const adopted = await startAll("copy");
  const { count, header } = await until(() => adopted[2].all());
  t.like({ count, hasSkipped: header.revision > 1e9 }, { count: 1, hasSkipped: true });
});

test.serial(
  "after recover, revisions continue beyond the lost ones, which count as compacted [slow]",
  async (t) => {
    const { folder, start } = await servers(t);
    const first = await start("a");
    const lost = (await first.put("key", "value")).header.revision + 1;
    await first.stop();
    const main = join(import.meta.dirname, "../../src/run/main.ts");
    const args = ["--conditions=@coterie/source", main, "recover", join(folder, "a"), "--accept-loss"];
    await promisify(execFile)(process.execPath, args);
    const recovered = await start("a");
    const { revision } = (await recovered.put("other")).header;
    t.true(revision > 1e9);
    await t.throwsAsync(recovered.call("KV/Range", { key: Buffer.from("key"), revision: lost }), {
      message: /compacted/,
    });
    await recovered.stop();
    t.like(await (await start("a")).all(), { count: 2, header: { revision } });
  },
);

test.serial(
  "a promoted member regains its vote after damage, and a learner stays a learner [slow]",
  async (t) => {
    const { folder, start } = await servers(t);
    const [urlA, urlB, urlC, urlD] = (await freePorts(4)).map((port) => `http://127.0.0.1:${port}`);
    const flags = (url, more) =>
      `--initial-advertise-peer-urls=${url} --election-timeout=500 --heartbeat-interval=50 ${more}`;
    const founders = `--initial-cluster=a=${urlA},b=${urlB}`;
    // As in etcd, only the founders have the token.
    const first = `${founders} --initial-cluster-token=shop`;
    const joining = "--initial-cluster-state=existing";
    const [a, b] = await Promise.all([start("a", flags(urlA, first)), start("b", flags(urlB, first))]);
    await until(() => a.put("first", "write"));
    const add = async (url) =>
      (await a.call("Cluster/MemberAdd", { peerURLs: [url], isLearner: true })).member;
    const [promoted] = [await add(urlC), await add(urlD)];
    const onDisk = `--quota-backend-bytes=${2 ** 31}`;
    let c = await start("c", flags(urlC, `${joining} ${onDisk}`));
    let d = await start("d", flags(urlD, joining));
    await until(() => a.call("Cluster/MemberPromote", promoted));
    for (const value of ["to be damaged", "later", "later", "later"]) await until(() => c.put("key", value));
    await until(() => d.all());
    await Promise.all([c.stop(), d.stop()]);

    await rm(join(folder, "d"), { recursive: true });
    const journal = join(folder, "c/raft/store/journal");
    let isDamaged = false;
    for (const name of await readdir(journal)) {
      const bytes = await readFile(join(journal, name));
      const at = bytes.indexOf("to be damaged");
      if (at >= 0) await writeFile(join(journal, name), bytes.fill("#", at, at + 5));
      isDamaged ||= at >= 0;
    }
    t.true(isDamaged);
    d = await start("d", flags(urlD, joining));
    // With the flags of a first member, only the folder has the id.
    c = await start("c", flags(urlC, `${founders},c=${urlC}`));
    await until(async () => (await fetch(`http://${c.address}/readyz`)).ok);
    t.is((await c.call("Maintenance/Status")).header.memberId, promoted.ID);
    t.true((await readdir(join(folder, "c/state"))).includes("store.sqlite"));
    await b.stop();
    await until(() => c.put("needs", "the vote of c"));
    t.is((await until(() => d.all())).count, 3);
    const { members } = await a.call("Cluster/MemberList");
    t.deepEqual(
      members.filter(({ isLearner }) => isLearner).map(({ name }) => name),
      ["d"],
    );
  },
);

test.serial(
  "a single server in a container announces a usable URL, and admits no members [slow]",
  async (t) => {
    const { folder, start } = await servers(t);
    const server = await start(
      "one",
      `--listen-client-urls=http://0.0.0.0:0 --listen-peer-urls=http://0.0.0.0:2380
     --initial-advertise-peer-urls=http://one.invalid:2380 --initial-cluster=one=http://one.invalid:2380`,
    );
    const [url] = await until(async () => {
      const { clientURLs } = (await server.call("Cluster/MemberList")).members[0];
      return clientURLs.length > 0 && clientURLs;
    });
    t.is(url, `http://${server.address.replace("0.0.0.0", "one.invalid")}`);
    await t.throwsAsync(server.call("Cluster/MemberAdd", { peerURLs: ["http://127.0.0.1:1"] }), {
      message: /--secret-file/,
    });
    await mkdir(join(folder, "old/member/snap"), { recursive: true });
    await writeFile(join(folder, "old/member/snap/db"), "");
    await t.throwsAsync(start("old"), { message: /data of etcd.*--initial-snapshot/ });
  },
);

test.serial(
  "alarms refuse writes and fail health checks until they are cleared, also after a restart",
  async (t) => {
    const { start } = await servers(t);
    const [second, probes] = await freePorts(2);
    const flags = `--listen-client-urls=http://127.0.0.1:0,http://127.0.0.1:${second} --listen-metrics-urls=http://127.0.0.1:${probes}`;
    let server = await start("a", flags);
    const get = async (path) => {
      const response = await fetch(`http://127.0.0.1:${probes}${path}`, { headers: { connection: "close" } });
      return `${response.status} ${await response.text()}`;
    };
    const alarm = (action, type) => server.call("Maintenance/Alarm", { action, memberID: "7", alarm: type });
    await server.put("a");
    await alarm(activate, noSpace);
    await server.stop();
    server = await start("a", flags);
    await t.throwsAsync(server.put("b"), { message: /database space exceeded/ });
    t.is((await server.call("KV/DeleteRange", { key: Buffer.from("a") })).deleted, 1);
    t.deepEqual((await server.call("Maintenance/Status")).errors, ["memberID:7 alarm:NOSPACE "]);
    t.is(await get("/health"), '503 {"health":"false","reason":"ALARM NOSPACE"}');
    t.is(await get("/health?exclude=NOSPACE&serializable=true"), '200 {"health":"true","reason":""}');
    t.is(await get("/readyz"), "200 ok\n");
    await alarm(activate, corrupt);
    await t.throwsAsync(server.call("KV/DeleteRange", { key: Buffer.from("a") }), {
      message: /corrupt cluster/,
    });
    t.regex(await get("/readyz"), /^503 \[-\]data_corruption failed/);
    t.is(await get("/readyz?exclude=data_corruption"), "200 ok\n");
    t.is(await get("/livez/serializable_read?verbose"), "200 [+]serializable_read ok\nok\n");
    for (const path of ["/livez/constructor", "/v3/kv/range"]) t.regex(await get(path), /^404/);
    for (const type of [noSpace, corrupt]) t.is((await alarm(deactivate, type)).alarms.length, 1);
    using other = connect(`127.0.0.1:${second}`);
    await other.put("b");

    const health = new grpc.Client(server.address, grpc.credentials.createInsecure());
    t.teardown(() => health.close());
    const same = (bytes) => bytes;
    const status = await new Promise((resolve) =>
      health.makeUnaryRequest("/grpc.health.v1.Health/Check", same, same, Buffer.alloc(0), (error, bytes) =>
        resolve(error ?? [...bytes]),
      ),
    );
    t.deepEqual(status, [8, 1]);

    const metrics = await get("/metrics");
    const types = new Set(metrics.match(/(?<=# TYPE )\w+/g));
    for (const [name] of metrics.matchAll(/^[a-z]\w+/gm))
      t.true(types.has(name.replace(/_(bucket|sum|count)$/, "")), name);
    t.regex(metrics, /^etcd_disk_wal_fsync_duration_seconds_bucket\{le="8.192"\} [1-9]/m);
    t.regex(metrics, /^grpc_server_handling_seconds_bucket\{grpc_method="Put",.*le="\+Inf"\} 2$/m);
    t.regex(metrics, /^etcd_network_client_grpc_received_bytes_total [1-9]/m);
    t.regex(metrics, /^etcd_server_leader_changes_seen_total 1$/m);
  },
);

test.serial("a member takes calls only once it has caught up, but always answers probes", async (t) => {
  const { start } = await servers(t);
  const [urlA, urlB] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = `--initial-cluster=a=${urlA},b=${urlB} --election-timeout=500 --heartbeat-interval=50`;
  const a = await start("a", `${flags} --listen-peer-urls=${urlA}`);
  const post = (path, body = {}) =>
    fetch(`http://${a.address}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  const read = () => a.call("KV/Range", { key: Buffer.from("k"), serializable: true });
  let answers = 0;
  const early = [read(), post("kv/range", { key: "aw==", serializable: true })].map((call) =>
    call.then(() => answers++),
  );
  t.is((await fetch(`http://${a.address}/livez`)).status, 200);
  t.is((await fetch(`http://${a.address}/health`)).status, 503);
  for (const path of ["maintenance/status", "cluster/member/list"]) t.is((await post(path)).status, 200);
  t.is(answers, 0);
  const b = await start("b", `${flags} --listen-peer-urls=${urlB}`);
  await Promise.all(early);
  await b.stop();
  await t.notThrowsAsync(read());
});
