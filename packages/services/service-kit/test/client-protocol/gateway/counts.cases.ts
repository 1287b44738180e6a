import { equal } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { depth } from "@coterie/test-support";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import { countsOf } from "@coterie/transport/test/counts";
import test from "ava";
import { echo, gatewaysOf, never } from "../support/gateways.ts";

/** Totals, and estimates of speed. */
const lasting = `ByteWindow.#unprobedBytes Pace Window.#bytes Window.#bytesTaken Window.#frames
  Window.#overdraft Wire.#sideLead`;

test("the counts of a link and a gateway return to their start, however calls are broken off [slow]", async (t) => {
  const runs = { echo: echo.run, never, fail: () => Promise.reject(new RangeError("no")) };
  const methods = {};
  for (const [name, run] of Object.entries(runs))
    for (const kind of ["plain", "isPoll"]) methods[`${name}_${kind}`] = { run, [kind]: true };
  for (let seed = 0; seed < depth(10); seed++) {
    const random = seededRandom(seed);
    const pick = (...choices) => choices[Math.floor(random.float() * choices.length)];
    const { client, clock, until, gateways } = gatewaysOf(methods, { memoryBytes: pick(300_000, 1e8) });
    const state = client();
    using link = state.link;
    const settle = async () => {
      await clock.pass(5_000);
      equal(await until(link.call("test.echo_plain", 1)), 1);
      await clock.pass(100);
      return countsOf([link, gateways], lasting, [clock]);
    };
    const before = await settle();
    for (let i = 0; i < 60; i++) {
      const stop = new AbortController();
      const wait = {
        signal: stop.signal,
        timeoutMs: pick(1, 20, 1_000),
        isOnce: pick(true, false),
        isUrgent: pick(true, false),
      };
      link
        .call(`test.${pick("unknown", ...Object.keys(methods))}`, new Uint8Array(pick(1, 100_000)), wait)
        .catch(() => {});
      clock.wake(clock.now() + pick(0, 2, 30, 2_000), () => stop.abort());
      if (i % 5 === 0) await clock.pass(pick(0, 1, 50));
      if (seed % 2 === 0 && i % 25 === 20) state.wire.cut();
    }
    t.deepEqual(await settle(), before, `seed ${seed}`);
  }
});

test("a link connects again after any failed call of its dialer", async (t) => {
  const problems = await failEveryCall(async (ports) => {
    const { client, connect, clock, until, gateways } = gatewaysOf({ echo });
    using link = client(ports.watch("dialer", { dial: async () => connect().near })).link;
    for (const next of ["started", "recovered", "heal"]) {
      equal(await until(link.call("test.echo", 1)), 1);
      ports[next]();
      gateways[0].dismiss(new Error("cut"));
      await clock.pass(10);
    }
  });
  t.deepEqual(problems, []);
});
