import { createHash } from "node:crypto";
import { AmqpError } from "../../amqp/codes.ts";
import { readProperties } from "../../amqp/properties.ts";
import { FloatValue, type Table, type Value, writeValue } from "../../amqp/table.ts";
import { Writer } from "../../amqp/writer.ts";

// The exchange type `x-consistent-hash`. The hash functions are part of the rules: all members must choose the same binding.

const hashedProperties = new Map<Value, "correlationId" | "messageId" | "timestamp">([
  ["correlation_id", "correlationId"],
  ["message_id", "messageId"],
  ["timestamp", "timestamp"],
]);

/** Throws `AmqpError` if the arguments of an exchange are invalid. */
export function checkHashArguments(table: Table): void {
  const [header, property] = [table.get("hash-header"), table.get("hash-property")];
  if (header !== undefined && property !== undefined)
    throw new AmqpError(406, "hash-header and hash-property are mutually exclusive");
  if (header !== undefined && typeof header !== "string")
    throw new AmqpError(406, "hash-header must be a string");
  if (property !== undefined && !hashedProperties.has(property))
    throw new AmqpError(406, `hash-property must be one of ${[...hashedProperties.keys()].join(", ")}`);
}

/** Throws `AmqpError` if a binding key is not a weight. */
export function checkWeight(key: string): void {
  if (!/^\+?\d{1,9}$/.test(key) || Number(key) === 0)
    throw new AmqpError(406, `the binding key must be a whole number from 1 to 999999999, not '${key}'`);
}

/** The value by which an exchange with these arguments routes a message. All messages without the value go the same way. */
export function hashedValue(table: Table, key: string, headers: () => Table, properties?: Uint8Array): Value {
  const header = table.get("hash-header");
  if (typeof header === "string") return headers().get(header) ?? null;
  const property = hashedProperties.get(table.get("hash-property") ?? null);
  if (property === undefined) return key;
  return `${(properties && readProperties(properties)[property]) ?? ""}`;
}

/** Gives each target as many buckets as the weight of its first binding. A new target takes values only for itself. */
export class HashRing<Binding extends { readonly target: object; readonly key: string }> {
  readonly #bindings: Binding[] = [];
  /** For each binding, the number of buckets up to and including its own. */
  readonly #ends: number[] = [];

  constructor(bindings: Iterable<Binding>) {
    const targets = new Set<object>();
    for (const binding of bindings) {
      if (targets.has(binding.target)) continue;
      targets.add(binding.target);
      this.#bindings.push(binding);
      this.#ends.push((this.#ends.at(-1) ?? 0) + Number(binding.key));
    }
  }

  route(value: Value): readonly Binding[] {
    const buckets = this.#ends.at(-1);
    if (buckets === undefined) return [];
    const bucket = jump(seedOf(value), buckets);
    return [this.#bindings[this.#ends.findIndex((end) => end > bucket)]!];
  }
}

/** Equal numbers have the same seed, whatever their types. */
function seedOf(value: Value): bigint {
  const plain = value instanceof FloatValue ? value.value : value;
  const writer = new Writer(64);
  writeValue(writer, typeof plain === "object" ? plain : `${plain}`);
  return createHash("sha256").update(writer.finish()).digest().readBigUInt64BE();
}

/** Lamping and Veach's jump consistent hash. */
function jump(seed: bigint, buckets: number): number {
  let bucket = 0;
  for (let state = seed, next = 0; next < buckets;) {
    bucket = next;
    state = BigInt.asUintN(64, state * 2862933555777941757n + 1n);
    next = Math.floor((bucket + 1) * (2 ** 31 / (Number(state >> 33n) + 1)));
  }
  return bucket;
}
