// Runs that fail and are retried, that wait for limits, that stream, and that continue as new ones, with their checks.
import type { Wait } from "@coterie/host";
import type { Objects } from "../src/index.ts";
import { defineWorkflow, type RunStreamEvent, runsOf } from "../src/workflows/index.ts";
import { type ReadRun, scanRuns } from "../src/workflows/search/run-index.ts";
import type { Job, Observer } from "./observer.ts";

interface Surroundings {
  readonly observer: Observer;
  readonly pause: (ms: number) => Promise<void>;
}

const limits = { concurrencyMax: 2, keyConcurrencyMax: 1, rateMax: 3, rateWindowMs: 300 };
const chunks = 3;

export function defineRepairs({ observer, pause }: Surroundings) {
  const job = defineWorkflow({
    ...limits,
    async run(run, given: Job): Promise<number> {
      const { name, key, takesMs, hasChild } = given;
      const what = `${name}${hasChild ? "" : " without a child"}`;
      const said = await run.step(
        "talk",
        async (step) => {
          const execution = observer.count(`talk of ${what}`);
          observer.agree(`the key of talk of ${what}`, step.idempotencyKey);
          await checkSlots(step.objects, observer, run.id, step.attempt);
          for (let i = 0; i < chunks; i++) {
            void step.write(`${execution}.${i}`);
            await pause(takesMs);
            if (execution === 1 && i === 1) step.postpone(50);
          }
          return execution;
        },
        { attemptsMax: 101, backoffMs: 50 },
      );
      // A result is committed together with the next step. Until then, a node that has lost the run may see another one.
      const agree = (): void => observer.agree(`the result of talk of ${what}`, said);
      const check = (step: { idempotencyKey: string }): void => {
        agree();
        observer.agree(`the key of check of ${name}`, step.idempotencyKey);
        if (!observer.fixed.has(name)) throw new Error("not fixed");
      };
      if (hasChild) await run.child("part", "job", { ...given, hasChild: false }, { key });
      else await run.step("check", check, { attemptsMax: 1 });
      agree();
      // The run may leave the memory here, and is then replayed after its retry.
      await run.sleep("rest", 400);
      return said;
    },
    onFailure: ({ id }) => void observer.reported.add(id),
  });
  const loop = defineWorkflow({
    stepsMax: 2,
    async run(run, before: readonly number[]): Promise<readonly number[]> {
      const value = await run.waitForEvent<number | null>("value");
      if (value === null) return before;
      await run.step("note", ({ idempotencyKey: key }) => {
        observer.agree(`the key of round ${before.length}`, key);
        observer.agree(`the round of key ${key}`, before.length);
      });
      return run.continueAsNew([...before, value]);
    },
  });
  return { job, loop };
}

/** Attempts may overlap during a partition, so this checks the stored slots, at one revision. */
async function checkSlots(objects: Objects, observer: Observer, id: string, attempt: number): Promise<void> {
  const runs: ReadRun[] = (await scanRuns(objects, "job", {}).next()).value;
  const keys: (string | undefined)[] = [];
  for (const { id: other, run } of runs) {
    const isHeld = run.slot?.status === "held";
    const [step] = run.open;
    if (isHeld) keys.push(run.limitKey);
    if (other === id && step?.name === "talk" && step.attempts === attempt && step.state !== "backing-off")
      observer.expect(isHeld || run.status !== "running", `${id} works without a slot`);
  }
  observer.expect(
    keys.length <= limits.concurrencyMax && new Set(keys).size === keys.length,
    `the keys ${keys} have slots`,
  );
}

type Repairs = Objects<ReturnType<typeof defineRepairs>>;

/** Retries the job if it has failed. Resolves with its state before that. */
async function repair(objects: Repairs, observer: Observer, { name, ending }: Job, wait: Wait) {
  const run = objects.get("job", name, wait);
  const found = await runsOf(objects).get("job", name, wait);
  if (found?.status !== "failed") return found;
  observer.fixed.add(name);
  const child = ending === "retry child" ? found.steps.at(-1)?.child : undefined;
  await (child ? objects.get("job", child.id, wait) : run).retry();
  return found;
}

