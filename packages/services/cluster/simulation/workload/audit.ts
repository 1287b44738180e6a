// Compares what the callers were told with what the cluster has stored.
import { type Operation, type RegisterCall, registers } from "@coterie/simulation";
import { acceptsWork, batchOf, type Call, type Contents, registerOf, textOf } from "./calls.ts";

export type History = readonly Operation<Call>[];

interface Locked {
  readonly count: number;
  readonly token: number;
}

/** An error tells only about its own step, and these calls have several. */
const severalSteps: readonly Call["op"][] = ["erase", "lease", "watch", "message", "lock", "edit"];

export const outcomeOf = ({ op }: Call, error: unknown): Operation["outcome"] =>
  (error as { mayCommit?: boolean }).mayCommit === false && !severalSteps.includes(op) ? "failed" : "unknown";

const answered = (history: History, ...kinds: Call["op"][]): History =>
  history.filter(({ input, outcome }) => outcome === "ok" && kinds.includes(input.op));

/** The calls whose work was accepted and has not ended. */
export function unfinished(history: History, finished: readonly number[]): Call[] {
  const ids = new Set(finished);
  return history.flatMap(({ input, outcome }) =>
    outcome === "ok" && acceptsWork(input) && !ids.has(input.id) ? input : [],
  );
}

/** The history as a restored cluster must show it. Its data is from some time between `from` and `to`. */
export function restoredHistory(history: History, from: number, to: number): Operation<Call>[] {
  return history.map((operation) => {
    if (operation.invokedAt > to)
      return { ...operation, outcome: "failed", completedAt: operation.invokedAt };
    // The continuous backup uploads a document up to five seconds after its change.
    const safeAt = from - (operation.input.op === "edit" ? 6_000 : 0);
    return operation.outcome === "ok" && operation.completedAt! >= safeAt
      ? { ...operation, outcome: "unknown" }
      : operation;
  });
}

/** Checks that no number was given out twice, and that numbers rise. This also holds across restores. */
export function* auditNumbers(history: History): Generator<string> {
  yield* rising("fencing token", answered(history, "lock"), (output) => (output as Locked).token);
  yield* rising("id of a job or message", answered(history, "job", "parent", "flow", "message"), Number);
  for (const puts of Map.groupBy(answered(history, "put"), ({ input }) => registerOf(input.id)).values())
    yield* rising("revision", puts, Number);
}

function* rising(
  what: string,
  operations: History,
  numberOf: (output: unknown) => number,
): Generator<string> {
  let [last, invokedAt] = [Number.NaN, Number.NEGATIVE_INFINITY];
  for (const operation of operations.toSorted((a, b) => numberOf(a.output) - numberOf(b.output))) {
    const number = numberOf(operation.output);
    if (number === last) yield `the ${what} ${number} was given out twice`;
    if (operation.completedAt! < invokedAt) yield `a lower ${what} was given out after ${number}`;
    [last, invokedAt] = [number, Math.max(invokedAt, operation.invokedAt)];
  }
}

/** Returns what is wrong. `contents` must have been read after all calls and their work had ended. */
export function* audit(history: History, contents: Contents): Generator<string> {
  for (const operation of history)
    for (const wrong of auditCall(operation, contents))
      yield `${operation.input.op} ${operation.input.id} (${operation.outcome}): ${wrong}`;
  for (const [key, { value }] of Object.entries(contents.entries))
    if (key.startsWith("app/wrong/")) yield `${key.slice("app/wrong/".length)} ${value}`;
  if (contents.messages.includes(-1)) yield "the body of a message has changed";
  const locks = history.filter(({ input, outcome }) => input.op === "lock" && outcome !== "failed");
  if (contents.counter > locks.length) yield `${locks.length} calls have counted to ${contents.counter}`;
  yield* rising("count under the lock", answered(locks, "lock"), (output) => (output as Locked).count);
  yield* auditRegisters(history, contents);
}

function* auditCall(
  { input: { op, id }, outcome, output }: Operation<Call>,
  contents: Contents,
): Generator<string> {
  const entry = (folder: string) => contents.entries[`app/${folder}/${id}`];
  const timesIn = (ids: readonly number[]): number => ids.filter((one) => one === id).length;
  const list = contents.lists[batchOf(id)] ?? [];
  const isOk = outcome === "ok";
  const effects = (times = 0): string[] =>
    times > Number(outcome !== "failed") || times < Number(isOk)
      ? [`it has taken effect ${times} times`]
      : [];
  const result = (expected: unknown): string[] =>
    isOk && output !== expected ? [`it has returned ${output} instead of ${expected}`] : [];
  switch (op) {
    case "set":
      yield* effects(entry("set")?.version);
      return yield* result(entry("set")?.revision);
    case "pair":
      yield* effects(entry("left")?.version);
      yield* result(entry("left")?.revision);
      if (JSON.stringify(entry("left")) !== JSON.stringify(entry("right"))) yield "its two keys differ";
      if (entry("left") && entry("left")!.value !== textOf(id)) yield "its value has changed";
      return;
    case "erase":
      if (outcome !== "unknown" && entry("erased")) yield "its key exists";
      return yield* result(1);
    case "lease":
      if (entry("leased")) yield "its key has outlasted its lease";
      return;
    case "watch":
      return yield* result(null);
    case "message": {
      const steps = [entry("before")?.version ?? 0, timesIn(contents.messages), entry("after")?.version ?? 0];
      if (steps[0]! < steps[1]! || steps[1]! < steps[2]!) yield `a step lacks the one before it: ${steps}`;
      return yield* steps.flatMap((times) => effects(times));
    }
    case "lock":
      if (isOk && (output as Locked).count > contents.counter)
        yield `the counter is back at ${contents.counter}`;
      return;
    case "append":
      yield* effects(timesIn(list));
      return yield* result(list.indexOf(id) + 1);
    case "run":
      return yield* result(2 * id);
    case "edit":
      if (contents.edits) yield* effects(timesIn(contents.edits));
      return;
    case "job":
    case "parent":
    case "flow":
    case "workflow": {
      const [doubled, job] = entry("done")?.value.split(" ") ?? [];
      yield* effects(entry("done")?.version);
      if (doubled !== undefined && Number(doubled) !== 2 * id) yield `its work has computed ${doubled}`;
      yield* op === "workflow" ? [...effects(timesIn(list)), ...result(true)] : result(Number(job));
    }
  }
}

/** The stored values count as the last reads. */
function auditRegisters(history: History, { entries }: Contents): string[] {
  const calls = history.flatMap(({ input: { op, id }, output, ...rest }): Operation<RegisterCall>[] => {
    const key = registerOf(id);
    if (op === "put") return [{ ...rest, input: { op, key, value: id } }];
    return op === "get" && rest.outcome === "ok" ? [{ ...rest, input: { op, key }, output }] : [];
  });
  const end =
    calls.reduce((last, { invokedAt, completedAt }) => Math.max(last, completedAt ?? invokedAt), 0) + 1;
  for (const key of new Set(calls.map(({ input }) => String(input.key)))) {
    const output = JSON.parse(entries[key]?.value ?? "null");
    calls.push({
      process: key,
      input: { op: "get", key },
      invokedAt: end,
      completedAt: end + 1,
      outcome: "ok",
      output,
    });
  }
  const wrong = registers({ get() {}, put() {} }).judge!(calls);
  return wrong === undefined ? [] : [wrong];
}
