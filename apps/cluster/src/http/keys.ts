import { type ApiKeys, Problem, type Write, type WriteResult } from "@coterie/service-kit/internal/http-api";
import type { Command, Condition, Outcome } from "../gen/store.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { keyBytesMax } from "../store/limits.ts";
import { headersOf, storedContent } from "./content.ts";

/** Throws `Problem`. */
function checkKey(key: string): string {
  const bytes = Buffer.byteLength(key);
  if (bytes === 0) throw new Problem(400, "KEY_EMPTY", "A key has at least one character: /kv/KEY.");
  if (bytes > keyBytesMax)
    throw new Problem(
      414,
      "KEY_TOO_LARGE",
      `The key has ${bytes} bytes; at most ${keyBytesMax} are allowed. Use a shorter key, or a hash of it.`,
    );
  return key;
}

function conditionOf(revision: number | "present"): Condition {
  if (revision === "present" || revision === 0) return { kind: { $case: "present", value: revision !== 0 } };
  return { kind: { $case: "revision", value: revision } };
}

function commandOf({ conditions, puts, removals, header }: Write): Command {
  const checks = conditions.map(([key, at]) => ({ key: checkKey(key), condition: conditionOf(at) }));
  const commands = [
    ...puts.map(([key, given]): Command => {
      const value = typeof given === "string" ? Buffer.from(given) : given;
      const contentType = header ? storedContent(header, value) : "text/plain; charset=utf-8";
      return {
        kind: { $case: "put", value: { key: checkKey(key), value, contentType, condition: undefined } },
      };
    }),
    ...removals.map(
      (key): Command => ({ kind: { $case: "remove", value: { key: checkKey(key), condition: undefined } } }),
    ),
  ];
  return { kind: { $case: "together", value: { checks, commands } } };
}

function resultOf({ kind }: Outcome): WriteResult {
  if (kind?.$case === "unmet") return { unmet: kind.value };
  const revisions: number[] = [];
  let hasRemoved = false;
  for (const { kind: one } of kind?.$case === "done" ? kind.value.outcomes : [{ kind }]) {
    if (one?.$case === "written") revisions.push(one.value.revision);
    else if (one?.$case === "removed") hasRemoved ||= one.value.found;
    else
      throw new Problem(
        500,
        "UNKNOWN_OUTCOME",
        "The store returned a result that this version does not know.",
      );
  }
  return { revisions, hasRemoved };
}

/** The store's keys, as the HTTP API reads and writes them. */
export function apiKeys(store: ReplicatedStore): ApiKeys {
  return {
    async get(key, consistency, wait) {
      const entry = await store.read(checkKey(key), consistency, wait);
      if (!entry) return null;
      return {
        key,
        revision: entry.revision,
        valueBytes: entry.value,
        headers: headersOf(entry.contentType),
      };
    },
    list: async (prefix, wait) =>
      (await store.list(prefix, wait)).map(({ key, revision, value }) => ({
        key,
        revision,
        valueBytes: value,
      })),
    write: async (write, wait) => resultOf(await store.execute(commandOf(write), wait)),
  };
}
