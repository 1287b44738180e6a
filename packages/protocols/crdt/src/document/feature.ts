import { InvalidArgumentError } from "../errors.ts";

/**
 * Code that a program contains only if its schema needs that code. The functions that create schema parts provide it, so
 * bundlers omit it from other programs.
 */
export class Feature<T> {
  provided: T | undefined;

  /** Throws InvalidArgumentError if the program does not contain this code. */
  get required(): T {
    if (this.provided === undefined) throw notIncluded("record");
    return this.provided;
  }
}

/** The error for a schema with a part that the program does not contain. */
export function notIncluded(part: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `This program does not include the part ${part}: create the schema with schema.${part}(), or with ${part}() from ` +
      "@coterie/crdt/parts. If the schema was received as data, first call one of these functions once.",
  );
}
