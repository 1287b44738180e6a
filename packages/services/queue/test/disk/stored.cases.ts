import { readFileSync } from "node:fs";
import { values } from "@coterie/state-machine";
import test from "ava";
import { bytesOf } from "../../src/core/body.ts";
import type { Command } from "../../src/core/commands.ts";
import { Machine } from "../../src/core/machine.ts";
import type { Message } from "../../src/core/message.ts";

interface Stored {
  readonly sessions: readonly [number, number];
  readonly commands: readonly (readonly [time: number, command: string])[];
  readonly snapshot: string;
}

const bytes = (base64: string): Uint8Array => Uint8Array.from(Buffer.from(base64, "base64"));

/** What a member does with its folder: it restores the snapshot, or applies its log again. */
const openings: Record<string, (stored: Stored) => Promise<Machine>> = {
  async snapshot({ snapshot }) {
    const machine = new Machine();
    await machine.restore(
      (async function* () {
        yield bytes(snapshot);
      })(),
    );
    return machine;
  },
  async log({ commands }) {
    const machine = new Machine();
    // The first entry was the log's own.
    for (const [i, [time, command]] of commands.entries())
      machine.apply(machine.commands.decode(bytes(command)), { index: i + 2, time });
    return machine;
  },
};

const bodyOf = ({ body }: Message): unknown => values().decode(bytesOf(body));

for (const [what, open] of Object.entries(openings))
  test(`a stored ${what} opens, and can be continued`, async (t) => {
    const url = new URL("../stored/d41c6f2.json", import.meta.url);
    const stored = JSON.parse(readFileSync(url, "utf8")) as Stored;
    const machine = await open(stored);
    const { state } = machine;
    let index = 100;
    const at = (time: number, command: Command) => machine.apply(command, { index: ++index, time });
    const texts = [...state.messages.values()].map(bodyOf);
    const first = { text: "größer 😀", at: new Date(0), bytes: new Uint8Array([0, 255]) };
    t.deepEqual(texts, [first, "k1", "k2", "k3", "bad", "later"]);
    const [dead] = state.queues.get("q.dead")!.waiting(10);
    t.deepEqual(dead?.death, { queue: "q", reason: "no such address", attempts: 1 });
    const again = { body: values().encode("high"), id: "once" };
    t.deepEqual(at(30, { type: "put", queue: "q", messages: [again] }), { values: [7] }, "it was put before");
    // The first session holds two, and is lost: the other one tries them one by one, in their order.
    const [, session] = stored.sessions;
    const wants = Number.POSITIVE_INFINITY;
    const consume = { type: "consume", session, consumer: 1, queue: "q", prefetch: 5, wants } as const;
    const seen: unknown[] = [];
    at(2_000, { ...consume, mayWait: true });
    for (let held = state.delivered; held.length > 0; held = state.delivered) {
      seen.push(...held.map(bodyOf));
      const endings = held.map(({ id, attempt }) => ({ id, attempt, how: "acknowledged" }) as const);
      at(2_000, { type: "settle", session, endings });
    }
    t.deepEqual(seen, [first, "k1", "k2", "later", "k3"]);
    t.is(state.messages.size, 1);
  });

test("messages in a stored snapshot can be listed and retried, and a pause survives the next snapshot", async (t) => {
  const stored = JSON.parse(
    readFileSync(new URL("../stored/d41c6f2.json", import.meta.url), "utf8"),
  ) as Stored;
  const machine = await openings.snapshot!(stored);
  t.like(machine.query({ type: "describe", queue: "q" }), { counts: { isPaused: false }, oldestPutAt: 0 });
  const commands = [
    { type: "pause", queue: "q", isPaused: true, version: 2 },
    { type: "move-messages", queue: "q.dead", ids: [5], to: "q", version: 2 },
  ] as const;
  for (const [i, command] of commands.entries()) {
    t.is(machine.versionOf(command), 2);
    machine.apply(command, { index: 100 + i, time: 30 });
  }
  const snapshot = Buffer.concat([...machine.snapshot()]).toString("base64");
  const restored = await openings.snapshot!({ ...stored, snapshot });
  t.like(restored.query({ type: "describe", queue: "q" }), { counts: { isPaused: true } });
  const query = { type: "list-messages", queue: "q", wanted: undefined, after: undefined, limit: 9 } as const;
  t.like(restored.query(query), { messages: [1, 2, 3, 4, 5, 6].map((id) => ({ message: { id } })) });
});

for (const [what, open] of Object.entries(openings))
  test(`a stored ${what} of version 3 keeps its flows, ids, keys and limits`, async (t) => {
    const stored = JSON.parse(
      readFileSync(new URL("../stored/3dbb8023.json", import.meta.url), "utf8"),
    ) as Stored;
    const machine = await open(stored);
    const [session] = stored.sessions;
    let index = 100;
    const at = (time: number, command: Command) => machine.apply(command, { index: ++index, time });
    const again = { body: values().encode("again"), id: "once" };
    t.deepEqual(at(50, { type: "put", queue: "q", messages: [again] }), { values: [4] });
    const seen: unknown[] = [];
    let outcomes: unknown;
    for (let time = 100; time <= 7_000; time += 100) {
      at(time, { type: "tick" });
      for (const message of machine.state.delivered) {
        const { id, attempt, children } = message;
        seen.push([time, bodyOf(message)]);
        if (children)
          outcomes = children.outcomes.map(({ result }) => result && values().decode(bytesOf(result)));
        at(time, { type: "settle", session, endings: [{ id, attempt, how: "acknowledged" }] });
      }
    }
    t.true(machine.state.isUpgraded);
    t.deepEqual(seen, [
      [1_100, "second child"],
      [2_100, "parent"],
      [3_100, "password"],
      [5_100, "reminder"],
    ]);
    t.deepEqual(outcomes, ["result", ""]);
  });
