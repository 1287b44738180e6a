// What the tests of retries share.
import type { ExecutionContext } from "ava";
import { defineWorkflow, type WorkflowStep } from "../../src/workflows/index.ts";
import { resultOf } from "./runs.ts";
import { testObjects } from "./test-objects.ts";

export const once = { attemptsMax: 1 };
export const marked = { cleanup: true };

/** Steps that note their names and keys, and fail while their name is in `broken`. */
export function bench(...names: string[]) {
  const broken = new Set(names);
  const log: string[] = [];
  const keys: Record<string, string[]> = {};
  const step = (run, name: string, options = {}) =>
    run.step(
      name,
      ({ idempotencyKey: key }: WorkflowStep) => {
        log.push(name);
        keys[name] = [...(keys[name] ?? []), key];
        if (broken.has(name)) throw new Error(`${name} is broken`);
        return name;
      },
      { ...once, ...options },
    );
  return { broken, log, step, keysOf: (name: string) => new Set(keys[name]).size };
}

export const defined = (runs) =>
  Object.fromEntries(
    Object.entries(runs).map(([type, run]) => [
      type,
      defineWorkflow(typeof run === "function" ? { run } : run),
    ]),
  );

/** Starts the run "1" of the workflow `flow`, and lets it go as far as it can. */
export async function started(t: ExecutionContext, runs, input?, options = {}) {
  const objects = await testObjects(defined(runs), options);
  t.teardown(() => objects[Symbol.asyncDispose]());
  const flow = objects.get("flow", "1");
  const inspect = async () => {
    await objects.advance(0);
    return flow.inspect();
  };
  await flow.start(input);
  await objects.advance(0);
  return { objects, flow, inspect, result: () => resultOf(objects, "flow", "1") };
}

export const undoing = (undo) => async (error) => {
  await undo();
  throw error;
};
export const childAt = async (objects, run, type: string) =>
  objects.get(type, (await run.inspect()).steps.find(({ child }) => child).child.id);
