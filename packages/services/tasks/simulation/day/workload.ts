import type { Random } from "@coterie/host";
import { pick } from "@coterie/simulation";
import type { NewTask, TasksHandle } from "../../src/index.ts";
import type { Added, Job } from "./history.ts";
import type { Surroundings } from "./program.ts";

const kinds = ["plain", "keys", "keys", "delay", "date", "priorities", "batch", "flow"] as const;

/** Adds a few tasks of one kind, and records those that are confirmed. `wall` is the time on the clock of the process. */
export async function addTasks(
  tasks: TasksHandle,
  wall: number,
  random: Random,
  around: Surroundings,
): Promise<void> {
  const { history, now, settings } = around;
  const { leaseMs } = settings;
  const askedAt = now();
  const job = (longestMs: number = random.float() < 0.2 ? 2 * leaseMs : leaseMs / 5): Job => ({
    name: "added",
    takesMs: random.between(0, longestMs),
    fails: random.float() < 0.1 ? 1 : 0,
    heedsSignal: random.float() < 0.5,
  });
  const several = (length: number): NewTask[] =>
    Array.from({ length }, () => ({ name: "job", input: job() }));
  const kind = pick(random, kinds);
  const record = (id: number, about: Partial<Added> = {}): void => {
    history.added.push({ id, confirmedAt: now(), dueAt: askedAt, ...about });
    history.count(`added: ${kind}`);
  };
  const key = pick(random, ["ann", "bob", "cleo", "dan", "eve"]);
  const delayMs = random.between(0, settings.durationMs / 12);
  const dueAt = askedAt + delayMs;
  switch (kind) {
    case "plain":
      return record(await tasks.add("job", job()));
    case "keys":
      for (let i = 0; i < 2; i++) record(await tasks.add("job", job(), { key }), { key });
      return;
    case "delay":
      return record(await tasks.add("job", job(), { key, delayMs }), { dueAt });
    case "date":
      return record(await tasks.add("job", job(), { at: new Date(wall + delayMs) }), { dueAt });
    case "priorities":
      for (let i = 0; i < 4; i++) {
        const priority = Math.floor(random.between(0, 5));
        record(await tasks.add("ranked", job(leaseMs / 10), { priority }), { priority });
      }
      return;
    case "batch":
      for (const { id } of await tasks.addAll(several(3))) record(id);
      return;
    case "flow": {
      const flow = await tasks.addFlow({ name: "job", input: job(), children: several(2) });
      for (const { id } of flow.children) record(id);
      return record(flow.id, { children: flow.children.map(({ id }) => id) });
    }
  }
}
