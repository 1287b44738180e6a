// A child completes even if its output cannot be kept. A parent that needs that output must not go on without it.
import { NonRetryableError } from "@coterie/service-kit/internal";
import type { ChildResult } from "../adding/flows.ts";

function textOf({ id, error }: ChildResult): string {
  return `The output of child ${id} was not kept. Let the child store it and return the location, or add the parent with onChildFailure: "continue". The reason: ${error}`;
}

/** Makes reading a lost `output` throw. */
export function refuseLostOutput(child: ChildResult): ChildResult {
  if (child.status !== "completed" || !child.error) return child;
  return {
    ...child,
    get output(): never {
      throw new NonRetryableError(textOf(child));
    },
  };
}

/** A getter cannot be passed to a thread, so the thread makes its own from `refusal`. */
export function childForThread(child: ChildResult): object {
  if (!Object.getOwnPropertyDescriptor(child, "output")?.get) return child;
  const { id, status, error } = child;
  return { id, status, error, refusal: textOf(child) };
}
