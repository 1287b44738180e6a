// The application that runs in the worlds.
import { defineObject, type ObjectContext } from "../src/index.ts";
import { defineWorkflow, type StepOptions, WorkflowCancelledError } from "../src/workflows/index.ts";
import type { Observer } from "./observer.ts";
import { defineRepairs } from "./repairs.ts";

export interface Surroundings {
  readonly observer: Observer;
  readonly pause: (ms: number) => Promise<void>;
}

/** Version 1 stores the value itself, and version 2 its negative. So a migration that is skipped or repeated changes the value. */
interface Cell {
  stored: number | null;
  touches: number;
}

/** A register. Each value is also an item and a broadcast, and each method returns the value that it has found. */
function defineCell({ observer, pause }: Surroundings, version: 1 | 2) {
  const convert = (value: number | null) => (value === null || version === 1 ? value : -value);
  const read = async (object: ObjectContext<Cell>, takesMs: number): Promise<number | null> => {
    const found = convert(object.state.stored);
    if (takesMs > 0) await pause(takesMs);
    return found;
  };
  const write = (object: ObjectContext<Cell>, value: number): void => {
    object.state.stored = convert(value);
    object.items.add(value);
    object.broadcast(value);
  };
  return defineObject({
    initial: { stored: null, touches: 0 } as Cell,
    version,
    migrate(state: Cell, from: number): Cell {
      observer.expect(from === 1 && version === 2, `version ${version} migrates a state of version ${from}`);
      return { ...state, stored: convert(state.stored) };
    },
    methods: {
      get: (object, _: number, takesMs: number) => read(object, takesMs),
      async set(object, value: number, takesMs: number) {
        const found = await read(object, takesMs);
        write(object, value);
        return found;
      },
      async throw(object, value: number, takesMs: number): Promise<never> {
        const found = await read(object, takesMs);
        write(object, value);
        throw new Error(`found ${found}`);
      },
      async delete(object, _: number, takesMs: number) {
        const found = await read(object, takesMs);
        object.delete();
        return found;
      },
      /** Changes the object, but not the register. */
      async touch(object) {
        object.state.touches++;
        const items = (await object.items.page({ limit: 1_000 })).map(({ value }) => value);
        return { value: convert(object.state.stored), items, sequence: object.sequence };
      },
    },
  });
}

interface Reminders {
  pending: { id: number; at: number; fails: number }[];
  done: number[];
}

/** Several reminders share the object's alarm. */
function defineReminders({ observer }: Surroundings) {
  const arm = (object: ObjectContext<Reminders>): void => {
    const [next] = object.state.pending.sort((a, b) => a.at - b.at);
    if (next) object.setAlarm({ at: next.at });
  };
  return defineObject({
    initial: { pending: [], done: [] } as Reminders,
    methods: {
      add(object, id: number, afterMs: number, fails: number) {
        object.state.pending.push({ id, at: Math.ceil(object.now) + afterMs, fails });
        arm(object);
      },
      read: (object) => object.state,
      arm,
    },
    onAlarm(object) {
      const next = object.state.pending.shift();
      if (next === undefined) return observer.expect(false, `${object.name} has an alarm that was not set`);
      observer.expect(object.now >= next.at, `reminder ${next.id} rings ${next.at - object.now} ms early`);
      if (observer.count(`reminder ${next.id}`) <= next.fails) throw new Error("not this time");
      object.state.done.push(next.id);
      observer.rung.add(next.id);
      arm(object);
    },
  });
}

export interface Order {
  readonly takesMs: number;
  readonly sleepMs: number;
  /** The number of times that the first step throws. */
  readonly fails: number;
  readonly hasChild: boolean;
  /** Whether a step fails for good, and is undone. */
  readonly hasRefund: boolean;
}

/**
 * Each execution of a step has another result, and each step is told the results before it. So a result that was used, but not
 * recorded, shows when a later step runs again, and in the result of the run.
 */
