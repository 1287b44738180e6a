import type { Host, Wait } from "@coterie/host";
import {
  BusyError,
  MembersBehindError,
  OutcomeUnknownError,
  type ReadOptions,
  StoppedError,
  TimeoutError,
} from "@coterie/log-engine";
import {
  type Done,
  type KeyRange,
  type KeyValue,
  keysWithPrefix,
  oneKey,
  type Page,
  type Query,
  type Result,
} from "@coterie/store/internal/face";
import type { ConsensusName } from "../consensus.ts";
import { restoringMessage, StoreLimitError, StoreUnavailableError } from "../errors.ts";
import type { BackupHeader, Command, Entry, Outcome } from "../gen/store.ts";
import { writeBackup } from "../store/backup.ts";
import { move } from "../store/migration.ts";
import { writeSnapshot } from "../store/snapshot.ts";
import { entriesOf, entryOut, keyIn, keyOut, outcomeOf, transactionOf } from "../store/store-codec.ts";
import { groupName, type StoreLog } from "./consensus.ts";
import type { Keys } from "./keys.ts";
import type { ProtocolMismatch } from "./protocol-mismatch.ts";

/** `linearizable`: a read sees all acknowledged writes. `stale`: a read may only see the writes that this node has applied. */
export type Consistency = "linearizable" | "stale";

/** The role and the progress of a member in a replicated group. */
export interface MemberStatus {
  readonly id: string;
  readonly role: string;
  readonly term: number;
  /** Undefined while this node knows no leader. */
  readonly leader: string | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly voters: readonly string[];
  readonly learners: readonly string[];
}

export interface NodeStatus extends Omit<MemberStatus, "voters" | "learners"> {
  /** Whether this node is a member of the cluster, as far as it knows. */
  readonly isMember: boolean;
  /** Whether a backup is being restored. Until the restore is complete, keys can be neither read nor written. */
  readonly isRestoring: boolean;
  /** Why there is no leader, if that is known: nodes run another consensus protocol, or folders have no vote. */
  readonly advice?: string | undefined;
}

export function memberStatus(log: StoreLog): MemberStatus {
  const { id, role, term, leader, commitIndex, appliedIndex, lastIndex, voters, learners } = log.status();
  const progress = { commitIndex, appliedIndex, lastIndex };
  return { id, role, term, leader: leader ?? undefined, ...progress, voters, learners };
}

/** Converts errors that mean no majority, no leader or overload to `StoreUnavailableError`. Any other error is a bug. */
function unavailable(error: unknown): unknown {
  for (const type of [TimeoutError, BusyError, MembersBehindError, OutcomeUnknownError, StoppedError])
    if (error instanceof type)
      return new StoreUnavailableError(error.message, error.mayCommit, { cause: error });
  return error;
}

export interface ReplicatedStoreParts {
  readonly host: Pick<Host, "metrics">;
  readonly consensus: ConsensusName;
  readonly keys: Keys;
  readonly mismatch: Pick<ProtocolMismatch, "advice">;
}

/** A key that was written recently. `entry` copies the value, which may be large. */
export interface LatestKey extends Pick<Entry, "key" | "revision"> {
  entry(): Entry;
}

/** Where `latest` looks for keys. */
export interface LatestSearch {
  /** How many of each group's latest changes to look at. Default: 50. */
  readonly changes?: number;
  /** Omits the keys that begin with this text. Default: omits none. */
  readonly exceptPrefix?: string;
  /** Keys to include even if their changes are older. Default: none. */
  readonly also?: readonly string[];
}

const latestMax = 50;
const pageMax = 1_000;

/** One node's access to the keys, for the HTTP API. All calls that wait throw `StoreUnavailableError`. */
export class ReplicatedStore {
  readonly #parts: ReplicatedStoreParts;
  readonly #keys: Keys;

  constructor(parts: ReplicatedStoreParts) {
    this.#parts = parts;
    this.#keys = parts.keys;
  }

  /** Resolves once a majority has the command on disk and this node has applied it. */
  async execute(command: Command, wait: Wait): Promise<Outcome> {
    const { log, migration, store } = this.#keys;
    try {
      if (command.kind?.$case === "fill") return await log.propose(command, wait);
      if (!migration.isDone && (await log.propose(move, wait)).kind?.$case === "restoring")
        throw new StoreUnavailableError(restoringMessage, false);
      return outcomeOf(command, done(await store.propose(transactionOf(command), wait)));
    } catch (error) {
      throw unavailable(error);
    }
  }

  /** Returns a backup of all keys, as chunks of a file. */
  async backup(origin: BackupHeader, wait: Wait): Promise<Iterable<Uint8Array>> {
    const { revision, found } = await this.#all("", wait);
    const state = { revision, restore: "", part: 0, restored: false, moved: false };
    return writeBackup(origin, writeSnapshot(state, found.length, entriesOf(found)));
  }

