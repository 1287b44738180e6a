// Locks and elections with several clients that wait.
import { deepEqual, equal } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Cluster, interject } from "../support/cluster.ts";
import { bytes, calls, plain } from "../support/requests.ts";

const turn = () => new Promise(setImmediate);
const name = bytes("q");
const keyOf = (lease) => `q/${BigInt(lease).toString(16)}`;

test("only the oldest client of a queue has its turn, whichever client leaves it", async (t) => {
  const situations = new Situations("a client in the middle leaves", "a lease ends while its client waits");
  await forEachSeed(12, async ({ seed, pick, oneOf }) => {
    const cluster = new Cluster();
    const servers = [await cluster.server("a"), await cluster.server("b")];
    const send = (path, request, client) => pick(servers).call(path, request, {}, client);
    const isLock = seed % 2 === 0;
    // The keys of another queue begin with the same letter.
    await send("Lock/Lock", { name: bytes("qq"), lease: "0" }, {});
    const [queue, gone] = [[], []];
    let lastLease = 2n ** 62n;
    const join = async () => {
      // Later clients have smaller keys.
      const client = { lease: String(--lastLease), value: `${lastLease % 100n}`, state: "waits" };
      await send(...calls.grant({ ID: client.lease, TTL: 600 }));
      const request = { name, lease: client.lease, value: bytes(client.value) };
      send(isLock ? "Lock/Lock" : "Election/Campaign", request, client).then(
        ({ leader }) => Object.assign(client, { state: "first", leader }),
        ({ message }) => Object.assign(client, { state: message }),
      );
      queue.push(client);
    };
    const leave = (act) => () => {
      const client = pick(queue);
      if (client === undefined) return join();
      const at = queue.indexOf(client);
      situations.reach("a client in the middle leaves", at > 0 && at < queue.length - 1);
      queue.splice(at, 1);
      return act(client, at === 0);
    };
    for (let step = 0; step < 30; step++) {
      await oneOf({
        join: [3, join],
        quit: leave(({ lease, leader, onClosed }, isFirst) => {
          if (!isFirst) return onClosed();
          return isLock
            ? send("Lock/Unlock", { key: bytes(keyOf(lease)) })
            : send("Election/Resign", { leader });
        }),
        revoke: leave((client, isFirst) => {
          situations.reach("a lease ends while its client waits", isLock && !isFirst);
          if (isLock && !isFirst) gone.push(client);
          return send(...calls.revoke({ ID: client.lease }));
        }),
        proclaim() {
          if (isLock || queue.length === 0) return undefined;
          queue[0].value = `step ${step}`;
          return send("Election/Proclaim", { leader: queue[0].leader, value: bytes(queue[0].value) });
        },
      });
      for (let i = 0; i < 2; i++) {
        await turn();
        for (const { backend } of servers) await backend.catchUp();
      }
      await turn();
      deepEqual(
        queue.map(({ state }) => state),
        queue.map((_, i) => (i === 0 ? "first" : "waits")),
      );
      for (const { state } of gone) equal(/^waits$|session is expired/.test(state), true, state);
      const shown = await send("Election/Leader", { name }).then(plain, () => ({}));
      equal(shown.kv?.key, queue[0] && keyOf(queue[0].lease));
      if (!isLock) equal(shown.kv?.value, queue[0]?.value);
    }
  });
  t.deepEqual(situations.missed, []);
});

async function start() {
  const cluster = new Cluster();
  const server = await cluster.server("a");
  const ask = (path, request) => cluster.outcomeOf(server.call(path, request, {}, {}));
  const campaign = (lease, value) => ask("Election/Campaign", { name, lease, value: bytes(value) });
  const leader = async () => plain(await ask("Election/Leader", { name })).kv;
  for (const ID of ["7", "8"]) await ask(...calls.grant({ ID, TTL: 600 }));
  return { cluster, server, ask, campaign, leader };
}

test("a leader that campaigns again changes its value, and the key of an earlier turn has no power", async (t) => {
  const { ask, campaign, leader } = await start();
  const old = (await campaign("7", "a")).leader;
  t.deepEqual((await campaign("7", "b")).leader, old);
  t.like(await leader(), { value: "b", lease: 7 });
  await ask("Election/Resign", { leader: old });
  await campaign("7", "c");
  await ask("Election/Resign", { leader: old });
  t.is(await ask("Election/Proclaim", { leader: old, value: bytes("d") }), "election: not leader");
  t.like(await leader(), { value: "c" });
  t.is(await ask("Lock/Unlock", { key: bytes("") }), "key is not provided");
});

test("a client without a lease gets one for a minute", async (t) => {
  const { cluster, ask, campaign, leader } = await start();
  const { lease } = (await campaign("0", "a")).leader;
  t.like(await ask(...calls.timeToLive({ ID: lease, keys: true })), { grantedTTL: 60, keys: { length: 1 } });
  cluster.pass(60_000);
  t.like(await ask(...calls.timeToLive({ ID: lease })), { TTL: -1 });
  t.is(await leader(), undefined);
});

test("a client whose read fails while it waits leaves the queue", async (t) => {
  const { server, ask, campaign } = await start();
  await campaign("7", "a");
  interject(server, 2, () => Promise.reject(new Error("no majority")));
  t.is(await campaign("8", "b"), "request timed out");
  t.is((await ask(...calls.range({ type: "range", key: "q/", end: "q0" }))).count, 1);
});
