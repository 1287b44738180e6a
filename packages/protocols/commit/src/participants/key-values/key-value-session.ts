import { findJsonLoss } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Perform } from "../participant.ts";

/** Operations on a key-value store in a transaction. Values can be anything that JSON can represent. */
export interface KeyValueSession {
  /** Returns `undefined` if the key has no value. The key is locked against writers until the transaction has ended. */
  get<Value = unknown>(key: string): Promise<Value | undefined>;
  put(key: string, value: unknown): Promise<void>;
  delete(key: string): Promise<void>;
}

/** One operation, as sent to other nodes. */
export type KeyValueOperation =
  | { readonly op: "get"; readonly key: string }
  | { readonly op: "put"; readonly key: string; readonly value: unknown }
  | { readonly op: "delete"; readonly key: string };

/** Creates a session. To reach a store on another node, pass `{ node, name, session: keyValueSession }` to `tx.on`. */
export function keyValueSession(perform: Perform): KeyValueSession {
  // Returns the promises of `perform` itself, which cause no unhandled rejection when the caller ignores them.
  const send = (operation: KeyValueOperation): Promise<unknown> => perform(operation);
  return {
    get: <Value>(key: string) => send({ op: "get", key }) as Promise<Value | undefined>,
    put(key, value, options?: unknown) {
      if (options !== undefined)
        throw new OptionError("put takes only a key and a value. It has no options, and keys do not expire.");
      return send({ op: "put", key, value }) as Promise<void>;
    },
    delete: (key) => send({ op: "delete", key }) as Promise<void>,
  };
}

/** A validated operation. `text` is the value as JSON; undefined for `get` and `delete`. */
export interface CheckedOperation {
  readonly op: KeyValueOperation["op"];
  readonly key: string;
  readonly text: string | undefined;
}

/** Validates an operation, which may come from another node. Throws `OptionError`. */
export function validate(operation: unknown): CheckedOperation {
  const { op, key, value } = (operation ?? {}) as { op?: unknown; key?: unknown; value?: unknown };
  if (op !== "get" && op !== "put" && op !== "delete")
    throw new OptionError(`A key-value store supports get, put and delete, not ${String(op)}.`);
  if (typeof key !== "string") throw new OptionError(`A key must be a string, not ${typeof key}.`);
  if (op === "put" && value !== undefined) refuseJsonLoss(key, value);
  const text = op === "put" ? JSON.stringify(value) : undefined;
  if (op === "put" && text === undefined)
    throw new OptionError(
      `The value of ${JSON.stringify(key)} must be a value that JSON can represent, not ${typeof value}.`,
    );
  return { op, key, text };
}

function refuseJsonLoss(key: unknown, value: unknown): void {
  const loss = findJsonLoss(value, { allowsToJson: true, allowsInstances: true, checksGetters: true });
  if (loss !== undefined)
    throw new OptionError(
      `The value of ${JSON.stringify(key)} is stored as JSON, which would lose ${loss}. Put only plain objects, arrays, strings, finite numbers, booleans and null.`,
    );
}

/** Gives a `put`, also within `via`, the plain value that its store would keep. Throws `OptionError` if that loses content. */
export function withPlainValue(name: string, operation: unknown): unknown {
  const fields = (operation ?? {}) as Record<string, unknown>;
  const { op, key, value, target } = fields;
  if (name === "~")
    return { ...fields, operation: withPlainValue((target as { name: string })?.name, fields.operation) };
  if (op !== "put" || value === undefined || findJsonLoss(value, { checksKeys: true }) === undefined)
    return operation;
  refuseJsonLoss(key, value);
  return { ...fields, value: JSON.parse(JSON.stringify(value)) };
}

/** Adds an operation's size to the size of the transaction's changes. Throws `OptionError` if the total is too large. */
export function addBytes(
  work: { bytes: number },
  { key, text }: CheckedOperation,
  { name, transactionBytesMax }: { readonly name: string; readonly transactionBytesMax: number },
): void {
  work.bytes += key.length + (text?.length ?? 0);
  if (work.bytes > transactionBytesMax)
    throw new OptionError(
      `The transaction changes more than ${transactionBytesMax} characters in ${name}. Split it, or raise transactionBytesMax.`,
    );
}

export function parse(text: string | undefined): unknown {
  return text === undefined ? undefined : JSON.parse(text);
}
