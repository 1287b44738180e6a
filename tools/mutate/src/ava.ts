// Replaces the module `ava` in a worker. Collects a file's tests, so that they can run again for each mutant.
import { join } from "node:path";
import { pathToFileURL } from "node:url";

type Run = (t: unknown) => unknown;

/** A test of a test file. */
export interface CollectedTest {
  readonly title: string;
  readonly file: string;
  /** Runs the test once. */
  run(): Promise<{ readonly passed: boolean }>;
}

interface AvaTest {
  run(): Promise<{ readonly passed: boolean }>;
}

// Uses AVA's own class for tests, so that all assertions behave as in AVA's test runner.
const avaTest = join(import.meta.dirname, "../../../node_modules/ava/lib/test.js");
const { default: Test } = (await import(pathToFileURL(avaTest).href)) as {
  readonly default: new (options: object) => AvaTest;
};

export const collected: CollectedTest[] = [];
let file = "";
let before: Run[] = [];

/** Sets the file to which the next collected tests belong. */
export function begin(name: string): void {
  file = name;
  before = [];
}

function create(title: string, fn: Run, context: Record<string, unknown>): AvaTest {
  return new Test({
    fn,
    title,
    metadata: {},
    contextRef: {
      get: () => context,
      set: (value: Record<string, unknown>) => Object.assign(context, value),
      copy: () => context,
    },
    failWithoutAssertions: false,
    notifyTimeoutUpdate: () => {},
  });
}

function test(title: string, fn: Run | { readonly exec: Run }, ...args: unknown[]): void {
  const run = (typeof fn === "function" ? fn : fn.exec) as (t: unknown, ...args: unknown[]) => unknown;
  const hooks = before;
  collected.push({
    title,
    file,
    run: async () => {
      const context = {};
      for (const hook of hooks) await create("before", hook, context).run();
      return create(title, (t) => run(t, ...args), context).run();
    },
  });
}

const ignored: object = Object.assign(() => {}, {
  always: () => {},
  skip: () => {},
  skipIf: () => ignored,
  runIf: () => ignored,
});
const beforeTests = (hook: Run): void => {
  before.push(hook);
};

export default Object.assign(test, {
  serial: test,
  macro: (fn: Run) => fn,
  before: beforeTests,
  beforeEach: beforeTests,
  after: ignored,
  afterEach: ignored,
  skip: ignored,
  skipIf: (isSkipped: boolean): object => (isSkipped ? ignored : test),
  runIf: (isRun: boolean): object => (isRun ? test : ignored),
  todo: ignored,
  failing: ignored,
});
