import type { Host } from "@coterie/host";
import { LeaderDuty } from "@coterie/service-kit";
import { type Bytes, oneKey } from "../core/key-range.ts";
import type { RangeMigration, State } from "../core/state.ts";
import { type KeyValue, plain, sizeOf } from "../core/versions.ts";
import type { ShardReplica } from "./shard-replica.ts";

const patienceMs = 1_000;
const retryMs = 200;
/** The delay before the next attempt if the target shard is still migrating some of the same keys away. */
const soonMs = 5;

/**
 * Copies migrating keys from one shard to another. The source shard's state describes the migration, and the target shard
 * ignores duplicate pieces. So any node can run or continue a migration, even while another node runs the same one.
 */
export class Migrator extends LeaderDuty {
  constructor(host: Host, shards: readonly ShardReplica[], from: number) {
    const source = shards[from]!;
    super(host, source, {
      task: () => {
        const migration = source.state?.migration;
        return migration && { id: migration.until, inMs: 0 };
      },
      perform: () => migrate(shards, from),
      patienceMs,
      retryMs,
    });
  }
}

async function migrate(shards: readonly ShardReplica[], from: number): Promise<number | undefined> {
  const source = shards[from]!;
  const { state } = source;
  const migration = state?.migration;
  if (!migration) return undefined;
  const { keys, to, until } = migration;
  for (let start: Bytes | null = keys.from; start !== null; ) {
    const { entries, end }: Piece = pieceOf(state, migration, start);
    const piece = { from: start, to: end ?? keys.to };
    const { refused } = await shards[to]!.propose({ type: "take", keys: piece, from, until, entries });
    // Another node has already completed the migration.
    if (source.state?.migration?.until !== until) return undefined;
    if (refused !== undefined) return soonMs;
    start = end;
  }
  await source.propose({ type: "forget", until });
  return undefined;
}

interface Piece {
  readonly entries: readonly KeyValue[];
  readonly end: Bytes | null;
}

/** As many keys as fit into one command, and the key at which the next piece begins. */
function pieceOf({ keyspace }: State, { keys, pieceBytes }: RangeMigration, from: Bytes): Piece {
  const entries: KeyValue[] = [];
  let bytes = 0;
  for (const found of keyspace.in({ from, to: keys.to })) {
    bytes += sizeOf(found);
    if (bytes > pieceBytes && entries.length > 0) return { entries, end: oneKey(entries.at(-1)!.key).to };
    entries.push(plain(found));
  }
  return { entries, end: null };
}
