import { createRaft } from "@coterie/raft";
import test from "ava";
import { createQueues, type Queue, type Queues, reasonOf } from "../../src/index.ts";
import { roleWorld } from "../support/role-world.ts";

/** One node, whose log takes commands of at most `commandBytesMax`. */
async function start(commandBytesMax: number, warnings: string[] = []) {
  const log: typeof createRaft = (on, options) => createRaft(on, { ...options, commandBytesMax });
  const listen = (host) => Object.assign(host, { warn: (text: string) => warnings.push(text) });
  const world = roleWorld({
    seed: "failures",
    ids: ["n1"],
    open: (host, voters) => createQueues(listen(host), { log, voters, leaseMs: 3_000 }),
    start: (queues, host) => listen(host) && queues,
  });
  await world.until(() => world.node("n1") !== undefined, 10_000);
  const ask = async <Value>(act: (node: Queues) => Promise<Value>): Promise<Value> => {
    let ending: { readonly value: Value } | { readonly error: unknown } | undefined;
    world.on("n1", (node) => {
      act(node).then(
        (value) => (ending = { value }),
        (error) => (ending = { error }),
      );
    });
    await world.until(() => ending !== undefined, 60_000);
    if ("error" in ending!) throw ending.error;
    return ending!.value;
  };
  return { world, ask };
}

const cyclic: { self?: unknown } = {};
cyclic.self = cyclic;

/** What handlers have thrown, or might. */
const thrown: readonly (readonly [what: string, make: () => unknown])[] = [
  ["a message of 2 MB", () => new Error("x".repeat(2_000_000))],
  ["a message of 2 MB in another script", () => new Error("語".repeat(2_000_000))],
  ["a long string", () => "x".repeat(2_000_000)],
  ["undefined", () => undefined],
  ["null", () => null],
  ["a bigint", () => 5n],
  ["a symbol", () => Symbol("s")],
  ["a cyclic object", () => cyclic],
  ["a frozen error", () => Object.freeze(new Error("frozen"))],
  ["half a surrogate pair", () => new Error("\ud800")],
  ["an object without a prototype", () => Object.create(null)],
  ["a message that is no text", () => Object.assign(new Error(), { message: { code: 5 } })],
  [
    "a message that throws",
    () =>
      Object.defineProperty(new Error(), "message", {
        get() {
          throw new Error("no message");
        },
      }),
  ],
  [
    "a toString that throws",
    () => ({
      toString() {
        throw new Error("no text");
      },
    }),
  ],
  [
    "an error that cannot be looked at",
    () => {
      const { proxy, revoke } = Proxy.revocable({}, {});
      revoke();
      return proxy;
    },
  ],
];

for (const hasListener of [false, true])
  test(`an error of a handler affects only its message, whatever it throws${hasListener ? ", even if onError throws as well" : ""}`, async (t) => {
    const warnings: string[] = [];
    const { world, ask } = await start(1_048_576, warnings);
    const done: unknown[] = [];
    const queue = await ask((node) => node.open<number>("q", { attemptsMax: 1 }));
    const onError = (): never => {
      throw Object.create(null);
    };
    await ask(async () =>
      queue.notify(
        ({ body }) => {
          if (body < thrown.length) throw thrown[body]![1]();
          done.push(body);
        },
        { concurrency: 3, ...(hasListener && { onError }) },
      ),
    );
    await ask(() => queue.putAll([...thrown.keys(), 1_000]));
    await world.runFor(2_000);
    t.deepEqual(done, [1_000]);
    t.like(await ask(() => queue.counts()), { held: 0, refused: thrown.length, acknowledged: 1 });
    const dead = await ask(async (node) => (await node.open("q.dead")).peek());
    t.is(dead.length, thrown.length);
    for (const { body, death } of dead) {
      const what = thrown[body as number]![0];
      if (what === "half a surrogate pair") t.is(death!.reason, "\ud800");
      else t.true(death!.reason.length <= 1_000 && death!.reason.isWellFormed(), what);
      t.not(death!.reason, "", what);
    }
    for (const text of warnings) t.true(text.length < 10_000);
  });

test("a rejection with a long reason keeps its beginning", async (t) => {
  const { ask } = await start(1_048_576);
  const queue = await ask((node) => node.open("q", { deadLetters: "dead" }));
  await ask(() => queue.putAll(["bad", "good"]));
  const [bad, good] = [await ask(() => queue.get()), await ask(() => queue.get())];
  await ask(() => bad.reject({ retryAfterMs: Number.POSITIVE_INFINITY, reason: "no ".repeat(1_000_000) }));
  await ask(() => good.acknowledge());
  const [dead] = await ask(async (node) => (await node.open("dead")).peek());
  t.regex(dead!.death!.reason, /^(no )+n?o?…$/);
  t.is(dead!.death!.reason.length, 1_000);
});

for (const commandBytesMax of [600, 100_000])
  test(`many rejections at once fit into a log whose commands have at most ${commandBytesMax} bytes`, async (t) => {
    const { world, ask } = await start(commandBytesMax);
    const count = 100;
    const queue = await ask((node) => node.open<number>("q", { attemptsMax: 1 }));
    const take = (from: Queue<number>) => Promise.all(Array.from({ length: count }, () => from.get()));
    for (let i = 0; i < count; i++) await ask(() => queue.put(i));
    const messages = await ask(() => take(queue));
    const reason = reasonOf(new Error("語".repeat(2_000)));
    await ask(() =>
      Promise.all(
        messages.map((message) => (message.body % 2 ? message.acknowledge() : message.reject({ reason }))),
      ),
    );
    await world.runFor(100);
    t.like(await ask(() => queue.counts()), { held: 0, refused: count / 2, acknowledged: count / 2 });
    const dead = await ask(async (node) => (await node.open("q.dead")).peek());
    for (const { death } of dead) t.regex(death!.reason, /^語+/);
  });