/** Every reader must get the same event for each cursor. */
async function readStream(
  objects: Repairs,
  observer: Observer,
  name: string,
  wait: Wait,
): Promise<RunStreamEvent[]> {
  const events: RunStreamEvent[] = [];
  for await (const event of runsOf(objects).stream("job", name, { signal: wait.signal })) {
    observer.agree(`event ${events.length} of ${name}`, JSON.stringify(event));
    events.push(event);
  }
  return events;
}

export async function performJob(
  objects: Repairs,
  { observer, pause }: Surroundings,
  job: Job,
  wait: Wait,
): Promise<void> {
  const run = objects.get("job", job.name, wait);
  observer.jobs.set(job.name, observer.jobs.get(job.name) ?? { job, isConfirmed: false });
  await run.start(job, { key: job.key, tags: [job.name] });
  observer.jobs.get(job.name)!.isConfirmed = true;
  if (job.ending === "force")
    return void (await pause(2 * job.takesMs).then(() => run.cancel("now", { force: true })));
  void readStream(objects, observer, job.name, {})
    .then(() => repair(objects, observer, job, {}))
    .catch(() => {});
}

export async function feedLoop(
  objects: Repairs,
  observer: Observer,
  value: number,
  wait: Wait,
): Promise<void> {
  await objects.get("loop", "loop", wait).start([]);
  await objects.call("loop", "loop", "send", ["value", value], { ...wait, id: `${value}` });
  if (!observer.isLoopEnding) observer.fed.add(value);
}

export async function auditJob(
  objects: Repairs,
  observer: Observer,
  name: string,
  wait: Wait,
): Promise<boolean> {
  const { job, isConfirmed } = observer.jobs.get(name)!;
  const found = await repair(objects, observer, job, wait);
  observer.expect(found !== null || !isConfirmed, `${name} was confirmed, but does not exist`);
  if (found === null) return true;
  if (found.status !== "completed" && found.status !== "cancelled") return false;
  const { runs } = await runsOf(objects).search({ type: "job", tags: [name], status: found.status, ...wait });
  observer.expect(runs.length === 1, `the search has found ${name} ${runs.length} times`);
  if (found.status === "cancelled") {
    observer.expect(job.ending === "force", `${name} was cancelled`);
    return true;
  }
  const events = await readStream(objects, observer, name, {});
  const said = events
    .slice(events.findLastIndex(({ type }) => type !== "chunk") + 1)
    .map((event) => "value" in event && event.value);
  const isFrom = (execution: unknown): boolean => said.every((chunk, i) => chunk === `${execution}.${i}`);
  const isComplete = isFrom(found.output) && said.length === chunks;
  const isLost = found.steps[0]!.lostAttempts !== undefined || observer.lostTalks.has(name);
  if (isLost && !isComplete) observer.exceptions.push("result-of-lost-attempt");
  observer.expect(
    isComplete || (isLost && isFrom(Number.parseInt(`${said[0]}`, 10))),
    `${name} has the result ${found.output}, and the stream ${JSON.stringify(events)}`,
  );
  return !found.retries || observer.reported.has(name);
}

export async function auditLoop(objects: Repairs, observer: Observer, wait: Wait): Promise<boolean> {
  const run = objects.get("loop", "loop", wait);
  observer.isLoopEnding = true;
  const found = await runsOf(objects).get("loop", "loop", wait);
  if (found?.status === "running" && !found.events.length) await run.send("value", null);
  if (found?.status === "running" || found?.status === "blocked") return false;
  const values = found?.output ?? [];
  const isRight =
    new Set(values).size === values.length && [...observer.fed].every((value) => values.includes(value));
  observer.expect(isRight, `the loop got ${[...observer.fed]}, and is ${JSON.stringify(found)}`);
  const { entries } = await objects.store.range({ prefix: `${objects.prefix}data/loop/loop\0i` }, wait);
  observer.expect(entries.length <= 2 * values.length + 6, `the loop keeps ${entries.length} items`);
  return true;
}
