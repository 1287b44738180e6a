import test from "ava";
import { WriteBacklog } from "../../src/core/calls/write-backlog.ts";

/** An entry that a link of 1,000 bytes per second carries in this time. */
const entryFor = (ms) => ({ key: "", value: new Uint8Array(ms - 64) });
const refuses = (backlog, now, timeoutMs = 1_000, nodes = "sab") =>
  backlog.refuses({ timeoutMs, deadline: now + timeoutMs, needed: 2 }, [...nodes], 2, now);

test("a write is refused only if a majority lies behind thin links on which writes have really waited", (t) => {
  const rates = { a: 1_000, b: 1_000 };
  const backlog = new WriteBacklog((node) => rates[node]);
  for (const node of "abc") backlog.add(node, [entryFor(2_000)], 0);
  t.false(refuses(backlog, 249));
  t.false(refuses(backlog, 250, 1_000, "sac"), "the link to c is not the limit");
  t.true(refuses(backlog, 250));
});

test("an overload halves the wait, except for more patient callers, and ends after a calm time", (t) => {
  const backlog = new WriteBacklog(() => 1_000);
  const fill = (ms, now) => [..."ab"].map((node) => backlog.add(node, [entryFor(ms)], now));
  const first = fill(900, 0);
  t.false(refuses(backlog, 300));
  const second = fill(200, 300);
  t.true(refuses(backlog, 300));
  // A late reply may follow the silence of its node.
  for (const end of [...second, ...second]) end();
  t.deepEqual([refuses(backlog, 400), refuses(backlog, 400, 1_600)], [true, false]);
  for (const end of first) end();
  t.false(refuses(backlog, 500));
  fill(900, 2_400);
  t.false(refuses(backlog, 2_700));
});
