// Rebuilds what a client has sent from valid fields. All functions throw `OptionError`.
import {
  type Check,
  fieldsByType,
  fieldsOf,
  listOf,
  oneOf,
  optional,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import { keyBytesMax } from "../bytes.ts";
import { batchLimits, type Write } from "../core/batch.ts";
import type { Command, Comparison, Operation, Query, Transaction } from "../core/commands.ts";
import type { Bytes, KeyRange } from "../core/key-range.ts";
import { groupsMax } from "../core/keyspace/keyspace.ts";
import { StoreOptionError } from "../errors.ts";
import type { Put } from "../node/base.ts";
import { demandTtl } from "../options.ts";
import { demandDistinct, limitOf, partsMax } from "../transaction.ts";
import type { Cursor, Signed } from "./messages.ts";

const bytes: Check<Bytes> = (name, value: unknown) => {
  if (typeof value === "string" && !/[\u0100-\uffff]/.test(value)) return value;
  throw new StoreOptionError(`${name} must be a text with one character per byte.`);
};

const key: Check<Bytes> = (name, value) => {
  const valid = bytes(name, value);
  if (valid.length > 0 && valid.length <= keyBytesMax) return valid;
  throw new StoreOptionError(`A key must have 1 to ${keyBytesMax} bytes, not ${valid.length}.`);
};

const integer: Check<number> = (name, value: number) => {
  if (Number.isSafeInteger(value)) return value;
  throw new StoreOptionError(`${name} must be a whole number.`);
};

const share: Check<number> = (name, value: unknown) => {
  if (typeof value === "number" && value >= 0 && value <= 1) return value;
  throw new StoreOptionError(`${name} must be a number from 0 to 1.`);
};

const rangeFields = {
  from: bytes,
  to: (name: string, value: never) => (value === null ? null : bytes(name, value)),
};
const keys: Check<KeyRange> = (name, value) => {
  const range = fieldsOf<KeyRange>(name, value, rangeFields);
  if (range.to === null || range.from <= range.to) return range;
  throw new StoreOptionError("A range must not end before it begins.");
};

const comparisonFields = {
  keys,
  target: oneOf("value", "version", "created", "revision", "lease"),
  relation: oneOf("=", "!=", "<", ">"),
  operand: (_: string, value: unknown) => value,
};
const comparison: Check<Comparison> = (name, value: { readonly operand: never }) => {
  const valid = fieldsOf<Comparison>(name, value, comparisonFields);
  return { ...valid, operand: (valid.target === "value" ? bytes : integer)("operand", value.operand) };
};

const reads = { get: { keys, limit: (name: string, value: never) => limitOf(whole(name, value)) } };
const operations = { ...reads, put: { key, value: bytes, lease: integer }, delete: { keys } };

/** The gateway chooses the size of a page. */
const gatewayFields: readonly string[] = ["bytesMax"];

function transactionFields(known: typeof reads): Record<keyof Transaction, Check> {
  const list = listOf((_, value) => fieldsByType<Operation>("step", value, known, gatewayFields), partsMax);
  const steps: Check = (name, value) => demandDistinct(list(name, value));
  return { if: listOf(comparison, partsMax), do: steps, else: steps };
}

const writeFields = transactionFields(operations);
const signedLease = { lease: whole, signatures: listOf(text(64), 32) };
/** The other commands are for nodes only. */
const commands = {
  transaction: { ...writeFields, reserveShare: optional(share), omitsAnswers: optional(oneOf(true)) },
  // `writeOf` checks the writes, so that each fails alone.
  batch: { writes: listOf((_, write) => write, batchLimits.count), reserveShare: optional(share) },
  put: operations.put,
  grant: { ttlMs: (name: string, value: never) => demandTtl(whole(name, value)) },
  renew: signedLease,
  revoke: signedLease,
  compact: { revision: whole },
};
const queryFields = { revision: whole, isOfAllShards: optional(oneOf(true)), ...transactionFields(reads) };
const cursorFields = {
  keys,
  after: whole,
  skip: whole,
  offset: optional(whole),
  starts: optional(listOf(whole, groupsMax)),
};

export interface SentBatch {
  readonly type: "batch";
  readonly writes: readonly unknown[];
  readonly reserveShare?: number;
}

export type ClientCommand =
  | SentBatch
  | Put
  | Extract<Command, { readonly type: "transaction" | "grant" | "compact" }>
  | (Extract<Command, { readonly type: "renew" | "revoke" }> & Signed);

export function writeOf(sent: unknown): Write {
  if (!Array.isArray(sent)) return fieldsOf("A write", sent, writeFields);
  if (sent.length !== 3) throw new StoreOptionError("A put in a batch must have a key, a value and a lease.");
  return [key("key", sent[0] as never), bytes("value", sent[1] as never), integer("lease", sent[2] as never)];
}

export const keyListOf = (sent: unknown): Bytes[] => listOf(key, batchLimits.count)("keys", sent as never);
export const commandOf = (sent: unknown): ClientCommand => fieldsByType("command", sent, commands);
export const queryOf = (sent: unknown): Query => fieldsOf("The query", sent, queryFields);
export const cursorOf = (sent: unknown): Cursor => fieldsOf("The cursor", sent, cursorFields);
