import { type ByteCodec, values } from "@coterie/state-machine";
import type { Command, Done, Result } from "../commands.ts";
import type { Bytes } from "../key-range.ts";
import type { KeyValue } from "../keyspace/versions.ts";
import { compact } from "./codec.ts";
import { decodePacked, encodePacked } from "./packed-transaction.ts";
import { Template } from "./template.ts";

// Most commands put one key. These commands and their results are encoded by templates, which is faster.

type Put = Extract<Command, { readonly type: "transaction" }>;

function putOf(key: Bytes, value: Bytes, after?: number): Put {
  const put = { type: "put", key, value, lease: 0 } as const;
  const transaction = { type: "transaction", if: [], do: [put], else: [] } as const;
  return after === undefined ? transaction : { ...transaction, after };
}

const general = compact<Command>();
const alone = new Template(["text", "text"], putOf);
const behind = new Template(["text", "text", "number"], putOf);
const guarded = new Template(["text", "text", "number"], guardedPutOf);

function guardedPutOf(key: Bytes, value: Bytes, guard: number): Command {
  return { ...putOf(key, value), guard };
}

export const commands: ByteCodec<Command> = {
  encode: (command) => written(command) ?? encodePacked(command) ?? general.encode(command),
  decode: (bytes) => {
    const put = alone.read(bytes) ?? behind.read(bytes);
    if (put) return putOf(...(put as Parameters<typeof putOf>));
    const fields = guarded.read(bytes);
    return fields
      ? guardedPutOf(...(fields as Parameters<typeof guardedPutOf>))
      : (decodePacked(bytes) ?? general.decode(bytes));
  },
};

/** Encodes a put of an ASCII key and value without a lease; undefined for other commands. */
function written(command: Command): Uint8Array | undefined {
  if (command.type !== "transaction" || command.version !== undefined) return undefined;
  const { if: conditions, do: steps, else: others, after, guard, reserveShare } = command;
  if (reserveShare !== undefined) return undefined;
  const [step] = steps;
  if (conditions.length > 0 || others.length > 0 || steps.length !== 1) return undefined;
  if (step!.type !== "put" || step!.lease !== 0) return undefined;
  const { key, value } = step!;
  if (guard === undefined)
    return after === undefined ? alone.write(key, value) : behind.write(key, value, after);
  return after === undefined ? guarded.write(key, value, guard) : undefined;
}

function answerOf(revision: number, previous: KeyValue | null): Done {
  return { revision, succeeded: true, answers: [{ previous }], lease: 0 };
}

function answerAgain(revision: number, ...previous: Again): Done {
  const [key, value, created, changed, version, lease] = previous;
  return answerOf(revision, { key, value, created, revision: changed, version, lease });
}

type Again = [key: Bytes, value: Bytes, created: number, changed: number, version: number, lease: number];

const generalAnswers = values<Result>();
const first = new Template(["number"], (revision: number) => answerOf(revision, null));
const again = new Template(["number", "text", "text", "number", "number", "number", "number"], answerAgain);

export const results: ByteCodec<Result> = {
  encode: (result) => answered(result) ?? generalAnswers.encode(result),
  decode: (bytes) => {
    const fields = again.read(bytes);
    if (fields) return answerAgain(...(fields as [number, ...Again]));
    const [revision] = first.read(bytes) ?? [];
    return revision === undefined ? generalAnswers.decode(bytes) : answerOf(revision as number, null);
  },
};

/** Encodes the result of a single put; undefined for other results. */
function answered(result: Result): Uint8Array | undefined {
  if (result.refused !== undefined || !result.succeeded || result.lease !== 0) return undefined;
  const [answer] = result.answers;
  if (result.answers.length !== 1 || !("previous" in answer!)) return undefined;
  const { previous } = answer;
  if (previous === null) return first.write(result.revision);
  if (previous.exactLease !== undefined) return undefined;
  const { key, value, created, revision, version, lease } = previous;
  return again.write(result.revision, key, value, created, revision, version, lease);
}
