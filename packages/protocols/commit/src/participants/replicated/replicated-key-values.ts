import { type Closable, closable, type Host, requireHost, sleep } from "@coterie/node-kit";
import { type AllowUndefined, type Chosen, chooseOptions, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import { getOrCreate } from "../../core/maps.ts";
import type { Site, TransactionId } from "../../core/transaction-id.ts";
import { ConflictError } from "../../errors.ts";
import type { OpenLog } from "../../replicated-log.ts";
import {
  addBytes,
  type KeyValueSession,
  keyValueSession,
  parse,
  validate,
} from "../key-values/key-value-session.ts";
import type { Participant, PreparedTransaction } from "../participant.ts";
import {
  type Found,
  type KeyValuesAnswer,
  type KeyValuesCommand,
  type KeyValuesQuery,
  keyValuesMachine,
  type PreparedEntry,
} from "./key-values-machine.ts";
import { warnIfRestored } from "./restored-warning.ts";

type OpenStoreLog = OpenLog<KeyValuesCommand, boolean, KeyValuesQuery, KeyValuesAnswer>;
type Log = Awaited<ReturnType<OpenStoreLog>>;

export interface ReplicatedKeyValuesOptions {
  /** The store's name, the same on all its nodes: 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly name: string;
  /** Opens this host's member of a replicated log, for example `createRaft`. */
  readonly log: OpenStoreLog;
  /** The nodes that store the data, including this node. */
  readonly voters: readonly NodeId[];
  /**
   * Maximum size of one transaction's changes in this store, in characters of keys and JSON values. Each change also takes about
   * 500 bytes of memory, which do not count. Default: 262,144.
   */
  readonly transactionBytesMax?: number;
  /** Time after which other nodes finish a prepared transaction whose own node may have failed. Default: 1,000. */
  readonly adoptAfterMs?: number;
}

const table: OptionTable<ReplicatedKeyValuesOptions> = {
  name: { is: [isNodeId, "be 1 to 64 characters of [A-Za-z0-9._-]"] },
  log: { is: [(value) => typeof value === "function", "be a function such as createRaft"] },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  transactionBytesMax: { default: 2 ** 18, whole: true, max: 2 ** 24 },
  adoptAfterMs: { default: 1_000 },
};

/** A key-value store on several nodes. Transactions can use any of these nodes, and work while a majority is running. */
export interface ReplicatedKeyValues extends Participant<KeyValueSession>, AsyncDisposable {
  /** Reads the committed value, outside of any transaction. Throws log errors. */
  get<Value = unknown>(key: string): Promise<Value | undefined>;
}

/** What `openReplicatedKeyValues` resolves with. */
export type ReplicatedKeyValuesHandle = ReplicatedKeyValues & Closable;

/** Opens this host's member. Open it before the coordinator and close it afterwards. Throws `OptionError` and log errors. */
export async function openReplicatedKeyValues(
  host: Host,
  options: AllowUndefined<ReplicatedKeyValuesOptions>,
): Promise<ReplicatedKeyValuesHandle> {
  requireHost("openReplicatedKeyValues", host);
  const chosen = chooseOptions("openReplicatedKeyValues", options, table);
  const { log, name, voters } = chosen;
  const group = `commit-store.${name}`;
  const works = new Map<TransactionId, Work>();
  const stateMachine = keyValuesMachine((key) => {
    for (const work of works.values())
      work.missedKey ||= key === undefined ? [...work.reads.values()].includes(0) : work.reads.get(key) === 0;
  });
  const member = await log(host, { group, voters, stateMachine });
  warnIfRestored(host, group, member);
  return closable(new ReplicatedStore(host, chosen, member, works));
}

/** One transaction's reads and writes. They stay on this node until the transaction prepares. */
interface Work {
  readonly reads: Map<string, number>;
  readonly writes: Map<string, string | undefined>;
  bytes: number;
  /** Whether the log may contain the prepared transaction. */
  isPrepared: boolean;
  /**
   * Whether a key that was read as missing may have been created and deleted since. Its version is 0 again, but another
   * participant may have validated its reads while the key existed.
   */
  missedKey: boolean;
}

export class ReplicatedStore implements ReplicatedKeyValues {
  readonly name: string;
  readonly shared = true;
  readonly session: typeof keyValueSession = keyValueSession;
  readonly #host: Host;
  readonly #options: Chosen<ReplicatedKeyValuesOptions>;
  readonly #log: Log;
  readonly #works: Map<TransactionId, Work>;
  /** When this node first saw each prepared transaction. */
  #firstSeen: Map<TransactionId, number> = new Map();

  constructor(
    host: Host,
    options: Chosen<ReplicatedKeyValuesOptions>,
    log: Log,
    works: Map<TransactionId, Work>,
  ) {
    this.name = options.name;
    this.#host = host;
    this.#options = options;
    this.#log = log;
    this.#works = works;
  }

  async get<Value>(key: string): Promise<Value | undefined> {
    return parse(((await this.#log.read({ op: "get", key })) as Found).text) as Value | undefined;
  }

  /** The nodes that have this store's data. Other nodes may have another store with its name. */
  get members(): NodeId[] {
    const { voters, learners = [] } = this.#log.status();
    return [...(voters?.length ? voters : this.#options.voters), ...learners];
  }

  /** Returns transactions that were prepared a long time ago, because their node may have failed. */
  async recover(): Promise<readonly PreparedTransaction[]> {
    const promised = (await this.#log
      .read({ op: "promised" }, { consistency: "stale" })
      .catch((error: unknown) => {
        // This node has not joined the group yet. A later call finds the transactions.
        if ((error as Error | undefined)?.name === "StaleError") return [];
        throw error;
      })) as readonly PreparedEntry[];
    const now = this.#host.clock.now();
    this.#firstSeen = new Map(promised.map(({ transaction: id }) => [id, this.#firstSeen.get(id) ?? now]));
    return promised.filter(
      ({ transaction }) => now - this.#firstSeen.get(transaction)! >= this.#options.adoptAfterMs,
    );
  }

  async perform(id: TransactionId, operation: unknown): Promise<unknown> {
    const checked = validate(operation);
    const { op, key, text } = checked;
    const create = (): Work => ({
      reads: new Map(),
      writes: new Map(),
      bytes: 0,
      isPrepared: false,
      missedKey: false,
    });
    const work = getOrCreate(this.#works, id, create);
    if (op === "get") return this.#get(id, work, key);
    addBytes(work, checked, this.#options);
    work.writes.set(key, text);
    return undefined;
  }

  async #get(id: TransactionId, work: Work, key: string): Promise<unknown> {
    if (work.writes.has(key)) return parse(work.writes.get(key));
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
      if (this.#works.get(id) !== work) throw new ConflictError(this.name);
      // After the first read, this node has all commits from before the transaction. Validation detects later changes.
      const consistency = work.reads.size === 0 ? "linearizable" : "stale";
      const query = { op: "get", key } as const;
      const { text, version, changing } = (await this.#log.read(query, { consistency })) as Found;
      if (changing) {
        await sleep(this.#host.clock, pauseMs);
        continue;
      }
      if ((work.reads.get(key) ?? version) !== version) throw new ConflictError(this.name);
      work.reads.set(key, version);
      return parse(text);
    }
  }

  async validateReads(id: TransactionId): Promise<boolean> {
    const work = this.#works.get(id);
    if (work === undefined) return false;
    if (work.reads.size === 0) return true;
    const isCurrent = await this.#log.read({ op: "check", reads: [...work.reads] });
    return isCurrent === true && !work.missedKey;
  }

  async prepare(id: TransactionId, participants: readonly Site[]): Promise<"yes" | "read-only"> {
    const work = this.#works.get(id);
    if (work === undefined) throw new ConflictError(this.name);
    const reads = [...work.reads];
    // Preparing locks the values that were read, because they must stay unchanged until the other participants have prepared.
    // Without other participants, checking the values once is enough.
    if (work.writes.size === 0 && participants.length === 0) {
      const holds = await this.#log.read({ op: "check", reads });
      this.#works.delete(id);
      if (!holds) throw new ConflictError(this.name);
      return "read-only";
    }
    work.isPrepared = true;
    const writes = [...work.writes];
    if (!(await this.#log.propose({ op: "prepare", id, reads, writes, participants })))
      throw new ConflictError(this.name);
    if (work.missedKey && participants.length > 0) throw new ConflictError(this.name);
    return "yes";
  }

  async commit(id: TransactionId): Promise<void> {
    await this.#log.propose({ op: "commit", id });
    this.#works.delete(id);
  }

  async abort(id: TransactionId): Promise<void> {
    // Transactions prepared by other nodes are known only through `recover`. Unprepared work with their id is a late copy.
    if (this.#works.get(id)?.isPrepared ?? this.#firstSeen.has(id))
      await this.#log.propose({ op: "abort", id });
    this.#works.delete(id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#log[Symbol.asyncDispose]();
  }
}

/** Maximum pause between reads of a key that a prepared transaction is about to change. */
const pauseMsMax = 64;
