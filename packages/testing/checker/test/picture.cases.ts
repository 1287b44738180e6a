import test from "ava";
import type { Operation } from "../src/history/operation.ts";
import { checkLinearizable } from "../src/linearizability/check.ts";
import { type KvInput, type KvOutput, kv } from "../src/models/kv.ts";
import { drawLinearizability } from "../src/picture/linearizability.ts";
import { linearizableHistory, withStaleRead } from "./support/histories.ts";

const count = (text: string, what: RegExp): number => text.match(what)?.length ?? 0;

test("the violation is marked, and the order before it is numbered", (t) => {
  const history = withStaleRead(linearizableHistory({ seed: 1, operations: 60, clients: 4, keys: 1 }), 0.6);
  const report = checkLinearizable(history, kv);
  const html = drawLinearizability(history, kv, report);
  const breaking = history[report.violation!.blocked!]!;
  t.is(count(html, /class="bar blocked/g), 1);
  t.is(count(html, /class="bar /g), 60);
  t.is(count(html, /<circle /g), report.violation!.order.length);
  t.true(html.includes(`operation ${report.violation!.blocked} of process ${breaking.process}`));
  t.true(html.includes(`completed at ${breaking.completedAt}`));
});

test("every point of the order is inside its bar", (t) => {
  const history = linearizableHistory({ seed: 2, operations: 80, clients: 5, keys: 1, unknown: 0.05 });
  const html = drawLinearizability(history, kv, checkLinearizable(history, kv));
  const bars = [...html.matchAll(/class="bar[^"]*" style="left:(\d+)px;top:(\d+)px;width:(\d+)px"/g)];
  const points = [...html.matchAll(/<circle cx="(\d+)" cy="(\d+)"/g)];
  t.true(points.length > 70);
  for (const [, x, y] of points) {
    const inside = bars.some(([, left, top, width]) => {
      return top === y && Number(x) >= Number(left) && Number(x) <= Number(left) + Number(width);
    });
    t.true(inside, `${x},${y}`);
  }
});

test("text from the history is escaped, and the page loads no resources", (t) => {
  const evil = '</title><script>alert("1")</script>';
  const input: KvInput = { op: "get", key: evil };
  const history: Operation<KvInput, KvOutput>[] = [
    { process: evil, invokedAt: 0, completedAt: 1, input, output: evil, outcome: "ok" },
  ];
  const html = drawLinearizability(history, kv, checkLinearizable(history, kv), { title: evil });
  t.false(html.includes("<script>alert"));
  t.is(count(html, /<script/g), 1);
  t.false(/(?:src|href)=|url\(|https?:/.test(html));
});

test("only the operations around the violation of a large history are drawn", (t) => {
  const history = withStaleRead(linearizableHistory({ seed: 3, operations: 3000, clients: 5, keys: 1 }), 0.5);
  const html = drawLinearizability(history, kv, checkLinearizable(history, kv), { operationsMax: 50 });
  t.is(count(html, /class="bar /g), 50);
  t.is(count(html, /class="bar blocked/g), 1);
  t.true(html.includes("2950 of the 3000 operations"));
});

test("undecided and empty histories can be drawn", (t) => {
  const { access: _, ...searched } = kv;
  const history = linearizableHistory({ seed: 4, operations: 100, clients: 30, keys: 1 });
  const report = checkLinearizable(history, searched, { budget: { steps: 2000 } });
  t.is(report.verdict, "unknown");
  t.true(drawLinearizability(history, searched, report).includes("the result is undecided"));
  t.true(drawLinearizability([], kv, checkLinearizable([], kv)).includes("has no operations"));
});

test("the picture shows the illegal part with the state before its violation, whichever part comes first", (t) => {
  const at = (time: number, input: KvInput, output: unknown) => {
    return { process: 1, invokedAt: time, completedAt: time + 1, input, output, outcome: "ok" as const };
  };
  const history = [
    at(0, { op: "get", key: "a" }, null),
    at(2, { op: "put", key: "b", value: 1 }, null),
    at(4, { op: "append", key: "b", value: "2" }, null),
    at(6, { op: "get", key: "b" }, 1),
  ];
  t.regex(
    drawLinearizability(history, kv, checkLinearizable(history, kv)),
    /3 operations on &quot;b&quot;.*until operation 3.*2 operations and ends in the state &quot;12&quot;/s,
  );
});
