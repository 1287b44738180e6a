import { deepStrictEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { seededRandom } from "@coterie/host";
import { depth, isShort, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { customIdOf, placeOf } from "../../src/core/message.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { chunksOf, snapshotOf } from "../support/disk-model.ts";
import { Scene } from "../support/scene.ts";

const keys = ["a", "b", "c"];
const windowMs = 50;
const sizes = { unwrittenMax: 4, unwrittenBytesMax: 2_000, cachedBytesMax: 1_000, stepMs: 0 };

/** Draws a command of version 7 or 10, or one that meets their effects. */
function draw(random, state) {
  const pick = (all) => all[random.between(0, all.length - 1)];
  const maybe = (fields) => (random.float() < 0.3 ? fields : {});
  const messages = [...state.messages.values()];
  const held = pick(messages.filter(({ session }) => session !== 0));
  const session = pick([...state.sessions.keys()]);
  const put = () => ({
    body: Uint8Array.of(random.between(0, 255)),
    key: pick([...keys, undefined]),
    ...maybe({ priority: 1 }),
    ...maybe({ delayMs: random.between(1, 40), ...maybe({ isAside: true }) }),
    ...maybe({ attemptsMax: random.between(1, 3) }),
    ...(state.isVersion10 && {
      ...maybe({ keyPriority: pick([-2, -1, 1, 2]) }),
      ...maybe({ isAside: true }),
    }),
  });
  const replacing = () => ({
    ...put(),
    id: pick(keys),
    replace: true,
    priority: 2,
    ...maybe({ delayMsMax: 20 }),
  });
  const child = (parent) => ({ ...put(), queue: "q", parent });
  const ending = () =>
    pick([
      { how: "acknowledged" },
      { how: "released" },
      { how: "refused", retryAfterMs: pick([0, 20, Infinity, Infinity]) },
      { how: "refused", retryAfterMs: 20, isPostponed: true },
    ]);
  const hasFailedChild = held?.children?.outcomes.some(({ isDone }) => !isDone);
  const settle = () =>
    held && {
      type: "settle",
      session: held.session,
      endings: [
        {
          id: held.id,
          attempt: held.attempt,
          ...(hasFailedChild ? { how: "refused", retryAfterMs: Infinity } : ending()),
        },
      ],
    };
  const dead = messages.filter(({ queue }) => queue === "q.dead").map(({ id }) => id);
  const commands = [
    ...Array(state.isVersion10 ? 3 : 0).fill(() => ({
      type: "put",
      version: 10,
      queue: "q",
      messages: [replacing(), replacing()],
    })),
    () => ({ type: "put", version: 7, queue: "q", messages: [put(), put()] }),
    () => ({ type: "put", version: 7, queue: "q", messages: [{ ...put(), id: pick(keys), replace: true }] }),
    () => ({ type: "put-flows", version: 7, at: 0, flows: [[child(), child(0), child(1), child(0)]] }),
    () => ({
      type: "cancel-message",
      version: 7,
      queue: "q",
      id: (pick([held, pick(messages)]) ?? { id: 1 }).id,
    }),
    () =>
      dead.length > 1 && { type: "move-messages", version: 2, queue: "q.dead", to: "q", ids: [dead.at(-1)] },
    () => dead.length > 4 && { type: "move", version: 1, queue: "q.dead", to: "q" },
    () => state.sessions.size < 2 && { type: "open", client: `c${random.uint32()}`, epoch: 1, leaseMs: 400 },
    () =>
      session && {
        type: "consume",
        session,
        consumer: 1,
        queue: "q",
        prefetch: 4,
        wants: Infinity,
        mayWait: true,
      },
    ...Array(9).fill(settle),
  ];
  return pick(commands)() || { type: "tick" };
}

/** What must hold after every command. */
function check({ state }, settings) {
  const queue = state.queues.get("q");
  const all = [...state.messages.values()];
  const isServed = queue.takers.size > 0 && queue.places.suspect.size === 0;
  ok(!isServed || queue.next === undefined, "a consumer waits beside a ready message");
  for (const key of keys) {
    const own = all.filter((message) => message.queue === "q" && message.key === key);
    const count = (...places) => own.filter((message) => places.includes(placeOf(message))).length;
    ok(count("held") <= settings.keyConcurrencyMax, `too many messages of ${key} are held`);
    const hasFirst = own.some(({ isAside, isBehind }) => !isAside && !isBehind);
    ok(count("behind") === 0 || hasFirst || count("held") === settings.keyConcurrencyMax, `${key} is stuck`);
  }
  for (const { id, children, isCancelled, session } of all) {
    deepStrictEqual(
      children?.left ?? 0,
      all.filter(({ parent }) => parent === id).length,
      `children of ${id}`,
    );
    ok(!isCancelled || session !== 0, "a cancelled message waits");
  }
}

/** `latest` has the number of the latest put with each id. */
function checkReplacements({ state }, latest, reached) {
  for (const message of state.delivered) {
    const id = customIdOf(message);
    if (id === "") continue;
    deepStrictEqual(message.id, latest.get(id), "a superseded message starts");
    ok(
      !state.held.some((other) => other.id !== message.id && customIdOf(other) === id),
      "a successor overlaps",
    );
  }
  for (const { replacement, putId, death } of state.messages.values()) {
    if (death?.isSuperseded) reached.add("a dead letter is superseded");
    if (!replacement?.isBlocked) continue;
    reached.add("a successor waits");
    ok(
      state.held.some(({ formerId }) => formerId === putId),
      "a successor is stuck",
    );
  }
}

async function play(seed, path, reached) {
  const random = seededRandom(seed);
  const settings = {
    keyConcurrencyMax: random.between(1, 3),
    keyRateMax: [2, Infinity][seed % 2],
    keyRateWindowMs: windowMs,
    failureQueue: "failures",
    ...(seed % 3 === 0 && { holdMsMax: 150 }),
    ...(seed % 5 === 0 && { ageingMs: 30 }),
  };
  const scene = new Scene();
  scene.time = 1e9;
  scene.do({ type: "upgrade", version: seed % 4 < 2 ? 5 : 10 });
  scene.do({ type: "open-queue", version: 7, queue: "q", settings, defaults: {} });
  let disk = new DiskMachine(path, sizes);
  await disk.open();
  await disk.restore(chunksOf(snapshotOf(scene.machine)), new Map());
  const starts = new Map(keys.map((key) => [key, []]));
  const latest = new Map();
  for (let index = 10; index < 260; index++) {
    const { machine } = scene;
    const command = draw(random, machine.state);
    scene.time += random.between(0, 8);
    const at = { index, time: scene.time };
    const [queued, dead] = ["q", "q.dead"].map((name) => machine.state.queues.get(name)?.numbers.size);
    const result = machine.apply(command, at);
    deepStrictEqual(disk.apply(command, at), result);
    for (const [i, { id }] of command.messages?.entries() ?? []) latest.set(id, result.values[i]);
    if (machine.state.isVersion10) checkReplacements(machine, latest, reached);
    check(machine, settings);
    const { delivered, cancelled, queues, held } = machine.state;
    deepStrictEqual(disk.state.delivered, delivered);
    for (const { key } of delivered) starts.get(key)?.push(at.time);
    if (cancelled.length > 0) reached.add("a held message is cancelled");
    if (command.type === "move-messages" && queues.get("q.dead").numbers.size < dead - 1)
      reached.add("a parent returns");
    if (held.some(({ children }) => children?.isOutdated)) reached.add("a held parent is outdated");
    if (command.messages?.[0].replace && queues.get("q").numbers.size === queued)
      reached.add("a message is replaced");
    if (random.float() < 0.05) await scene.restore();
    if (random.float() > 0.03) continue;
    await disk.store(new Map());
    await disk.close();
    disk = new DiskMachine(path, sizes);
    await disk.open();
  }
  for (const times of starts.values())
    for (const [i, time] of times.entries()) {
      const gapMs = time - (times[i - settings.keyRateMax] ?? -Infinity);
      ok(gapMs >= windowMs, "a key has exceeded its rate");
      if (gapMs < windowMs + 8) reached.add("a key is at its rate");
    }
  await disk.store(new Map());
  deepStrictEqual(snapshotOf(disk), snapshotOf(scene.machine));
  deepStrictEqual(
    disk.state.usedBytes + disk.state.idBytes,
    scene.machine.state.usedBytes + scene.machine.state.idBytes,
  );
  await disk.close();
}

test.serial(
  "drawn commands keep the limits of keys and the links of flows, in memory and on disk",
  async (t) => {
    const folder = temporaryFolder(t);
    const reached = new Set();
    for (let seed = 0; seed < depth(15); seed++)
      await play(seed, join(folder, `${seed}.sqlite`), reached).catch((cause) => {
        throw new Error(`seed ${seed}: ${cause.message}`, { cause });
      });
    if (isShort) return t.true(reached.size > 0);
    t.deepEqual([...reached].sort(), [
      "a dead letter is superseded",
      "a held message is cancelled",
      "a held parent is outdated",
      "a key is at its rate",
      "a message is replaced",
      "a parent returns",
      "a successor waits",
    ]);
  },
);

test("a dead letter from another cluster does not take a flow of this cluster for its own", (t) => {
  const scene = new Scene();
  const put = { queue: "q", body: Uint8Array.of(1) };
  const [parent] = scene.do({
    type: "put-flows",
    version: 7,
    at: 0,
    flows: [[put, { ...put, parent: 0 }]],
  }).values;
  const death = { queue: "q", reason: "failed", attempts: 1, parent };
  const messages = [{ number: 1, put, hops: 1, death }];
  scene.open("dead");
  scene.do({ type: "receive", queue: "dead", defaults: {}, origin: "paris", messages });
  t.deepEqual(scene.do({ type: "move", version: 1, queue: "dead", to: "q" }).values, [1]);
  t.is(scene.machine.state.messages.get(parent).children.left, 1);
});
