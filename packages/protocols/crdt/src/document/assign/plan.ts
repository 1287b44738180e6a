import { describe } from "../../arguments.ts";
import { InvalidArgumentError, InvalidValueError } from "../../errors.ts";
import { checkText } from "../../text/text.ts";
import { kindOf } from "../contents/sequences.ts";
import { latticeAccess, type Target, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { Feature } from "../feature.ts";
import type { TextView } from "../schema/schema.ts";
import { viewOf } from "../views/views.ts";
import type { Assignment, Moves, ValuePath, Write } from "./assignment.ts";

/** Is `pairMoves` in programs with lattices. */
export const movePairing: Feature<(writing: Writing, moves: Moves, mayRefuse: boolean) => void> =
  new Feature();

/** Validates a whole value first, and then writes the difference in one transaction. */
export function assign(writing: Writing, rest: ValuePath, value: unknown, skipsRefused = false): void {
  const entry = writing.contents.top;
  const moves: Moves = { removed: [], added: [] };
  const write = plan({
    writing,
    entry,
    path: [],
    rest: arrayOf(rest) as ValuePath,
    value,
    skipsRefused,
    moves,
  });
  if (moves.removed.length > 0) movePairing.required(writing, moves, !skipsRefused);
  if (write !== undefined) writing.transact(() => write(viewOf(writing, entry) as never));
}

/** Compares a place with its new value, without changing anything. Throws InvalidValueError. */
export function plan(target: Target): Write {
  const { shape } = target.entry;
  return checkAt(target.path, () => {
    if (shape.isPart && target.rest.length > 0)
      throw new InvalidArgumentError(`The path must end at this ${shape.schema.kind}.`);
    if (shape.sequence !== undefined) return kindOf(shape.sequence).plan(target);
    return shape.schema.kind === "map" ? planMap(target) : latticeAccess.required.plan(target);
  });
}

/** Plans a field, a record key or a list index of a target. */
export function planBelow(above: Target, name: string | number, entry: Entry, value: unknown): Write {
  return plan({ ...above, entry, path: [...above.path, name], rest: above.rest.slice(1), value });
}

/** Adds the path to the error of a check. */
export function checkAt<T>(path: ValuePath, check: () => T): T {
  try {
    return check();
  } catch (cause) {
    if (cause instanceof InvalidValueError || !(cause instanceof InvalidArgumentError)) throw cause;
    throw new InvalidValueError(path, cause.message, { cause });
  }
}

function planMap(target: Target): Write<Record<string, never>> {
  const { entry, rest } = target;
  const values = propertiesOf(target);
  for (const name of values.keys())
    if (entry.shape.numberOf(name) === undefined)
      throw new InvalidValueError([...target.path, name], "The schema has no such field.");
  const writes = entry.shape.names.flatMap((name, at): Write<Record<string, never>>[] => {
    const write =
      (rest.length === 0 || values.has(name)) && planBelow(target, name, entry.field(at), values.get(name));
    return write ? [(view) => write(view[name]!)] : [];
  });
  return all(writes);
}

export function planText({ entry, value }: Assignment): Write<TextView> {
  checkText(value as string);
  return value === (entry.part?.value() ?? "") ? undefined : (view) => view.update(value as string);
}

export function all<View>(writes: readonly Write<View>[]): Write<View> {
  if (writes.length === 0) return undefined;
  return (view) => {
    for (const write of writes) write!(view);
  };
}

/** The new values of a map or record by name. If the path goes on, there is only the next name of the path. */
export function propertiesOf({ rest, value }: Target): Map<string, unknown> {
  return new Map(rest.length > 0 ? [[rest[0] as string, value]] : Object.entries(objectOf(value)));
}

export function objectOf(value: unknown): Readonly<Record<string, unknown>> {
  if (Object.prototype.toString.call(value) === "[object Object]") return value as Record<string, unknown>;
  throw new InvalidArgumentError(`Expected an object, not ${describe(value)}.`);
}

/** A copy of an array, without holes. */
export function arrayOf(value: unknown): unknown[] {
  if (Array.isArray(value)) return [...value];
  throw new InvalidArgumentError(`Expected an array, not ${describe(value)}.`);
}
