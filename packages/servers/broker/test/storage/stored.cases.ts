import { readFileSync } from "node:fs";
import test from "ava";
import { declare, Harness, operation } from "../support/harness.ts";

interface Stored {
  readonly entries: readonly (readonly [time: number, entry: string])[];
  readonly snapshot: string;
}

const bytes = (base64: string): Uint8Array => Uint8Array.from(Buffer.from(base64, "base64"));

/** A member opens its folder from a snapshot or by replaying the log. */
const openings: Record<string, (harness: Harness, stored: Stored) => Promise<void>> = {
  async snapshot({ machine }, { snapshot }) {
    await machine.restore(
      (async function* () {
        yield bytes(snapshot);
      })(),
      new Map(),
    );
  },
  async log({ machine }, { entries }) {
    for (const [i, [time, entry]] of entries.entries())
      machine.apply(machine.commands.decode(bytes(entry)), { index: i + 2, time });
  },
};

for (const [what, open] of Object.entries(openings))
  test(`a ${what} of the first release opens completely and can be used`, async (t) => {
    const url = new URL("../stored/d078efb.json", import.meta.url);
    const harness = new Harness(undefined, 0);
    await open(harness, JSON.parse(readFileSync(url, "utf8")) as Stored);
    // After the restart unacknowledged messages are requeued, and transient queues are gone.
    harness.time = 1_000;
    const at = [7, 1] as const;
    const enter = { vhost: "/", user: "guest", salt: "new", name: "", hearsCancel: true };
    const get = (queue: string) => operation(at, "basic.get", { queue, noAck: true });
    const begin = [operation([7, 0], "client.enter", enter), operation(at, "channel.open", {})];
    harness.apply(begin, "a", 2);
    const got = harness.apply([get("jobs"), get("jobs"), get("jobs"), get("jobs"), get("dead")], "a", 2);
    t.deepEqual(
      got.map((line) => / ([^ ]*)$/.exec(line)?.[1]),
      ["größer", "high", "low", "{}", "refused"],
    );
    t.regex(got[4]!, /"exchange":"events","key":"a.b"/);
    const again = operation(at, "queue.declare", { ...declare, queue: "passing", passive: true });
    t.regex(harness.apply([again], "a", 2)[0]!, /404,"text":"NOT_FOUND - no queue 'passing'/);
  });
