import {
  type Answer,
  type Comparison,
  type Done,
  type KeyValue,
  Machine,
  type Operation,
  oneKey,
  type Command as StoreCommand,
} from "@coterie/store/internal/face";
import { type Check, type Command, type Condition, Entry, type Outcome } from "../gen/store.ts";

/*
 * Translates this app's commands and entries to those of `@coterie/store`, whose keys and values are strings with one character
 * per byte. A key is stored in UTF-8. A value is stored as an `Entry` with its content type, but without key and revision.
 */

const latin1 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");

export const keyIn = (key: string): string => Buffer.from(key).toString("latin1");

export const keyOut = (key: string): string => Buffer.from(key, "latin1").toString();

const valueIn = ({ value, contentType }: Pick<Entry, "value" | "contentType">): string =>
  latin1(Entry.encode({ key: "", value, contentType, revision: 0 }).finish());

/** Converts an entry to the store's format. The entry keeps its revision. */
export function entryIn(entry: Entry): KeyValue {
  const { revision } = entry;
  return { key: keyIn(entry.key), value: valueIn(entry), created: revision, revision, version: 1, lease: 0 };
}

export function entryOut({ key, value, revision }: KeyValue): Entry {
  return { ...Entry.decode(Buffer.from(value, "latin1")), key: keyOut(key), revision };
}

/** Decodes entries one at a time, so that memory does not hold a second copy of all entries. */
export function* entriesOf(keys: Iterable<KeyValue>): Generator<Entry> {
  for (const one of keys) yield entryOut(one);
}

/** No key has this revision. */
const never = -1;

function comparisonOf({ key, condition }: Check): Comparison[] {
  const keys = oneKey(keyIn(key));
  switch (condition?.kind?.$case) {
    case undefined:
      return [];
    case "revision":
      return [{ keys, target: "revision", relation: "=", operand: condition!.kind.value || never }];
    case "present":
      return [{ keys, target: "version", relation: condition!.kind.value ? ">" : "=", operand: 0 }];
  }
}

/** The conditions of a command. The first failing condition is reported to the client. */
function checksOf({ kind }: Command): readonly Check[] {
  if (kind?.$case === "together") return [...kind.value.checks, ...kind.value.commands.flatMap(checksOf)];
  return kind?.$case === "put" || kind?.$case === "remove" ? [kind.value] : [];
}

function operationsOf({ kind }: Command): Operation[] {
  switch (kind?.$case) {
    case "together":
      return kind.value.commands.flatMap(operationsOf);
    case "put":
      return [{ type: "put", key: keyIn(kind.value.key), value: valueIn(kind.value), lease: 0 }];
    case "remove":
      return [{ type: "delete", keys: oneKey(keyIn(kind.value.key)) }];
    default:
      return [];
  }
}

/** The checks of a command that can fail. */
const conditional = (command: Command): Check[] =>
  checksOf(command).filter(({ condition }) => condition?.kind);

/** Translates a command to a transaction of the store. If a condition fails, the transaction returns the keys' revisions. */
export function transactionOf(command: Command): Extract<StoreCommand, { readonly type: "transaction" }> {
  const checks = conditional(command);
  return {
    type: "transaction",
    if: checks.flatMap(comparisonOf),
    do: operationsOf(command),
    else: checks.map(({ key }) => ({ type: "get", keys: oneKey(keyIn(key)), limit: 1 })),
  };
}

function holds(condition: Condition | undefined, revision: number): boolean {
  const { kind } = condition ?? {};
  if (kind?.$case === "revision") return revision !== 0 && revision === kind.value;
  return kind === undefined || (revision !== 0) === kind.value;
}

const revisionOf = (answer: Answer): number => ("entries" in answer ? (answer.entries[0]?.revision ?? 0) : 0);

/** Translates the result of a command's transaction to the command's outcome. */
export function outcomeOf(command: Command, { succeeded, answers, revision }: Done): Outcome {
  const { kind } = command;
  if (!succeeded) {
    const revisions = answers.map(revisionOf);
    const failing = conditional(command).findIndex(({ condition }, i) => !holds(condition, revisions[i]!));
    const found = revisions[failing]!;
    if (kind?.$case !== "together") return { kind: { $case: "refused", value: { revision: found } } };
    const { key } = conditional(command)[failing]!;
    return { kind: { $case: "unmet", value: { key, revision: found } } };
  }
  const outcomes = answers.map(
    (answer): Outcome => ({
      kind:
        "deleted" in answer
          ? { $case: "removed", value: { found: answer.deleted > 0 } }
          : { $case: "written", value: { revision } },
    }),
  );
  return kind?.$case === "together" ? { kind: { $case: "done", value: { outcomes } } } : outcomes[0]!;
}

const { commands } = new Machine();

/** Describes a command of the store in words, such as `put greeting`. */
export function describeStored(bytes: Uint8Array): string {
  const command = commands.decode(bytes);
  if (command.type !== "transaction") return command.type;
  const steps = command.do.map((one) => {
    if (one.type === "put") return `put ${keyOut(one.key)}`;
    return "keys" in one ? `${one.type} ${keyOut(one.keys.from)}` : one.type;
  });
  return steps.join(", ");
}
