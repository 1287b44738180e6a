// Each rule for a put holds alone, and at each position of a batch. Add a row for each new rule.
import { deepEqual } from "node:assert/strict";
import { asRunningWork } from "@coterie/node-kit";
import { createRaft } from "@coterie/raft";
import { Access } from "@coterie/service-kit/internal/gateway";
import { World } from "@coterie/simulation";
import test from "ava";
import { connect, serve } from "../../simulation/clients.ts";
import { createQueues } from "../../src/index.ts";

const [denied, full] = ["AccessDeniedError", "QueueFullError"];
const dayMs = 86_400_000;
const access = new Access("token", [
  { service: "queues", right: "read", prefix: "" },
  { service: "queues", right: "write", prefix: "own" },
  { service: "queuesadd", right: "write", prefix: "add" },
]);
const guard = ({ queue, use }) => (queue === "own-reserved" ? use === "read" : undefined);
const settings = {
  own: {},
  add: {},
  read: {},
  "own-reserved": {},
  "own-small": {},
  "own-for-two": { bytesMax: 700 },
  "own-blocked": { deadLetters: "own-small" },
};

/** A node has all rights, so `denied` applies only to clients. */
const rules = [
  { queue: "own" },
  { queue: "own", id: "a" },
  { queue: "own", id: "a", replace: true },
  { queue: "own", key: "k", priority: 3, attemptsMax: 2, tags: ["t"], delayMs: dayMs, ttlMs: 3 * dayMs },
  { queue: "own", priority: 0.5, error: "OptionError" },
  { queue: "own", signal: AbortSignal.abort(), error: "AbortError" },
  { queue: "add", id: "a" },
  { queue: "add", id: "a", replace: true, error: denied },
  { queue: "read", error: denied },
  { queue: "own-reserved", error: denied },
  { queue: "own-small", error: full },
  { queue: "own-small", id: "known" },
  { queue: "own-small", isRunningWork: true },
  { queue: "own-blocked", error: full },
  { queue: "own-blocked", isRunningWork: true },
];

/** `play` makes some puts, and returns their errors or their stored messages. */
async function open(who, isBatched) {
  const start = async (host) => {
    if (host.id === "client") return connect(host, ["node"], {}, dayMs);
    const queues = await createQueues(host, { log: createRaft, voters: ["node"] });
    serve(host, queues, { accessOf: () => access, guard });
    return queues;
  };
  const world = new World({ seed: 1, nodes: ["node", "client"], start });
  await world.call("node", async (node) => {
    await node.log.propose({ type: "upgrade", version: node.machine.version });
    // Dead letters may take a quarter of this.
    await node.log.propose({ type: "limit", version: 5, bytesMax: 2_000_000 });
    for (const name in settings) await node.open(name, settings[name]);
    await (await node.open("own-small")).put("x".repeat(500_000), { id: "known" });
    await node.open("own-small", { bytesMax: 500_000 });
  });
  const queues = {};
  for (const name in settings) queues[name] = await world.call(who, (all) => all.open(name));
  const { machine, log } = world.node("node");
  let count = 0;
  const put = async ({ queue, error: _, isRunningWork, ...options }) => {
    const call = () => queues[queue].put(count++, { ...options, whenFull: "refuse" });
    return isRunningWork ? asRunningWork(call) : call();
  };
  // The two paths take different times.
  const inDays = (name, value) => (/(At|Wall|From|since)$/.test(name) ? Math.round(value / dayMs) : value);
  const stored = (id) => ({ message: JSON.stringify(machine.state.messages.get(Number(id)), inDays), id });
  const play = async (rows) => {
    const calls = [];
    for (const row of rows) {
      calls.push(put(row).catch((error) => error));
      if (!isBatched) await calls.at(-1);
    }
    return (await Promise.all(calls)).map((end) =>
      end instanceof Error ? { error: end.name } : stored(end),
    );
  };
  return { play: (rows) => world.call(who, () => play(rows)), log, state: machine.state };
}

for (const who of ["node", "client"])
  test(`rules: each put of a ${who} ends the same alone and next to any other put [slow]`, async (t) => {
    const [alone, batched] = [await open(who, false), await open(who, true)];
    for (const outer of rules)
      for (const inner of rules) {
        // A node sends its first put alone.
        const rows = [...(who === "node" ? [rules[0]] : []), outer, inner, outer];
        const about = JSON.stringify(rows);
        const ends = await alone.play(rows);
        const errors = rows.map(({ error }) => (who === "node" && error === denied ? undefined : error));
        deepEqual({ about, errors: ends.map(({ error }) => error) }, { about, errors });
        deepEqual({ about, ends: await batched.play(rows) }, { about, ends });
      }
    for (const { play } of [alone, batched])
      t.like(await play(Array(3).fill({ queue: "own-for-two" })), [
        { error: undefined },
        { error: undefined },
        { error: full },
      ]);
    t.is(batched.state.usedBytes, alone.state.usedBytes);
    t.regex((await batched.play([rules[0]]))[0].message, /"own"/);
    t.true(batched.log.status().lastIndex < 0.7 * alone.log.status().lastIndex);
  });
