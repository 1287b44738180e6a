import { type Random, seededRandom } from "@coterie/host";
import {
  type Configuration,
  type Entry,
  type FetchEffect,
  type JournalRecord,
  type LogCoreEffect,
  type LogEffect,
  logStart,
  type RecoveredLog,
  Recovery,
  type SnapshotMeta,
  sizeOf,
  type Written,
} from "@coterie/log-engine";
import {
  defaultLeaderOptions,
  HardState,
  type LeaderCore,
  type LeaderEffect,
  type LeaderMessage,
  type LeaderOptions,
  type MessageBody,
} from "@coterie/replication/internal";

type Effect<Body> = LogCoreEffect<LeaderMessage<Body>, LeaderEffect>;

/** Creates the core under test. */
export type MakeCore<Body extends MessageBody> = (
  options: LeaderOptions,
  random: Random,
  recovered: RecoveredLog,
  now: number,
) => LeaderCore<Body, never>;

export interface Envelope<Body> {
  readonly from: string;
  readonly to: string;
  readonly message: LeaderMessage<Body>;
}

/** One core with its disk. The test carries out the core's effects. */
export class Member<Body extends MessageBody> {
  readonly id: string;
  core: LeaderCore<Body, never>;
  /** The state that survives a crash. */
  readonly journal: JournalRecord[] = [];
  /** Persists that have not completed, oldest first. */
  readonly writing: Extract<Effect<Body>, { type: "persist" }>[] = [];
  readonly applied: Entry[] = [];
  /** The latest snapshot, which is durable. */
  snapshot: SnapshotMeta | null = null;
  readonly own: (LogEffect | LeaderEffect)[] = [];
  /** How many entries were read back from the journal. */
  fetched = 0;
  epoch = 1;

  constructor(id: string, core: LeaderCore<Body, never>) {
    this.id = id;
    this.core = core;
  }

  get is(): LeaderCore<Body, never>["inspection"] {
    return this.core.inspection;
  }

  /** The entry at an index of its log, in memory or in the journal. */
  entry(index: number): Entry {
    const inMemory = this.is.log.entry(index);
    if (inMemory) return inMemory;
    const written = this.journal.findLast(
      ({ record }) => record?.$case === "entry" && record.value.index === index,
    );
    if (written?.record?.$case !== "entry") throw new Error(`${this.id} has no entry ${index}`);
    return written.record.value;
  }
}

/** The journal records that a write produces. */
export function recordsOf(written: Written): JournalRecord[] {
  if (!("entries" in written)) return [written];
  return written.entries.map((value) => ({ record: { $case: "entry", value } }));
}

export interface CoresOptions extends Partial<LeaderOptions> {
  readonly witness?: string;
  readonly priorities?: Readonly<Record<string, number>>;
  /** The list of first members that the cores report. Default: none, like a stored log without such a list. */
  readonly firstMembers?: string;
}

/** Cores on a network and a clock that a test controls. */
export class Cores<Body extends MessageBody> {
  now = 0;
  readonly members: Map<string, Member<Body>> = new Map();
  readonly network: Envelope<Body>[] = [];
  /** While true, every persist completes at once. */
  instantDisk = true;
  readonly #options: Partial<LeaderOptions>;
  readonly #first: Configuration;
  readonly #witnesses: Set<string> = new Set();

  readonly #make: MakeCore<Body>;

  constructor(
    make: MakeCore<Body>,
    ids: readonly string[],
    { witness, priorities = {}, firstMembers, ...options }: CoresOptions = {},
  ) {
    this.#make = make;
    this.#options = options;
    const voters = ids.map((id) => ({
      id,
      address: "",
      ...(id === witness ? { witness: true } : {}),
      ...(priorities[id] ? { priority: priorities[id] } : {}),
    }));
    this.#first = { voters, outgoing: [], learners: [], firstMembers };
    if (witness !== undefined) this.#witnesses.add(witness);
    for (const id of ids) this.join(id);
  }

