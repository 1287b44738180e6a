// @coterie/client has its own copy of this package. Here the definitions come from a bundled copy, and the source runs them.
import { fileURLToPath } from "node:url";
import test from "ava";
import { build } from "esbuild";
import { ObjectLimitError } from "../src/index.ts";
import {
  connectTasks,
  NonRetryableError,
  StepFailedError,
  WorkflowFailedError,
} from "../src/workflows/index.ts";
import { testObjects } from "./support/memory-objects.ts";

test("copies: definitions, errors and functions of another copy work", async (t) => {
  const { outputFiles } = await build({
    stdin: {
      contents: 'export * from "./workflows/index.ts"; export * from "./errors.ts";',
      resolveDir: fileURLToPath(new URL("../src", import.meta.url)),
    },
    alias: {
      "@coterie/host": "@coterie/node-kit",
      "@coterie/host/internal": import.meta.resolve("@coterie/host/internal"),
      "@coterie/service-kit/internal": import.meta.resolve("@coterie/service-kit/internal"),
    },
    external: ["file:*"],
    ...{ bundle: true, write: false, format: "esm", platform: "node", conditions: ["@coterie/source"] },
  });
  const copy = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
  t.not(copy.StepFailedError, StepFailedError);
  // The bundle leaves out the package of this class.
  const other = await import(
    new URL("jobs/non-retryable.ts?copy", import.meta.resolve("@coterie/service-kit/internal")).href
  );
  t.not(other.NonRetryableError, NonRetryableError);
  let attempts = 0;
  const flow = copy.defineWorkflow({
    async run(run) {
      const error = await run
        .step("fail", () => Promise.reject(new other.NonRetryableError(`${++attempts}`)))
        .catch((error) => error);
      if (error instanceof StepFailedError) await run.task("mail");
    },
  });
  const box = { initial: 0, methods: { fail: () => Promise.reject(new copy.ObjectLimitError("full")) } };
  await using objects = await testObjects({ flow, box });
  const added = [];
  await connectTasks(objects, {
    configure() {},
    work() {},
    addFlow: async ({ children }) => added.push(children[0].name) && { children: [{ id: 1 }] },
  });
  await objects.get("flow", "a").start();
  await objects.advance(0);
  t.deepEqual([attempts, added], [1, ["mail"]]);
  await t.throwsAsync(objects.call("box", "a", "fail"), { instanceOf: ObjectLimitError });
  class Own extends NonRetryableError {}
  const checks = [
    new Own() instanceof copy.NonRetryableError,
    new copy.NonRetryableError() instanceof Own,
    new Own() instanceof WorkflowFailedError,
  ];
  t.deepEqual(checks, [true, false, false]);
});
