import test from "ava";
import { addAlarms } from "../../src/service/maintenance/alarm-call.ts";
import { setAlarm } from "../../src/service/maintenance/alarms.ts";
import { keepQuota } from "../../src/service/maintenance/quota.ts";
import { Cluster, interject } from "../support/cluster.ts";
import { calls, txnOf } from "../support/requests.ts";

const [list, activate, deactivate] = [0, 1, 2];
const [noSpace, corrupt] = [1, 2];
const put = (key, value = "") => ({ type: "put", key, value });
const txn = (success, failure = []) => calls.txn({ compare: [], success, failure });

async function start(limits) {
  const cluster = new Cluster();
  const open = async (id) => {
    const server = await cluster.server(id, limits);
    addAlarms(server.calls, server.backend);
    const ask = (path, request) => cluster.outcomeOf(server.call(path, request, {}));
    const alarm = async (action, type = 0, memberID = "7") => {
      const outcome = await ask("Maintenance/Alarm", { action, alarm: type, memberID });
      return outcome.alarms?.map((one) => `${one.memberID}:${one.alarm}`).join() ?? outcome;
    };
    return { ...server, ask, alarm };
  };
  return { cluster, a: await open("a"), b: await open("b") };
}

test("NOSPACE refuses what adds data and CORRUPT all changes, at every member, until the alarm is cleared", async (t) => {
  const inner = txnOf({ compare: [], success: [], failure: [put("k")] });
  const nested = { compare: [], success: [{ request: { $case: "requestTxn", value: inner } }], failure: [] };
  for (const [request, refusing] of [
    [calls.put(put("k")), [noSpace, corrupt]],
    [txn([], [put("k")]), [noSpace, corrupt]],
    [txn([{ type: "delete", key: "j" }, put("k")]), [noSpace, corrupt]],
    [
      ["KV/Txn", nested],
      [noSpace, corrupt],
    ],
    [calls.grant({ ID: "8", TTL: 60 }), [noSpace, corrupt]],
    [calls.delete({ type: "delete", key: "k" }), [corrupt]],
    [calls.revoke({ ID: "7" }), [corrupt]],
    [calls.compact({ revision: 1 }), [corrupt]],
    [calls.keepAlive({ ID: "7" }), []],
    [calls.timeToLive({ ID: "7" }), []],
    [calls.range({ type: "range", key: "k" }), []],
  ])
    for (const type of [noSpace, corrupt]) {
      const { a, b } = await start();
      await a.ask(...calls.grant({ ID: "7", TTL: 60 }));
      await a.alarm(activate, type);
      const outcome = await b.ask(...request);
      if (!refusing.includes(type)) {
        t.is(typeof outcome, "object", request[0]);
        continue;
      }
      t.is(outcome, type === noSpace ? "mvcc: database space exceeded" : "corrupt cluster", request[0]);
      await a.alarm(deactivate, type);
      t.is(typeof (await b.ask(...request)), "object", request[0]);
    }
});

test("each alarm of each member is raised, listed and cleared on its own, up to a limit", async (t) => {
  const { a, b } = await start();
  for (const [type, member] of [
    [noSpace, "7"],
    [noSpace, "7"],
    [corrupt, "7"],
    [noSpace, "8"],
  ])
    t.is(await a.alarm(activate, type, member), `${member}:${type}`);
  t.deepEqual([await b.alarm(list), await b.alarm(list, noSpace)], ["7:1,7:2,8:1", "7:1,8:1"]);
  t.deepEqual([await a.alarm(activate, 0), await a.alarm(deactivate, corrupt, "8")], ["", ""]);
  t.deepEqual([await a.alarm(deactivate, noSpace), await b.alarm(list)], ["7:1", "7:2,8:1"]);
  const alarms = Array.from({ length: 255 }, (_, i) => ({ member: `${i}`, type: "NOSPACE" }));
  await a.backend.updateShared((shared) => ({ ...shared, alarms }));
  t.deepEqual([await a.alarm(activate, corrupt), await a.alarm(activate, corrupt)], ["7:2", "7:2"]);
  t.is(await a.alarm(activate, corrupt, "8"), "too many requests");
  t.is(await a.alarm(deactivate, corrupt), "7:2");
});

test("a write that is under way when an alarm is raised is refused", async (t) => {
  const { a, b } = await start();
  interject(a, 0, () => b.alarm(activate, corrupt));
  t.is(await a.ask(...calls.put(put("k"))), "corrupt cluster");
  t.is(a.backend.api.revision, 1);
});

test("a full store raises its alarm again after it was cleared, and after an attempt has failed", async (t) => {
  const { backend, ask } = (await start({ bytesMax: 1_000 })).a;
  const overfill = () => ask(...calls.put(put("k", "x".repeat(2_000))));
  backend.updateShared = () => {
    delete backend.updateShared;
    return Promise.reject(new Error("no majority"));
  };
  const counts = [];
  for (let round = 0; round < 3; round++) {
    for (const message of await Promise.all([overfill(), overfill()])) t.regex(message, /space exceeded/);
    counts.push(backend.shared.alarms.length);
    await setAlarm(backend, { member: "a", type: "NOSPACE" }, false);
  }
  t.deepEqual(counts, [0, 1, 1]);
});

test("the quota is that of the current leader, which writes it once", async (t) => {
  const cluster = new Cluster();
  const state = { leader: "a" };
  cluster.consensus = { status: () => state };
  const [a, b] = [await cluster.server("a"), await cluster.server("b")];
  using _a = keepQuota(a.backend, 5_000);
  using _b = keepQuota(b.backend, 1_000);
  const after = async () => {
    await cluster.run(4, 250);
    for (const { backend } of [a, b]) await backend.catchUp();
    return [a.backend.api.bytesMax, a.backend.api.status().appliedIndex];
  };
  // The first entry raises the store to its floor.
  t.deepEqual(await after(), [5_000, 2]);
  state.leader = "b";
  t.deepEqual(await after(), [1_000, 3]);
});
