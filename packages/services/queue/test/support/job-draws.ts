// Draws the commands of versions 10 and 11, which the model does not know, and checks the rules that hold after each of them.
import { deepStrictEqual, ok } from "node:assert/strict";
import { Machine } from "../../src/core/machine.ts";
import { holdsKey, sizeOf } from "../../src/core/message.ts";
import { chunksOf, snapshotOf } from "./disk-model.ts";

const never = Number.POSITIVE_INFINITY;
const names = ["q", "r", "dead"];
const defaults = {
  attemptsMax: 2,
  backoffMs: 2,
  backoffMsMax: 9,
  holdMsMax: never,
  ttlMs: never,
  bytesMax: 9_000,
  deadLetters: "dead",
  rememberMs: 20,
};

function drawCommand(state, random, index, at) {
  const pick = (items) => items[random.between(0, items.length - 1)];
  const some = (share, choices) =>
    Object.fromEntries(
      Object.entries(choices)
        .filter(() => random.float() < share)
        .map(([name, all]) => [name, pick(all)]),
    );
  const several = (draw) => Array.from({ length: random.between(1, 3) }, draw);
  const messages = [...state.messages.values()];
  const any = (isWanted = () => true) => pick(messages.filter(isWanted)) ?? { id: 1, queue: "q", session: 1 };
  const queue = names[index - 1] ?? pick(["q", "q", "q", "q", "r", "r", "dead"]);
  const session = pick([...state.sessions.keys()]);
  const plain = () => ({
    queue: pick([queue, "q"]),
    body: Uint8Array.of(index),
    ...some(0.6, { key: ["k", "k", "l"], isAside: [true], keepsTurn: [true] }),
    ...some(0.2, {
      priority: [1],
      keyPriority: [-1, 1],
      delayMs: [3, 20],
      ttlMs: [30],
      awaitedBy: ["x"],
      tags: [["x"]],
    }),
  });
  const named = () => ({ ...plain(), id: pick(["a", "b"]), ...some(0.3, { rememberMs: [0, 50] }) });
  const put = () =>
    pick([plain, named, () => ({ ...named(), replace: true, ...some(0.3, { delayMsMax: [5] }) })])();
  const flow = (more) => ({
    type: "put-flows",
    at,
    flows: [
      [
        { ...pick([plain, plain, named])(), ...more },
        { ...plain(), parent: 0 },
      ],
    ],
  });
  const openQueue = () => ({
    type: "open-queue",
    queue,
    defaults,
    settings: {
      ...some(0.25, {
        keyConcurrencyMax: [1, 2],
        ageingMs: [4],
        holdMsMax: [8],
        keepMs: [0, 1e6],
        jitter: [1],
      }),
      ...some(0.1, {
        concurrencyMax: [2],
        keyRateMax: [2],
        failureQueue: [queue === "r" ? null : "r"],
        rememberMs: [0],
      }),
    },
  });
  const open = () => ({
    type: "open",
    client: pick(["x", "y"]),
    epoch: index,
    leaseMs: state.isVersion11 ? pick([15, 150]) : 150,
  });
  const settle = () => {
    const { id, attempt, session } = any((one) => one.session !== 0);
    const how = pick(["acknowledged", "acknowledged", "refused", "refused", "refused", "released"]);
    const more = some(0.5, {
      result: [Uint8Array.of(1)],
      retryAfterMs: [4, never, never],
      isPostponed: [true],
    });
    return { type: "settle", session, endings: [{ id, attempt, how, ...more }] };
  };
  const consume = () => {
    const pool = some(0.5, { pool: [{ number: 1, slots: pick([1, 3]), revision: index }] });
    return {
      type: "consume",
      session,
      consumer: pick([1, 2, 3]),
      queue,
      prefetch: 2,
      wants: never,
      mayWait: true,
      ...pool,
    };
  };
  const about = ({ id, queue }) => ({ id, queue, ids: [id], delayMs: pick([0, 5]), to: pick(names), at });
  if (!state.queues.has(queue)) return openQueue();
  if (session === undefined) return open();
  const rare = [
    open,
    openQueue,
    () => ({ type: pick(["purge", "remove-queue", "move", "forget-ids"]), queue, to: pick(names) }),
    () => ({ type: pick(["cancel", "renew", "close"]), session, consumer: 1 }),
    () => ({ type: "cancel-id", queue, customId: "a", held: pick([true, false]) }),
    () => flow(),
  ];
  const latest = [
    () => ({ type: "declare", session, queue, definitions: pick([[], [openQueue().settings]]) }),
    () => ({ ...openQueue(), settings: { reset: ["keyConcurrencyMax", "keyRateMax", "ageingMs"] } }),
    () => ({ type: "move", queue, to: pick(names), afterId: 0 }),
    () => {
      const one = any(({ losses, death }) => losses || death);
      const { id, attempt } = one;
      return {
        type: "acknowledge-late",
        endings: [{ id, attempt, how: "acknowledged", queue: (one.death ?? one).queue }],
      };
    },
  ];
  return pick([
    ...Array(6).fill(settle),
    consume,
    consume,
    () => ({ type: "put-batch", at, puts: several(put) }),
    () => ({ type: "put-batch", at, puts: [null, put()] }),
    () =>
      flow({ owns: { continues: pick([any(), any((one) => one.death || one.children?.asking), {}]).id } }),
    () => ({ type: "move", queue: "dead", to: "q" }),
    () => ({ type: pick(["cancel-message", "move-messages", "reschedule", "set-aside"]), ...about(any()) }),
    pick(rare),
    ...(state.isVersion11 ? [pick(latest), pick(latest)] : []),
  ])();
}

