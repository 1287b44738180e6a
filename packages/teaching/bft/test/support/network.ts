import { recordsOf } from "@coterie/consensus-suites/test/driven-cores";
import {
  type Configuration,
  type Entry,
  type JournalRecord,
  type LogCoreEffect,
  logStart,
  type Position,
  Recovery,
} from "@coterie/log-engine";
import { FakeSignatures } from "../../simulation/fake-signatures.ts";
import { BftCore, type BftCoreOptions } from "../../src/core/bft-core.ts";
import type { BftEffect, Evidence } from "../../src/core/votes/evidence.ts";
import type { Message, Validator } from "../../src/gen/bft.ts";

type Persist = Extract<LogCoreEffect<Message, BftEffect>, { type: "persist" }>;

export interface Envelope {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

interface Member {
  core: BftCore;
  incarnation: number;
  /** The records that survive a crash. */
  journal: JournalRecord[];
  readonly writing: Persist[];
  readonly applied: Entry[];
  readonly reads: number[];
}

const noMembers: Configuration = { voters: [], outgoing: [], learners: [] };

export function validators(powers: Readonly<Record<string, number>>): Validator[] {
  return Object.entries(powers).map(([id, power]) => ({ id, publicKey: FakeSignatures.keyOf(id), power }));
}

/** Members in one process. The test determines which messages arrive and when writes complete. */
export class Network {
  now = 0;
  readonly members: Map<string, Member> = new Map();
  messages: Envelope[] = [];
  readonly evidence: Evidence[] = [];
  instantDisk = true;
  /** If set, reads from the disk wait here until the test calls them. Each returns the id of its reader. */
  slowReads: (() => string)[] | undefined;
  /** Position of the snapshot that starting members find. */
  snapshot: Position = logStart;
  readonly #options: Partial<BftCoreOptions>;
  readonly #elect: ((id: string) => readonly Validator[]) | undefined;

  /** `elect`: the validators according to a member's state. */
  constructor(
    powers: Readonly<Record<string, number>> = { a: 1, b: 1, c: 1, d: 1 },
    options: Partial<BftCoreOptions> = {},
    elect?: (id: string) => readonly Validator[],
  ) {
    this.#elect = elect;
    this.#options = { validators: validators(powers), ...options };
    for (const id of Object.keys(powers)) this.join(id);
  }

  join(id: string, journal: JournalRecord[] = [], incarnation = 1): void {
    const core = this.#boot(id, journal, incarnation);
    this.members.set(id, { core, incarnation, journal, writing: [], applied: [], reads: [] });
    this.drain(id);
  }

  #boot(id: string, journal: readonly JournalRecord[], incarnation: number): BftCore {
    const recovery = new Recovery();
    for (const record of journal) recovery.add(record);
    return new BftCore(
      {
        id,
        chain: "network",
        incarnation,
        ids: incarnation * 2 ** 32,
        validators: [],
        elect: this.#elect && (() => this.#elect!(id)),
        accepts: () => true,
        commandBytesMax: 1_000,
        blockBytesMax: 8_000,
        askMs: 100,
        history: "all",
        proposeTimeoutMs: 300,
        voteTimeoutMs: 100,
        roundTimeoutMs: 50,
        ...this.#options,
      },
      new FakeSignatures(id),
      recovery.finish(this.snapshot, noMembers, 0),
      this.now,
    );
  }

  core(id: string): BftCore {
    return this.members.get(id)!.core;
  }

  /** Restarts a member with its written records. */
  restart(id: string, journal: JournalRecord[] = this.members.get(id)!.journal): void {
    this.join(id, [...journal], this.members.get(id)!.incarnation + 1);
  }

  propose(id: string, text: string): number {
    const command = this.core(id).propose(new TextEncoder().encode(text), this.now);
    this.drain(id);
    return command;
  }

  drain(id: string): void {
    const member = this.members.get(id)!;
    for (let effects = member.core.drain(); effects.length > 0; effects = member.core.drain())
      for (const effect of effects) this.#perform(id, member, effect);
  }

  #perform(id: string, member: Member, effect: LogCoreEffect<Message, BftEffect>): void {
    if (effect.type === "send") this.messages.push({ from: id, to: effect.to, message: effect.message });
    else if (effect.type === "persist") {
      member.writing.push(effect);
      if (this.instantDisk) this.write(id);
    } else if (effect.type === "stored") member.core.stored(effect, this.now);
    else if (effect.type === "apply") {
      member.applied.push(...effect.entries);
      member.core.applied(effect.entries.at(-1)!.index);
    } else if (effect.type === "read-ready") member.reads.push(effect.index);
    else if (effect.type === "evidence") this.evidence.push(effect.evidence);
    else if (effect.type === "fetch") {
      const entries = member.journal.flatMap(({ record }) =>
        record?.$case === "entry" ? [record.value] : [],
      );
      const read = (): string => {
        member.core.fetched(effect, entries.slice(effect.from - 1, effect.to), this.now);
        if (this.slowReads) this.drain(id);
        return effect.reader;
      };
      if (this.slowReads) this.slowReads.push(read);
      else read();
    }
  }

  /** Completes the oldest write of a member. */
  write(id: string): void {
    const member = this.members.get(id)!;
    const { records, whenDurable } = member.writing.shift()!;
    member.journal.push(...records.flatMap(recordsOf));
    for (const effect of whenDurable) this.#perform(id, member, effect);
    this.drain(id);
  }

  deliver({ from, to, message }: Envelope): void {
    if (!this.members.has(to)) return;
    this.core(to).receive(from, message, this.now);
    this.drain(to);
  }

  /** Delivers all messages and the replies to them, until there are none left. Messages that do not pass are lost. */
  deliverAll(passes: (envelope: Envelope) => boolean = () => true): void {
    for (let next = this.messages.shift(); next; next = this.messages.shift())
      if (passes(next)) this.deliver(next);
  }

  /** Advances time and delivers all messages. */
  run(ms: number, passes?: (envelope: Envelope) => boolean): void {
    const end = this.now + ms;
    this.deliverAll(passes);
    for (; this.now < end; this.deliverAll(passes)) {
      const next = Math.min(...[...this.members.values()].map(({ core }) => core.deadline));
      this.now = Math.max(this.now, Math.min(next, end));
      for (const [id, { core }] of this.members)
        if (core.deadline <= this.now) {
          core.advance(this.now);
          this.drain(id);
        }
    }
  }

  /** The commands that a member has applied, in order. */
  texts(id: string): string[] {
    const commands = this.members.get(id)!.applied.filter(({ kind }) => kind === 0);
    return commands.map(({ data }) => new TextDecoder().decode(data));
  }
}
