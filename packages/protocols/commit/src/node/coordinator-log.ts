import { type Host, journalExtent } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import type { Cancel } from "@coterie/ports";
import { diskRoomOf, openRecordJournal, type RecordJournal } from "@coterie/storage";
import { setLimited } from "../core/maps.ts";
import { hasCommit, listOf, noCommits, type RecentCommits, rememberCommit } from "../core/recent-commits.ts";
import { siteOf, startOf, type TransactionId } from "../core/transaction-id.ts";
import { type Commit, type Heuristic, type Identity, LogRecord, type Membership } from "../gen/commit.ts";
import { scrubJournal } from "../journal-scrub.ts";
import { identityAfterUpgrade } from "../legacy/unmarked-log.ts";
import { identityOf, type Roles, wallOf } from "./log-identity.ts";

/** The log is compacted when it has this many times the number of needed records, plus `garbageMin`. */
const garbageFactor = 4;
const recordBytesMax = 2 ** 20;
/** The number of unverified commits that the log remembers. */
const rememberedMax = 16_384;
const idsPerRecord = 1_024;

/** A node's log: unconfirmed commit decisions, votes as a subordinate, and outcomes of transactions with a key. */
export class CoordinatorLog implements AsyncDisposable {
  readonly recent: RecentCommits = noCommits();
  readonly commits: Map<TransactionId, Commit> = new Map();
  /** Votes that this node gave to superior coordinators. */
  readonly promises: Map<TransactionId, Commit> = new Map();
  readonly heuristics: Map<string, Heuristic> = new Map();
  /** This node's state in transactions that a quorum decides. */
  readonly memberships: Map<TransactionId, Membership> = new Map();
  /** Decided transactions that started up to this time have been discarded. */
  horizon = 0;
  readonly #keyed: Map<string, TransactionId> = new Map();
  /** Unverified confirmations are rare, and have their own list so that other commits do not displace them. `latest` is of 1.x. */
  readonly #remembered: Record<"latest" | "unverified", Map<TransactionId, true>> = {
    latest: new Map(),
    unverified: new Map(),
  };
  readonly #keysMax: number;
  readonly #garbageMin: number;
  #identity: Identity | undefined;
  readonly #unmarked = { name: "", createdAt: 0 };
  #journal: RecordJournal<LogRecord> | undefined;
  #records = 0;
  #endScrub: Cancel | undefined;

  private constructor(keysMax: number, garbageMin: number) {
    this.#keysMax = keysMax;
    this.#garbageMin = garbageMin;
  }

  static async open(
    host: Host,
    keysMax: number,
    garbageMin: number = 4_096,
    roles: Roles = { acceptors: [], isVoter: false },
  ): Promise<CoordinatorLog> {
    const log = new CoordinatorLog(keysMax, garbageMin);
    log.#journal = await openRecordJournal(host.disk, {
      folder: "commit/decisions",
      identity: `commit/${host.id}`,
      codec: LogRecord,
      recordBytesMax,
      pendingBytesMax: 2 ** 31 - 1,
      extent: journalExtent(host),
      room: diskRoomOf(host),
      replay: (record) => log.#apply(record),
      onFailure: (error) => host.fail(error),
      writer: new FastWriter(),
    });
    await log.#identify(host, roles);
    log.#endScrub = scrubJournal(host, log.#journal, () => log.#snapshot());
    return log;
  }

  async #identify(host: Host, roles: Roles): Promise<void> {
    const found = this.#identity ?? this.#identityOfUnmarked(host, roles);
    const identity = identityOf(host, found, roles);
    if (identity === this.#identity) return;
    const outdated = identity.name === found?.name ? [] : [...this.memberships.values()];
    const unsure = outdated.flatMap((one): LogRecord[] =>
      one.decided ? [] : [{ kind: { $case: "membership", value: { ...one, unsure: true } } }],
    );
    // The identity comes last, so that the next start repeats this step after a crash.
    await this.append([...unsure, { kind: { $case: "identity", value: identity } }]);
  }

  #identityOfUnmarked(host: Host, { acceptors }: Roles): Identity | undefined {
    if (this.#unmarked.name === "") return undefined;
    const lists = [...this.recent.lists.values()].map(({ ids }) => ids);
    const ids = [...lists, this.#remembered.latest, this.memberships].flatMap((one) => [...one.keys()]);
    return identityAfterUpgrade(host, this.#unmarked, ids, acceptors, wallOf(host));
  }

  get identity(): Identity {
    return this.#identity!;
  }

  /** Returns the transaction that was committed with this key. */
  keyed(key: string): TransactionId | undefined {
    return this.#keyed.get(key);
  }

  hasCommitted(id: TransactionId): boolean {
    const { latest, unverified } = this.#remembered;
    return hasCommit(this.recent, id) || latest.has(id) || unverified.has(id);
  }

  /** Resolves once the records are durable. */
  async append(records: readonly LogRecord[]): Promise<void> {
    for (const record of records) this.#apply(record);
    const written = this.#journal!.append(records);
    const kept = [this.commits, this.promises, this.#keyed, this.heuristics, this.memberships];
    const needed = kept.reduce((sum, { size }) => sum + size, 0);
    const ids =
      this.recent.size +
      this.recent.lists.size +
      this.#remembered.latest.size +
      this.#remembered.unverified.size;
    if (this.#records > this.#garbageMin + garbageFactor * needed + ids) {
      const snapshot = [...this.#snapshot()];
      this.#records = snapshot.length;
      this.#journal!.append(snapshot).then(
        (position) => this.#journal!.trim(position),
        // This error needs no handling: the preceding write fails for the same reason, which stops the node.
        () => {},
      );
    }
    await written;
  }

  /** Writes deferred records before closing, so that the next start needs no participant that has been removed by then. */
  appendLast(host: Host, records: readonly LogRecord[]): void {
    // Closing waits for the write, and the journal reports a failure to the host.
    if (records.length > 0 && !diskRoomOf(host)?.isFull) this.#journal!.append(records).catch(() => {});
  }

  #apply({ kind }: LogRecord): void {
    this.#records++;
    switch (kind?.$case) {
      case "identity":
        this.#identity = kind.value;
        break;
      case "recent": {
        const { participant, transactions, forgotten } = kind.value;
        const list = listOf(this.recent, participant!);
        for (const { coordinator, ...last } of forgotten) list.forgotten.set(coordinator, last);
        for (const id of transactions) rememberCommit(this.recent, id, [participant!]);
        break;
      }
      case "log":
        this.#unmarked.name = kind.value;
        break;
      case "created":
        this.#unmarked.createdAt = kind.value;
        break;
      case "latest":
      case "unverified":
        for (const id of kind.value.transactions)
          setLimited(this.#remembered[kind.$case], id, true, rememberedMax);
        break;
      case "commit":
        rememberCommit(this.recent, kind.value.transaction, kind.value.participants);
        this.commits.set(kind.value.transaction, kind.value);
        this.promises.delete(kind.value.transaction);
        if (kind.value.key !== "") this.#remember(kind.value.key, kind.value.transaction);
        break;
      case "ended":
        this.commits.delete(kind.value);
        this.promises.delete(kind.value);
        break;
      case "promised":
        this.promises.set(kind.value.transaction, kind.value);
        break;
      case "keyed":
        this.#remember(kind.value.key, kind.value.transaction);
        break;
      case "heuristic":
        this.heuristics.set(nameOf(kind.value), kind.value);
        break;
      case "membership":
        this.memberships.set(kind.value.transaction, kind.value);
        break;
      case "horizon":
        this.horizon = kind.value;
        for (const [id, { decided }] of this.memberships)
          if (decided && startOf(id) <= kind.value) this.memberships.delete(id);
        break;
      case "settled":
        this.heuristics.delete(nameOf(kind.value));
        break;
    }
  }

  #remember(key: string, transaction: TransactionId): void {
    this.#keyed.delete(key);
    setLimited(this.#keyed, key, transaction, this.#keysMax);
  }

  *#snapshot(): Iterable<LogRecord> {
    yield { kind: { $case: "identity", value: this.identity } };
    for (const [key, list] of this.recent.lists) {
      const ids = [...list.ids];
      const gaps = [...list.forgotten].map(([coordinator, last]) => ({ coordinator, ...last }));
      while (ids.length + gaps.length > 0) {
        const [transactions, forgotten] = [ids.splice(0, idsPerRecord), gaps.splice(0, idsPerRecord)];
        yield { kind: { $case: "recent", value: { participant: siteOf(key), transactions, forgotten } } };
      }
    }
    for (const $case of ["latest", "unverified"] as const) {
      const ids = [...this.#remembered[$case].keys()];
      while (ids.length > 0) yield { kind: { $case, value: { transactions: ids.splice(0, idsPerRecord) } } };
    }
    for (const [key, transaction] of this.#keyed)
      yield { kind: { $case: "keyed", value: { key, transaction } } };
    for (const value of this.commits.values()) yield { kind: { $case: "commit", value } };
    for (const value of this.promises.values()) yield { kind: { $case: "promised", value } };
    yield { kind: { $case: "horizon", value: this.horizon } };
    for (const value of this.memberships.values()) yield { kind: { $case: "membership", value } };
    for (const value of this.heuristics.values()) yield { kind: { $case: "heuristic", value } };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#endScrub?.();
    await this.#journal?.[Symbol.asyncDispose]();
  }
}

function nameOf({ transaction, participant }: Heuristic): string {
  return `${participant}/${transaction}`;
}
