import type { DocumentServer, ExportedDocument } from "@coterie/crdt-sync";
import { inTurns } from "@coterie/log-engine";
import { type Deadline, errorText, StoppedError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { countsOf, groupsOf, type ShardCounts } from "../../core/shard-nodes.ts";
import type { TokenTable } from "../../core/token-table.ts";
import type { VersionKeeper } from "../../node/versions/version-keeper.ts";
import { type BackupPart, writeBackup } from "../format/backup-file.ts";
import type { SegmentHeader } from "../format/layout.ts";
import { type Moment, momentOf } from "../format/times.ts";
import { type Copies, type CutParts, copyGroups } from "./consistent-cut.ts";
import type { DistributedCut } from "./distributed-cut.ts";

export interface BackupParts extends CutParts {
  readonly cluster: string;
  readonly clock: Clock;
  readonly versions: Pick<VersionKeeper, "current" | "format">;
  readonly distributed: DistributedCut;
  /** Undefined unless the store has shards. */
  readonly sharding: () => ShardCounts | undefined;
  /** Throws `StoppedError` if the node has stopped. */
  readonly demandOpen: () => void;
  /** Catches up with all services that any node has used, and returns their names. */
  readonly catchUp: () => Promise<readonly string[]>;
  /** The tokens as of the last `catchUp`. */
  readonly tokens?: () => TokenTable | undefined;
  /** Gets all documents from the other nodes. Undefined if the cluster has no documents. */
  readonly documents: () => Promise<DocumentServer | undefined>;
  readonly onDocument?: ((document: ExportedDocument) => void) | undefined;
}

/** The moment that a backup shows. */
export type Taken = Pick<
  SegmentHeader,
  "services" | "counts" | "tokens" | "ends" | "versions" | "clusterVersion"
> & {
  readonly moment: Moment;
};

/** The bytes of a backup. `deadline` limits the time until the first chunk. */
export async function* takeBackup(
  parts: BackupParts,
  deadline: Deadline,
  signal: AbortSignal | undefined,
  onTaken?: (taken: Taken) => void,
): AsyncIterable<Uint8Array> {
  const { cluster, clock, catchUp } = parts;
  let copies: Copies | undefined;
  let moment = momentOf(clock);
  let services: readonly string[] = [];
  try {
    // A service that began during the copy may have writes from before it, so the copy is then repeated.
    for (let used = await catchUp(); used.length > services.length; used = await catchUp()) {
      services = used;
      await copies?.release();
      copies = await copyAll(parts, services, deadline);
      moment = momentOf(clock);
    }
    const documents = services.includes("documents") ? await parts.documents() : undefined;
    const groups = [...(copies?.byGroup ?? [])];
    const all = async function* (): AsyncIterable<BackupPart> {
      for (const [group, copy] of groups) yield { group, ...copy };
      for await (const document of documents?.export({ signal }) ?? []) {
        parts.onDocument?.(document);
        yield { document: document.name, chunks: [document.bytes] };
      }
    };
    const { current: clusterVersion, format: needs } = parts.versions;
    const about = { services, clusterVersion, tokens: parts.tokens?.(), counts: countsOf(parts.sharding()) };
    onTaken?.({
      ...about,
      moment,
      ends: Object.fromEntries(groups.map(([name, { index, term }]) => [name, { index, term }])),
      versions: Object.fromEntries(groups.map(([name, { version }]) => [name, version])),
    });
    const header = { cluster, takenAt: moment.wall, needs, ...about };
    for await (const chunk of inTurns(clock, writeBackup(header, all()))) {
      signal?.throwIfAborted();
      yield chunk;
    }
  } finally {
    await copies?.release();
  }
}

/** Throws `TimeoutError`, `StoppedError`, or the signal's reason. */
async function copyAll(parts: BackupParts, services: readonly string[], deadline: Deadline): Promise<Copies> {
  const sharding = parts.sharding();
  const names = groupsOf(services, sharding);
  for (;;)
    try {
      return await (sharding
        ? parts.distributed.copies(names, deadline)
        : copyGroups(parts, names, deadline));
    } catch (error) {
      if (error instanceof StoppedError) throw error;
      parts.demandOpen();
      await deadline.pause(`The backup could not begin within ${deadline.timeoutMs} ms. ${errorText(error)}`);
    }
}