  #boot(
    id: string,
    epoch: number,
    journal: readonly JournalRecord[],
    snapshot: SnapshotMeta | null,
  ): LeaderCore<Body, never> {
    const recovery = new Recovery();
    for (const record of journal) recovery.add(record);
    const isWitness = this.#witnesses.has(id);
    // Slow followers do not delay compaction, so only the test decides what is compacted.
    const options = { ...defaultLeaderOptions, catchUpBytesMax: 1, id, epoch, isWitness, ...this.#options };
    const begins = this.#first.voters.some((voter) => voter.id === id);
    const first = begins ? this.#first : { voters: [], outgoing: [], learners: [] };
    const members = snapshot?.configuration ?? first;
    const recovered = recovery.finish(snapshot ?? logStart, members, snapshot?.configurationIndex ?? 0);
    return this.#make(options, seededRandom(`${id}/${epoch}`), recovered, this.now);
  }

  /** Starts a node, which is a member or will be added as one. */
  join(id: string, isWitness = false): void {
    if (isWitness) this.#witnesses.add(id);
    const member = new Member(id, this.#boot(id, 1, [], null));
    this.members.set(id, member);
    this.drain(id);
    member.own.length = 0;
  }

  get(id: string): Member<Body> {
    return this.members.get(id)!;
  }

  /** The leader with the highest term, if there is one. */
  get leader(): Member<Body> | undefined {
    return [...this.members.values()]
      .filter((m) => m.is.role === "leader")
      .sort((a, b) => b.is.term - a.is.term)[0];
  }

  /** Carries out a member's effects. Messages go to the network. */
  drain(id: string): void {
    const member = this.get(id);
    for (;;) {
      const effects = member.core.drain();
      if (effects.length === 0) return;
      this.#carryOut(member, effects);
    }
  }

  #carryOut(member: Member<Body>, effects: readonly Effect<Body>[]): void {
    for (const effect of effects) {
      if (effect.type === "send")
        this.network.push({ from: member.id, to: effect.to, message: effect.message });
      else if (effect.type === "persist") {
        member.writing.push(effect);
        if (this.instantDisk) this.write(member.id);
      } else if (effect.type === "stored") member.core.stored(effect, this.now);
      else if (effect.type === "fetch") this.#fetch(member, effect);
      else {
        if (effect.type === "apply") {
          member.applied.push(...effect.entries);
          member.core.applied(effect.entries.at(-1)!.index);
        } else if (effect.type === "restore") member.core.applied(effect.meta.index);
        member.own.push(effect);
      }
    }
  }

  /** Reads entries that are no longer in a member's memory. */
  #fetch(member: Member<Body>, effect: FetchEffect): void {
    const entries: Entry[] = [];
    for (let index = effect.from, bytes = 0; index <= effect.to && bytes < effect.bytesMax; index++) {
      entries.push(member.entry(index));
      bytes += sizeOf(entries.at(-1)!);
    }
    member.core.fetched(effect, entries, this.now);
    member.fetched += entries.length;
  }

  /** Completes a member's oldest persist. */
  write(id: string): void {
    const member = this.get(id);
    const persist = member.writing.shift();
    if (persist === undefined) return;
    member.journal.push(...persist.records.flatMap(recordsOf));
    this.#carryOut(member, persist.whenDurable);
  }

  /** Crashes a member, and restarts it from its journal. */
  restart(id: string): void {
    const member = this.get(id);
    member.writing.length = 0;
    member.epoch++;
    member.core = this.#boot(id, member.epoch, member.journal, member.snapshot);
    member.applied.length = 0;
  }

  /** Starts a member whose log has one entry for each of these terms. */
  remember(id: string, terms: readonly number[], term: number = terms.at(-1) ?? 0): void {
    const member = this.get(id);
    member.journal.push({
      record: { $case: "state", value: HardState.encode({ term, vote: "" }).finish() },
    });
    for (const [i, entryTerm] of terms.entries()) {
      const entry = {
        index: i + 1,
        term: entryTerm,
        kind: 1,
        time: 0,
        origin: "",
        id: 0,
        data: new Uint8Array(),
      } as const;
      member.journal.push({ record: { $case: "entry", value: entry } });
    }
    this.restart(id);
    this.drain(id);
    member.own.length = 0;
  }

  /** Stores a snapshot of everything that a member has applied. */
  takeSnapshot(id: string): void {
    const member = this.get(id);
    const { index, term, time } = member.applied.at(-1)!;
    const { configuration, index: configurationIndex } = member.core.membersAt(index);
    member.snapshot = { index, term, time, configuration, configurationIndex };
  }

  /** Installs a leader's snapshot on a follower, without notifying the leader. */
  installSnapshot(from: string, to: string): void {
    const { snapshot } = this.get(from);
    const member = this.get(to);
    member.snapshot = snapshot;
    member.core.install(from, snapshot!, this.now);
    this.drain(to);
  }

  /** Reports the end of a transfer to the leader. */
  transferred(from: string, to: string, succeeded: boolean): void {
    const member = this.get(from);
    member.core.transferred(to, succeeded ? member.snapshot!.index : null, this.now);
    this.drain(from);
  }

  /** Lets time pass for one member until it has to act, and carries out its effects. */
  timeout(id: string): void {
    const member = this.get(id);
    this.now = Math.max(this.now, member.core.deadline);
    member.core.advance(this.now);
    this.drain(id);
  }

  /** Delivers the oldest matching message. */
  deliver(fits: (e: Envelope<Body>) => boolean = () => true): Envelope<Body> | undefined {
    const at = this.network.findIndex(fits);
    if (at < 0) return undefined;
    const [envelope] = this.network.splice(at, 1);
    this.receive(envelope!);
    return envelope;
  }

  receive({ from, to, message }: Envelope<Body>): void {
    this.get(to).core.receive(from, message, this.now);
    this.drain(to);
  }

  drop(fits: (e: Envelope<Body>) => boolean = () => true): number {
    const kept = this.network.filter((e) => !fits(e));
    return this.network.splice(0, this.network.length, ...kept).length - kept.length;
  }

  /** Delivers matching messages until none is left. */
  settle(fits: (e: Envelope<Body>) => boolean = () => true): void {
    for (let i = 0; i < 100_000; i++) if (this.deliver(fits) === undefined) return;
    throw new Error("the network does not settle");
  }

  /** Makes `id` the leader of all members. */
  elect(id: string): Member<Body> {
    // Followers ignore candidates for an election timeout after the last message from a leader.
    this.now += 10_000;
    this.get(id).core.advance(this.now);
    this.drain(id);
    this.settle();
    return this.get(id);
  }

  propose(id: string, text: string): number {
    const proposal = this.get(id).core.propose(new TextEncoder().encode(text), this.now);
    this.drain(id);
    return proposal;
  }
}

/** The commands that a member has applied, as text. */
export function commands(member: { readonly applied: readonly Entry[] }): string[] {
  return member.applied.filter(({ kind }) => kind === 0).map(({ data }) => new TextDecoder().decode(data));
}
