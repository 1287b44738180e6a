import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { main } from "../../src/command/main.ts";
import {
  checkConvergence,
  checkCounter,
  checkLinearizable,
  checkLogSessions,
  checkSet,
  checkTransactions,
  checkUniqueIds,
  checkVersionSessions,
  formatHistory,
  HistoryError,
  kv,
  type Operation,
  parseHistory,
  readHistory,
} from "../../src/index.ts";

const put = (process: number, outcome: "ok" | "unknown"): Operation => {
  const call = { process, invokedAt: process, input: { op: "put", key: "é", value: process } };
  return outcome === "ok"
    ? { ...call, completedAt: process + 1, output: null, outcome }
    : { ...call, outcome };
};
const get = (process: number, outcome: "ok" | "unknown", output?: unknown): Operation => {
  const call = { process, invokedAt: process, input: { op: "get", key: "é" } };
  return outcome === "ok" ? { ...call, completedAt: process + 1, output, outcome } : { ...call, outcome };
};
const right = [put(1, "ok"), get(2, "ok", 1), put(3, "unknown")];

async function check(t: { teardown(undo: () => Promise<void>): void }, bytes: string | Uint8Array) {
  const folder = temporaryFolder(t);
  const file = join(folder, "history.jsonl");
  await writeFile(file, bytes);
  let said = "";
  const write = (text: string): void => {
    said += text;
  };
  return { status: await main([file], { out: write, error: write }), said };
}

const nothing: Readonly<Record<string, readonly [history: readonly Operation[], why: RegExp]>> = {
  "an empty history": [[], /nothing was checked: the history is empty/],
  "writes of unknown outcome": [
    [put(1, "unknown"), put(2, "unknown")],
    /nothing was checked: no operation completed \(completed: 0 of 2 put\)/,
  ],
  "only writes, as all reads failed": [
    [put(1, "ok"), get(2, "unknown"), get(3, "unknown")],
    /nothing was checked: no output could have been wrong \(completed: 1 of 1 put, 0 of 2 get\)/,
  ],
};

for (const [what, [history, why]] of Object.entries(nothing))
  test(`${what}: the command fails and the report says that nothing was checked`, async (t) => {
    const { status, said } = await check(t, formatHistory(history));
    t.is(status, 3);
    t.regex(said, why);
    const { judged, verdict } = checkLinearizable(history, kv as never);
    t.is(verdict, "linearizable", "by definition");
    t.is(judged.answers, 0);
    t.regex(judged.story, why);
  });

test("a run without violations prints what was checked", async (t) => {
  const { status, said } = await check(t, formatHistory(right));
  t.is(status, 0);
  t.regex(said, /^linearizable \(3 operations, .*\ncompleted: 1 of 2 put, 1 of 1 get\n/);
  t.regex(said, /not completed: 1 operations \(was the recording interrupted\?\)/);
});

test("kinds of operations and clients without any result are listed", async (t) => {
  const cas = { process: "z", invokedAt: 9, completedAt: 10, input: { op: "cas", key: "é", from: 1, to: 2 } };
  const unanswered = [cas, { ...cas, invokedAt: 11, completedAt: 12 }].map((call) => ({
    ...call,
    outcome: "unknown" as const,
  }));
  const { status, said } = await check(t, formatHistory([...right, ...unanswered]));
  t.is(status, 0);
  t.regex(said, /NOT CHECKED: none of 2 cas operations completed/);
  t.regex(said, /no completed operations: process z\n/);
});

test("every check counts the outputs that it has checked", (t) => {
  const at = (index: number) => ({
    process: index,
    invokedAt: index,
    completedAt: index + 1,
    outcome: "ok" as const,
  });
  const add = { ...at(0), input: { op: "add", value: 1, by: 1 }, output: null } as never;
  const read = (output: unknown) => ({ ...at(1), input: { op: "read" }, output }) as never;
  const version = { object: "x", type: "read", version: 1 } as const;
  const log = { object: "x", type: "read", ids: [], ordered: true } as const;
  const steps = [["r", "x", []]] as never;
  const checks: Readonly<Record<string, readonly [none: Judging, one: Judging]>> = {
    set: [checkSet([add]), checkSet([add, read([1])])],
    counter: [checkCounter([add]), checkCounter([add, read(1)])],
    ids: [checkUniqueIds([]), checkUniqueIds([add])],
    convergence: [
      checkConvergence([read(1)], { settledAt: 9, subject: () => "x" }),
      checkConvergence([read(1)], { settledAt: 0, subject: () => "x" }),
    ],
    versions: [checkVersionSessions([add], () => undefined), checkVersionSessions([add], () => version)],
    logs: [checkLogSessions([add], () => undefined), checkLogSessions([add], () => log)],
    transactions: [
      checkTransactions([], { model: "list-append" }),
      checkTransactions([{ ...at(0), input: steps, output: steps }], { model: "list-append" }),
    ],
  };
  for (const [name, [none, one]] of Object.entries(checks)) {
    t.is(none.judged.answers, 0, name);
    t.regex(none.judged.story, /^nothing was checked/, name);
    t.is(one.judged.answers, 1, name);
    t.notRegex(one.judged.story, /nothing/, name);
  }
});

interface Judging {
  readonly judged: { readonly answers: number; readonly story: string };
}

const text = formatHistory(right);
const utf16 = Buffer.from(text, "utf16le");
const saved: Readonly<Record<string, Uint8Array>> = {
  "UTF-8": Buffer.from(text),
  "UTF-8 with a byte-order mark": Buffer.from(`\uFEFF${text}`),
  "CRLF line ends": Buffer.from(text.replaceAll("\n", "\r\n")),
  "UTF-16 without a byte-order mark": utf16,
  "UTF-16 with a byte-order mark": Buffer.from(`\uFEFF${text}`, "utf16le"),
  "big-endian UTF-16": Buffer.from(`\uFEFF${text}`, "utf16le").swap16(),
  "big-endian UTF-16 without a byte-order mark": Buffer.from(utf16).swap16(),
};

for (const [how, bytes] of Object.entries(saved))
  test(`a file in ${how} is read`, async (t) => {
    t.deepEqual(parseHistory(bytes), right);
    for (const size of [1, 3, 100]) {
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
        bytes.subarray(i * size, (i + 1) * size),
      );
      t.deepEqual(await readHistory(pieces), right);
    }
    t.is((await check(t, bytes)).status, 0);
  });

test("invalid text and UTF-16 decoded as UTF-8 cause an error that says what to do", async (t) => {
  const latin = await check(t, Buffer.from(text, "latin1"));
  t.is(latin.status, 3);
  t.regex(latin.said, /not valid utf-8: save it as UTF-8/);
  t.throws(() => parseHistory(utf16.toString("utf8")), { instanceOf: HistoryError, message: /UTF-16/ });
  t.is((await check(t, "{")).status, 3);
});
