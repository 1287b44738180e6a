import { readFileSync } from "node:fs";
import test from "ava";
import { type Command, coordinationMachine, type Machine, type Result } from "../src/core/machine.ts";

interface Stored {
  /** That of the lock's holder. */
  readonly token: number;
  readonly commands: readonly (readonly [time: number, command: string])[];
  readonly snapshot: string;
}

const bytes = (base64: string): Uint8Array => Uint8Array.from(Buffer.from(base64, "base64"));
const newMachine = (): Machine =>
  coordinationMachine({ granted: () => {}, changed: () => {}, awaited: () => {} });

/** A member opens its folder in one of these ways: it restores the snapshot, or applies the log again. */
const openings: Record<string, (stored: Stored) => Promise<Machine>> = {
  async snapshot({ snapshot }) {
    const machine = newMachine();
    await machine.restore(
      (async function* () {
        yield bytes(snapshot);
      })(),
    );
    return machine;
  },
  async log({ commands }) {
    const machine = newMachine();
    for (const [i, [time, command]] of commands.entries())
      machine.apply(machine.commands.decode(bytes(command)), { index: i + 1, time });
    return machine;
  },
};

for (const [what, open] of Object.entries(openings))
  test(`a stored ${what} opens, and can be continued`, async (t) => {
    const url = new URL("stored/2787276.json", import.meta.url);
    const stored = JSON.parse(readFileSync(url, "utf8")) as Stored;
    const machine = await open(stored);
    let index = 100;
    const at = (time: number, command: Command): Result => machine.apply(command, { index: ++index, time });
    const read = (path: string) => machine.query({ type: "read", path });
    t.like(read("/config/web"), { content: "größer 😀", isEphemeral: false });
    t.deepEqual((read("/config/key") as { content: unknown }).content, new Uint8Array([0, 1, 254, 255]));
    t.is(read("/config/old"), null);
    const asEva = machine.query({ type: "read", path: "/config/web", as: "eva" });
    t.false("refused" in Object(asEva));
    t.like(read("/up/a"), { content: "10.0.0.1", isEphemeral: true });
    const { token } = stored;
    const write = (time: number, token: number) =>
      at(time, {
        type: "write",
        path: "/report",
        content: "",
        expected: undefined,
        session: null,
        holding: { name: "lock", token },
      });
    t.like(write(100, token), { instance: token + 1 });
    // The holder's lease ends: its file is removed, and the waiting request gets the lock.
    const { claims } = at(2_000, { type: "keep-alive", session: 2, live: [1], upTo: 3 }) as {
      claims: readonly (readonly [number, number])[];
    };
    t.is(claims.length, 1);
    t.true(claims[0]![1] > token);
    t.is(read("/up/a"), null);
    t.truthy(read("/up/b"));
    t.deepEqual(write(2_001, token), { refused: "lock" });
    t.true("revision" in write(2_002, claims[0]![1]));
  });
