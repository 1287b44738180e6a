import type { Definitions } from "./definition.ts";
import { nodeWiring } from "./node/create-objects.ts";
import { startTestObjects, type TestObjects, type TestOptions } from "./test-objects.ts";

export { inspectObjects } from "./inspect/inspect-objects.ts";
export { type StepWatcher, stepWatchers, type WatchedStep } from "./workflows/steps/step-middleware.ts";
export type { TestObjects, TestOptions };

/** Starts objects on a store in memory. It opens no socket and no file. */
export function testObjects<Types extends Definitions>(
  definitions: Types,
  options: TestOptions = {},
): Promise<TestObjects<Types>> {
  return startTestObjects(definitions, options, (_, store) => ({ store, wire: nodeWiring }));
}
