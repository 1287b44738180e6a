import type { Clock } from "@coterie/host";
import test from "ava";
import { type Scan, Scans } from "../src/scans.ts";

/** Scans on a clock that only the test and the steps move. Only the pause between two steps ever ends. */
function stage(): { scans: Scans; pass: (ms: number) => void } {
  let now = 0;
  const clock: Clock = {
    now: () => now,
    wall: () => now,
    wake(at, fn) {
      if (at <= now + 1) queueMicrotask(fn);
      return () => {};
    },
  };
  const pass = (ms: number): void => {
    now += ms;
  };
  return { scans: new Scans(clock), pass };
}

test("a long scan goes on with each request, and its result is shown while it is repeated", async (t) => {
  const { scans, pass } = stage();
  let passes = 0;
  async function* scan(): Scan<string> {
    const mine = ++passes;
    for (let step = 1; step < 5; step++) {
      pass(60);
      yield `${mine}.${step}`;
    }
    return `all ${mine}`;
  }
  const next = async (): Promise<string> => {
    const { found, isFinished } = await scans.advance("key", scan);
    return `${found}${isFinished ? "" : "…"}`;
  };
  const seen = [await next()];
  pass(30_000);
  for (let i = 0; i < 5; i++) seen.push(await next());
  t.deepEqual(seen, ["1.2…", "1.4…", "all 1", "all 1", "all 1", "all 2"]);
  pass(6_000);
  t.is(await next(), "3.2…", "a user who comes back gets no old result");
});

test("an error of a scan reaches the request, and the next request begins again", async (t) => {
  const { scans } = stage();
  async function* failing(): Scan<number> {
    yield 1;
    throw new Error("No leader.");
  }
  async function* working(): Scan<number> {
    yield 1;
    return 2;
  }
  await t.throwsAsync(scans.advance("key", failing), { message: "No leader." });
  t.like(await scans.advance("key", working), { found: 2, isFinished: true });
});