function checkState(state) {
  const all = [...state.messages.values()];
  for (const queue of state.queues.values()) {
    const own = all.filter((one) => one.queue === queue.name);
    const placed = Object.values(queue.places).flatMap((place) => [...place.keys()]);
    ok(placed.length === own.length && own.every((one) => placed.includes(one)), "a place is outdated");
    ok(queue.bytes === own.reduce((sum, one) => sum + sizeOf(one), 0), "the size is wrong");
    for (const one of own) {
      const { id, key, putId, children } = one;
      if (holdsKey(one)) ok(queue.keys.get(key) === id, `${id} shares the turn of its key`);
      if (one.isBehind) ok(queue.isBusy(key), `${id} waits for a free key`);
      if (putId) ok(queue.holderOf(putId) === id, `${id} shares its id`);
      if (children)
        ok(children.left <= all.filter(({ parent }) => parent === id).length, `${id} waits for no child`);
      if (children) ok(children.left >= 0, `${id} has counted a child twice`);
      if (one.replacement?.isBlocked)
        ok(
          own.some((old) => old.isSuperseded && old.formerId === putId),
          `${id} is blocked by nothing`,
        );
    }
  }
}

/** Returns the steps for `play`. Counts the messages that have asked their owners. */
export async function drawJobSteps(random, counts) {
  const [machine, restored] = [new Machine(), new Machine()];
  const steps = [];
  for (let [index, time] = [1, 1_000]; index <= 120; index++, time += random.between(0, 2)) {
    const command =
      index === 60 || index === 90
        ? { type: "upgrade", version: index === 60 ? 11 : 12 }
        : { ...drawCommand(machine.state, random, index, 1e12 + time), version: 10 };
    const at = { index, time };
    steps.push({ command, at });
    try {
      deepStrictEqual(restored.apply(command, at), machine.apply(command, at));
      checkState(machine.state);
      if (index % 20 === 0) {
        ok(snapshotOf(restored).equals(snapshotOf(machine)), "a restored member differs");
        await restored.restore(chunksOf(snapshotOf(machine)));
      }
    } catch (cause) {
      throw new Error(`command ${index}, ${command.type}: ${cause.message}`, { cause });
    }
    counts.requests += [...machine.state.messages.values()].filter((one) => one.children?.asking).length;
  }
  return steps;
}
