// A cancellation that 1.x has passed to a function lacks `onlyCleanup`. Such a run may start any work, because its compensation need
// not be marked. The history cannot tell that from a function that has swallowed the cancellation.
import { runtimeOf } from "../core/runtime.ts";
import { type Command, labelOf, spoken } from "../workflows/replay/execution.ts";
import type { RunObject } from "../workflows/state.ts";

export function warnIfGoingOn(object: RunObject, commands: readonly Command[]): void {
  const { cancellation } = object.state.run!;
  if (!cancellation?.isDelivered || cancellation.hasWarned) return;
  const command = commands.find(({ cleanup }) => cleanup !== "marked");
  if (command === undefined) return;
  cancellation.hasWarned = true;
  runtimeOf(object).warn(
    `Run "${object.name}" of ${object.type} was cancelled under Coterie 1.x, and goes on with ${spoken(labelOf(command))}. If that is no cleanup, cancel the run with { force: true }.`,
  );
}
