import { TimeoutError } from "@coterie/node-kit";
import { errorOf, isFailure, type Outcome } from "../../core/calls/outcome.ts";
import { UnknownMethodError } from "../../errors.ts";

export function unknownType(type: string, known: Iterable<string>): Error {
  return new UnknownMethodError(
    `There is no type ${String(type).slice(0, 100)}. The types are: ${[...known].join(", ")}.`,
  );
}

export function demandSuccess(outcome: Outcome): Outcome {
  if (isFailure(outcome)) throw errorOf(outcome);
  return outcome;
}

export function withdrawn({
  method,
  object,
  isRetry,
}: {
  method: string;
  object: string;
  isRetry: boolean;
}): Error {
  return new TimeoutError(
    `The call of ${method} on ${object} was withdrawn, because its caller has failed.`,
    {
      mayCommit: isRetry,
    },
  );
}

export const noMethodText = (type: string, method: string): string =>
  `The type ${type} has no method ${method}. If the method is new, raise the type's version.`;
