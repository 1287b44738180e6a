import type { DocumentServer } from "@coterie/crdt-sync";
import type { Clock, Deadline } from "@coterie/host";
import { inTurns, type StateCopy } from "@coterie/log-engine";
import type { TokenTable } from "../core/token-table.ts";
import { type BackupPart, writeBackup } from "./backup-file.ts";
import { type CutParts, copyGroups, discard } from "./consistent-cut.ts";

export interface BackupParts extends CutParts {
  readonly cluster: string;
  readonly clock: Clock;
  /** Catches up with all services that any node has used, and returns their names. */
  readonly catchUp: () => Promise<readonly string[]>;
  /** The tokens as of the last `catchUp`. */
  readonly tokens?: () => TokenTable | undefined;
  /** Gets all documents from the other nodes. Undefined if the cluster has no documents. */
  readonly documents: () => Promise<DocumentServer | undefined>;
}

/** The bytes of a backup. `deadline` limits the time until the first chunk. */
export async function* takeBackup(
  parts: BackupParts,
  deadline: Deadline,
  signal: AbortSignal | undefined,
): AsyncIterable<Uint8Array> {
  const { cluster, clock, groups, catchUp } = parts;
  let copies = new Map<string, StateCopy>();
  let takenAt = clock.wall();
  let services: readonly string[] = [];
  try {
    // A service that began during the copy may have writes from before it, so the copy is then repeated.
    for (let used = await catchUp(); used.length > services.length; used = await catchUp()) {
      services = used;
      await discard(copies.values());
      const replicated = services.filter((name) => groups.has(name));
      copies = await copyGroups(parts, replicated, deadline);
      takenAt = clock.wall();
    }
    const documents = services.includes("documents") ? await parts.documents() : undefined;
    const all = async function* (): AsyncIterable<BackupPart> {
      for (const [group, copy] of copies) yield { group, ...copy };
      for await (const { name, bytes } of documents?.export({ signal }) ?? [])
        yield { document: name, chunks: [bytes] };
    };
    const header = { cluster, takenAt, services, tokens: parts.tokens?.() };
    for await (const chunk of inTurns(clock, writeBackup(header, all()))) {
      signal?.throwIfAborted();
      yield chunk;
    }
  } finally {
    await discard(copies.values());
  }
}