  /** Returns all entries whose keys have this prefix. The read is linearizable. */
  async list(prefix: string, wait: Wait): Promise<readonly Entry[]> {
    return (await this.#all(prefix, wait)).found.map(entryOut);
  }

  /** Reads all entries with a prefix in pages, all at the same revision. */
  async #all(
    prefix: string,
    wait: Wait,
  ): Promise<{ readonly revision: number; readonly found: readonly KeyValue[] }> {
    const { to } = keysWithPrefix(keyIn(prefix));
    const found: KeyValue[] = [];
    let from = keyIn(prefix);
    for (let revision = 0; ;) {
      // After the first page, this node has applied the revision, so it can read the other pages without the leader.
      const consistency = revision === 0 ? "linearizable" : "stale";
      const page = await this.#read({ from, to }, pageMax, { ...wait, consistency, revision });
      revision = page.revision;
      for (const one of page.entries) found.push(one);
      if (!page.more) return { revision, found };
      from = oneKey(found.at(-1)!.key).to!;
    }
  }

  async #read(
    keys: KeyRange,
    limit: number,
    { revision = 0, ...options }: ReadOptions & { readonly revision?: number },
  ): Promise<Page & { readonly revision: number }> {
    const query: Query = { revision, if: [], do: [{ type: "get", keys, limit }], else: [] };
    try {
      const result = done(await this.#keys.store.read(query, options));
      if (this.#keys.migration.isRestoring) throw new StoreUnavailableError(restoringMessage, false);
      return { ...(result.answers[0] as Page), revision: revision || result.revision };
    } catch (error) {
      throw unavailable(error);
    }
  }

  async read(key: string, consistency: Consistency, wait: Wait): Promise<Entry | undefined> {
    const { entries } = await this.#read(oneKey(keyIn(key)), 1, { ...wait, consistency });
    return entries[0] && entryOut(entries[0]);
  }

  status(): NodeStatus {
    const { voters, learners, ...status } = memberStatus(this.#keys.log);
    return {
      ...status,
      isMember: [...voters, ...learners].includes(status.id),
      isRestoring: this.#keys.migration.isRestoring,
      advice: this.#parts.mismatch.advice ?? this.#keys.log.inspect().obstacle,
    };
  }

  whyNotReady(): Promise<string | undefined> {
    return this.#keys.whyNotReady();
  }

  /** The latest entries that this node has applied, the newest first. */
  latest({ changes = latestMax, exceptPrefix, also = [] }: LatestSearch = {}): readonly LatestKey[] {
    const omitted = exceptPrefix === undefined ? undefined : keyIn(exceptPrefix);
    const found = new Map<string, KeyValue>();
    for (const { machine } of this.#keys.groups) {
      const { keyspace, owned } = machine.state;
      const changed = new Set(keyspace.lastChanged(changes));
      const listed = [...changed].filter((key) => omitted === undefined || !key.startsWith(omitted));
      for (const key of [...listed.slice(0, latestMax), ...also.map((key) => keyIn(key))]) {
        const one = owned.find(key) && keyspace.get(key);
        if (one) found.set(key, one);
      }
    }
    const newest = [...found.values()].sort((a, b) => b.revision - a.revision);
    return newest
      .slice(0, latestMax)
      .map((one) => ({ key: keyOut(one.key), revision: one.revision, entry: () => entryOut(one) }));
  }

  /** The group that owns a key, according to this node. Undefined while the key moves between groups. */
  groupOf(key: string): string | undefined {
    return this.#keys.groups.find(({ machine }) => machine.state.owned.find(keyIn(key)))?.name;
  }

  size(): number {
    return this.#keys.groups.reduce((sum, { machine }) => sum + machine.state.keyspace.size, 0);
  }

  /** The metrics of all packages on the host, under the names that dashboards use, such as `raft_commit_index`. */
  metrics(): Readonly<Record<string, number>> {
    const { host, consensus } = this.#parts;
    const known = { [`${consensus}_${groupName}_`]: `${consensus}_`, membership_: "gossip_" };
    const named = (name: string): string => {
      for (const [prefix, plain] of Object.entries(known))
        if (name.startsWith(prefix)) return plain + name.slice(prefix.length);
      return name;
    };
    const all = Object.entries(host.metrics()).map(([name, value]) => [named(name), value]);
    const own = Object.entries(this.#keys.store.metrics()).filter(([name]) => name.startsWith("store_"));
    return Object.fromEntries([...all, ...own]);
  }
}

const elsewhereMessage =
  "Some keys are in a group that this node does not have: a backup is being restored, or the other nodes were started with more --groups than this one.";

/** Returns the result of a successful transaction, and throws the HTTP API's error for a rejected transaction. */
function done(result: Result): Done {
  switch (result.refused) {
    case undefined:
      return result;
    case "full":
      throw new StoreLimitError(
        "full",
        `The cluster is full: it holds ${result.limit} bytes, the most that it can. Delete keys.`,
      );
    case "changes":
    case "size":
    case "ranges":
      throw new StoreLimitError(
        "keys",
        "There are too many keys in this transaction: change fewer at a time.",
      );
    case "compacted":
      throw new StoreUnavailableError("The keys changed too fast to be listed: try again.", false);
    default:
      throw new StoreUnavailableError(elsewhereMessage, false);
  }
}
