import type { Clock, Transport } from "@coterie/ports";
import { InvalidOptionError } from "../transport-errors.ts";

/** Returns the first argument of a messaging pattern's factory. Throws `InvalidOptionError` if it lacks a part. */
export function requireDependencies<Given extends { readonly transport: Transport; readonly clock: Clock }>(
  call: string,
  given: Given,
): Given {
  if (typeof given?.transport?.open === "function" && (given.clock?.now ?? given.clock?.wall) !== undefined)
    return given;
  throw new InvalidOptionError(
    given instanceof Promise || given?.transport instanceof Promise
      ? `${call} got a promise: write await before createHost or createZmqTransport`
      : `${call} takes a host, or { transport, clock: systemClock() }, as its first argument`,
  );
}
