import { Readable } from "node:stream";
import { parseChanges, timeoutMsOf, unmetCondition } from "@coterie/console/api";
import type { FastifyInstance } from "fastify";
import type { Check, Command, Entry, Outcome } from "../gen/store.ts";
import type { ReplicatedStore } from "../node/replicated-store.ts";
import { checkKey, unchangedSince, unknownOutcome } from "./keys.ts";

interface Route {
  Querystring: { prefix?: string; timeoutMs?: string };
}

const text = "text/plain; charset=utf-8";

function commandOf(body: Uint8Array | undefined): {
  readonly keys: readonly string[];
  readonly command: Command;
} {
  const changes = parseChanges(body);
  const checks = changes.conditions.map(
    ([key, revision]): Check => ({ key: checkKey(key), condition: unchangedSince(revision) }),
  );
  const puts = changes.puts.map(([key, value]): Command => {
    const bytes = new TextEncoder().encode(value);
    return {
      kind: {
        $case: "put",
        value: { key: checkKey(key), value: bytes, contentType: text, condition: undefined },
      },
    };
  });
  const removals = changes.removals.map(
    (key): Command => ({ kind: { $case: "remove", value: { key: checkKey(key), condition: undefined } } }),
  );
  const commands = [...puts, ...removals];
  const keys = [...changes.puts.map(([key]) => key), ...changes.removals];
  return { keys, command: { kind: { $case: "together", value: { checks, commands } } } };
}

const revisionOf = ({ kind }: Outcome): number => (kind?.$case === "written" ? kind.value.revision : 0);

function* listed(entries: readonly Entry[]): Generator<string> {
  yield '{"keys":[';
  for (const [i, { key, revision, value }] of entries.entries())
    yield `${i === 0 ? "" : ","}\n${JSON.stringify({ key, revision, bytes: value.length })}`;
  yield "\n]}\n";
}

/** `GET /keys?prefix=`, and `POST /txn`, which changes several keys atomically. */
export function manyKeysRoutes(server: FastifyInstance, store: ReplicatedStore): void {
  server.get<Route>("/keys", async ({ query }, reply) => {
    const entries = await store.list(query.prefix ?? "", { timeoutMs: timeoutMsOf(query) });
    return reply.type("application/json").send(Readable.from(listed(entries), { objectMode: false }));
  });

  server.post<Route & { Body: Buffer | undefined }>("/txn", async ({ query, body }) => {
    const { keys, command } = commandOf(body);
    const { kind } = await store.execute(command, { timeoutMs: timeoutMsOf(query) });
    if (kind?.$case === "done") {
      const revisions = kind.value.outcomes.map(revisionOf);
      return { revisions: Object.fromEntries(keys.map((key, i) => [key, revisions[i]!])) };
    }
    if (kind?.$case !== "unmet") throw unknownOutcome();
    throw unmetCondition(kind.value.key, kind.value.revision);
  });
}
