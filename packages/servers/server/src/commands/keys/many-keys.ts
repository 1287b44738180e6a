import { printable } from "@coterie/options/internal";
import type { Changes } from "@coterie/service-kit/internal/http-api";
import type { StoreClient } from "../../client/client.ts";
import { say } from "../../terminal.ts";

interface KeyLine {
  readonly key: string;
  readonly revision: number;
  readonly bytes: number;
}

/** Prints the keys with a prefix, one per line. */
export async function list(client: StoreClient, prefix: string, json = false): Promise<void> {
  const { keys } = await client.ask<{ keys: readonly KeyLine[] }>(
    `/keys?prefix=${encodeURIComponent(prefix)}`,
    {},
    true,
    "keys",
  );
  for (const line of keys) say(json ? JSON.stringify(line) : printable(line.key));
}

/** Changes several keys atomically. Throws `RequestRefusedError` when a key does not have the required revision. */
export async function txn(client: StoreClient, changes: Changes, json = false): Promise<void> {
  const body = JSON.stringify(changes);
  const { revisions } = await client.ask<{ revisions: Readonly<Record<string, number>> }>(
    "/txn",
    { method: "POST", body },
    false,
    "revisions",
  );
  if (json) return say(JSON.stringify({ revisions }));
  for (const [key, revision] of Object.entries(revisions))
    say(`${printable(key)}: ${revision === 0 ? "removed" : `revision ${revision}`}`);
}

export async function removeAll(client: StoreClient, prefix: string, json = false): Promise<void> {
  const route = `/keys?prefix=${encodeURIComponent(prefix)}`;
  const { count } = await client.ask<{ count: number }>(route, { method: "DELETE" }, false, "count");
  say(json ? JSON.stringify({ prefix, removed: count }) : `removed ${count}`);
}
