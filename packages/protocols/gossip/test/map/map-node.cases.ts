// What a map promises about its disk and its listeners.
import { jsonCodec, seededRandom } from "@coterie/host";
import { idle, outcomeOf } from "@coterie/test-support";
import test from "ava";
import { News } from "../../src/gen/dissemination.ts";
import { createReplicatedMap } from "../../src/index.ts";
import { HandHosts } from "../support/hand-hosts.ts";

const open = (host, options) =>
  createReplicatedMap(host, { peers: ["a", "b"], codec: jsonCodec(), treeDepth: 1, ...options });

async function one(options) {
  const hosts = new HandHosts();
  const host = hosts.host("a");
  const map = await open(host, options);
  await idle();
  return { hosts, clock: hosts.clock, host, map };
}

test("a write is confirmed by its own sync, not by that of an earlier write", async (t) => {
  const { clock, host, map } = await one();
  host.disk.before = (step) => step === "sync" && clock.sleep(100);
  const writes = [map.set("a", 1), map.set("b", 1)].map(outcomeOf);
  await clock.pass(50);
  writes.push(outcomeOf(map.delete("a")));
  const states = [];
  for (const ms of [49, 1, 100]) {
    await clock.pass(ms);
    states.push(writes.filter(({ is }) => is === "done").length);
  }
  t.deepEqual(states, [0, 2, 3]);
});

test("a failed disk fails the host, the waiting write, which may have happened, and later writes, which have not", async (t) => {
  const { host, map } = await one();
  host.disk.before = (step) => step === "sync" && Promise.reject(new Error("the disk is gone"));
  t.like(await t.throwsAsync(map.set("a", 1)), { code: "GOSSIP_STOPPED", mayCommit: true });
  t.like(await t.throwsAsync(map.set("b", 1)), { code: "GOSSIP_STOPPED", mayCommit: false });
  t.deepEqual([host.failed.aborted, map.has("b")], [true, false]);
});

test("a second map with the same name is rejected, and the first goes on writing", async (t) => {
  const { hosts, host, map } = await one();
  await t.throwsAsync(open(host), { code: "ERR_CHANNEL_IN_USE" });
  await hosts.finish(map.set("a", 1));
  t.false(host.failed.aborted);
});

test("a map that cannot be opened, or is closed, frees its name and its files", async (t) => {
  const { hosts, clock, host, map } = await one();
  await map.set("a", 1);
  const steps = [];
  host.disk.before = (step) => steps.push(step);
  await map[Symbol.asyncDispose]();
  t.deepEqual([steps.includes("close") || steps.includes(Symbol.asyncDispose), clock.alarms.size], [true, 0]);
  host.disk.before = () => Promise.reject(new Error("no disk"));
  await t.throwsAsync(open(host));
  host.disk.before = () => {};
  t.is((await hosts.finish(open(host))).get("a"), 1);
  t.is((await open(host, { name: "other" })).size, 0);
});

test("the longest key and value are stored and replicated, and a refused write changes nothing", async (t) => {
  const limits = { keyLengthMax: 2_000, valueBytesMax: 100, entriesMax: 1, messageBytesMax: 50 };
  const { hosts, clock, map } = await one(limits);
  const other = await open(hosts.host("b"), limits);
  const [key, value] = ["€".repeat(2_000), "x".repeat(96)];
  await t.throwsAsync(map.set(`${key}x`, 1), { code: "GOSSIP_OPTION" });
  await t.throwsAsync(map.set(key, `${value}x`), { code: "GOSSIP_MESSAGE_TOO_LARGE" });
  await t.throwsAsync(map.set(key, 1, { signal: AbortSignal.abort() }), { name: "AbortError" });
  t.is(map.size, 0);
  await map.set(key, value);
  await t.throwsAsync(map.delete("other"), { code: "GOSSIP_MAP_FULL" });
  await clock.pass(1);
  await map[Symbol.asyncDispose]();
  const again = await open(hosts.host("a"), limits);
  t.deepEqual([again.get(key), other.get(key)], [value, value]);
  await again.delete(key);
  await again.set(key, "a tombstone's place is free for its key");
});

test("listeners get values and deletions, also empty values, until they are removed", async (t) => {
  const { hosts, clock, map } = await one();
  const other = await open(hosts.host("b"));
  const heard = [];
  const stop = other.watch(({ key, value }) => heard.push(`${key} ${value}`));
  for (const write of [() => map.set("k", null), () => map.delete("k"), () => map.delete("k")]) {
    await write();
    await clock.pass(2_000);
  }
  t.deepEqual([other.get("k"), other.has("k"), [...other.entries()]], [undefined, false, []]);
  t.deepEqual(other.version("k"), { ...map.version("k"), deleted: true, writer: "a#1" });
  stop();
  await other.set("k", 1);
  t.deepEqual(heard, ["k null", "k undefined"]);
});

test("after a restart with a clock that was set back, a write is later than everything before", async (t) => {
  for (const isForgotten of [false, true]) {
    const options = { certificateMs: 100, dormantMs: 0 };
    const { hosts, clock, map } = await one(options);
    await map.set("early", 1);
    await clock.pass(10);
    await map.set("k", 1);
    await (isForgotten ? map.delete("k") : map.set("k", 2));
    const before = map.version("k");
    await clock.pass(200);
    t.is(map.version("k") === undefined, isForgotten);
    await map[Symbol.asyncDispose]();
    const again = await open(
      hosts.host("a", { clock: Object.create(clock, { wall: { value: () => 990_000 } }) }),
    );
    await again.set("k", 3);
    const { wallMs, logical, writer } = again.version("k");
    t.deepEqual([wallMs, logical > before.logical, writer], [before.wallMs, true, "a#2"]);
  }
});

test("each opening has its own id, also if its host repeats a random stream", async (t) => {
  const hosts = new HandHosts();
  const openings = new Set();
  for (let i = 0; i < 4; i++) {
    const host = hosts.host("a", i < 2 ? {} : { random: seededRandom(1) });
    for (const durable of [true, false]) {
      await using _ = await open(host, { durable });
      await hosts.clock.pass(1_500);
      openings.add(hosts.sent.splice(0)[0].message.value.syncState.opening);
    }
  }
  t.is(openings.size, 8);
});

test("a loop over the entries visits each key once, also if it writes them", async (t) => {
  for (const size of [1, 40]) {
    const { map } = await one();
    await Promise.all(Array.from({ length: size }, (_, i) => map.set(`k${i}`, 0)));
    const seen = [];
    for (const [key, value] of map.entries()) {
      if (seen.push(value) > size) break;
      await map.set(key, value + 1);
    }
    t.deepEqual([seen, map.size], [Array(size).fill(0), size]);
  }
});

test("a loop over the entries sees changes to the keys that it has not reached", async (t) => {
  const { map } = await one();
  await Promise.all(["a", "b", "c"].map((key) => map.set(key, 0)));
  const [, [changed], [deleted]] = map.entries();
  const rest = map.entries();
  rest.next();
  await Promise.all([map.set(changed, 1), map.delete(deleted)]);
  t.deepEqual([...rest], [[changed, 1]]);
});

test("changing the bytes of a value that was read does not change the map", async (t) => {
  const { map } = await one({ codec: News });
  map.watch(({ value }) => value.payload.fill(7, 0, 1));
  await map.set("k", { id: "", hops: 0, payload: Uint8Array.of(1, 2, 3) });
  map.get("k").payload[1] = 7;
  for (const [, value] of map.entries()) value.payload[2] = 7;
  t.deepEqual([...map.get("k").payload], [1, 2, 3]);
});