function defineWorkflows({ observer, pause }: Surroundings) {
  const retries = { attemptsMax: 101, backoffMs: 50 };
  const work =
    (id: string, step: string, before: readonly string[], takesMs: number, fails = 0) =>
    async ({ idempotencyKey: key }: { idempotencyKey: string }) => {
      observer.agree(`the key of step ${step} of ${id}`, key);
      for (const [i, result] of before.entries()) observer.agree(`result ${i} of ${id}`, result);
      const execution = observer.count(`${step} of ${id}`);
      const run = observer.runs.get(id)!;
      observer.expect(!observer.isCalm || execution <= fails + 1, `step ${step} of ${id} was repeated`);
      observer.expect(
        !observer.isCalm || run.running === 0,
        `step ${step} of ${id} began beside another step`,
      );
      if (step === "refund") run.refund ??= "begun";
      run.running++;
      await pause(takesMs);
      run.running--;
      if (execution <= fails) throw new Error("not this time");
      if (step === "refund") run.refund = "done";
      if (step === "last") run.hasRunLastStep = true;
      return `${step} ${execution}`;
    };
  const child = defineWorkflow({
    run: (run, parent: string) => run.step("child", work(parent, "child", [], 20), retries),
  });
  const order = defineWorkflow({
    async run(run, { takesMs, sleepMs, fails, hasChild, hasRefund }: Order) {
      const results: string[] = [];
      const step = async (name: string, fails = 0, options: StepOptions = retries): Promise<number> =>
        results.push(await run.step(name, work(run.id, name, [...results], takesMs, fails), options));
      try {
        if (hasRefund)
          await run
            .step("ship", () => Promise.reject(new Error("sold out")), { attemptsMax: 1 })
            .catch((error) => {
              if (error instanceof WorkflowCancelledError) throw error;
              return run.step("refund", work(run.id, "refund", [], takesMs, 1), {
                ...retries,
                cleanup: true,
              });
            });
        await step("first", fails);
        await step("second");
        const race = new AbortController();
        const early = await Promise.race([
          run.sleep("sleep", sleepMs, { signal: race.signal }),
          run.waitForEvent<string>("event", { signal: race.signal }),
        ]);
        race.abort();
        if (hasChild) results.push(await run.child<string>("child", "child", run.id));
        results.push(early ?? (await run.waitForEvent<string>("event")));
      } catch (error) {
        if (!(error instanceof WorkflowCancelledError)) throw error;
      }
      await step("last", 0, run.isCancelled ? { ...retries, cleanup: true } : retries);
      return results;
    },
  });
  /** Is deleted at once. Only one call starts it, so a second start is that call's retry. */
  const brief = defineWorkflow({
    keepMs: 1_000,
    async run(run, sentAt: Date) {
      const seen = await run.step("note", ({ idempotencyKey: key }) => {
        observer.agree(`the key of ${run.id}`, key);
        return new Map([[1n, sentAt]]);
      });
      observer.expect(seen.get(1n)?.getTime() === 0, `${run.id} has lost a value`);
    },
  });
  return { order, child, brief };
}

/** Transfers that cross wait for each other, until one of them or both give up. */
function defineAccount({ pause }: Surroundings) {
  return defineObject({
    initial: 0,
    methods: {
      async transfer(object, to: string, amount: number, takesMs: number): Promise<void> {
        object.state -= amount;
        await pause(takesMs);
        await object.call("account", to, "deposit", [amount]);
      },
      deposit: (object, amount: number) => (object.state += amount),
    },
  });
}

export function defineAll(surroundings: Surroundings, version: 1 | 2) {
  const cell = defineCell(surroundings, version);
  return {
    cell,
    account: defineAccount(surroundings),
    reminders: defineReminders(surroundings),
    ...defineWorkflows(surroundings),
    ...defineRepairs(surroundings),
  };
}

export type Types = ReturnType<typeof defineAll>;
