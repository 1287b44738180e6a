import { equal, notEqual, ok } from "node:assert/strict";
import { EntryKind } from "@coterie/log-engine";
import type { LogCase } from "@coterie/log-engine/contract";
import { type Random, seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { MessageBody } from "@coterie/replication/internal";
import type { CoresOptions, Member } from "../../test/support/driven-cores.ts";
import { Table, type TriedCore } from "./table.ts";

const ids = ["a", "b", "c"];
/** Joins the group in some schedules. */
const newcomer = "d";

interface Kind {
  readonly name: string;
  readonly options: CoresOptions;
  /** Whether the members change. */
  readonly changes?: boolean;
}

const kinds: readonly Kind[] = [
  { name: "three members", options: { marksFolder: true } },
  { name: "a witness", options: { witness: "c", marksFolder: true } },
  {
    name: "groups that go quiet",
    options: { quiescence: { afterMs: 200, group: "g" }, marksFolder: true },
  },
  {
    name: "a preferred leader and small limits",
    options: {
      priorities: { b: 2 },
      uncommittedBytesMax: 300,
      inFlightBytesMax: 400,
      messageBytesMax: 150,
      logCacheBytes: 300,
    },
  },
  { name: "changes of the members", options: { messageBytesMax: 300, logCacheBytes: 300 }, changes: true },
  { name: "false hints", options: { leasesOnDemand: true, marksFolder: true } },
];

const seeds = 6;
const steps = 400;

/**
 * Random schedules of messages, writes, timeouts and restarts, on cores alone. After every step, no two members disagree about
 * a committed entry. Without further faults, every command is applied once, every read is answered, and all logs are equal.
 */
export function schedules<Body extends MessageBody>(tried: TriedCore<Body>): LogCase[] {
  return kinds.map((kind) => ({
    name: `in any order of messages, writes, timeouts and restarts, a group with ${kind.name} agrees and gets on`,
    run() {
      let commands = 0;
      for (let seed = 1; seed <= seeds; seed++)
        try {
          commands += new Schedule(tried, kind, seed).run();
        } catch (error) {
          throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
        }
      ok(commands > seeds * 10, `only ${commands} commands were applied`);
    },
  }));
}

interface Read {
  readonly of: NodeId;
  readonly epoch: number;
  readonly ticket: number;
  /** Everything up to this index was committed when the read began. */
  readonly atLeast: number;
}

class Schedule<Body extends MessageBody> {
  readonly #table: Table<Body>;
  readonly #random: Random;
  readonly #kind: Kind;
  /** The leader of each term. */
  readonly #leaders: Map<number, NodeId> = new Map();
  /** The term of each committed entry. */
  readonly #committed: number[] = [];
  /** Where each command was applied. */
  readonly #places: Map<string, number> = new Map();
  /** How much of each process's output was checked. */
  readonly #seen: Map<string, { applied: number; own: number; commit: number }> = new Map();
  /** The commands that must be applied in the end, with the process that proposed each. */
  readonly #wanted: Map<string, { readonly of: NodeId; readonly epoch: number; readonly id: number }> =
    new Map();
  #reads: Read[] = [];
  #next = 1;

  constructor(tried: TriedCore<Body>, kind: Kind, seed: number) {
    this.#random = seededRandom(`${kind.name}/${seed}`);
    this.#kind = kind;
    this.#table = new Table(tried, ids, kind.options);
    if (kind.changes) this.#table.join(newcomer);
    this.#table.pass(3_000);
    this.#table.instantDisk = false;
  }

  /** Returns how many commands were applied. */
  run(): number {
    for (let step = 0; step < steps; step++) {
      this.#table.now += this.#random.between(0, 30);
      this.#act();
      this.#check();
    }
    this.#heal();
    return this.#places.size;
  }

  #pick<Value>(values: readonly Value[]): Value {
    return values[this.#random.between(0, values.length - 1)]!;
  }

  #act(): void {
    const table = this.#table;
    const id = this.#pick([...table.members.keys()]);
    const { core } = table.get(id);
    const { leader } = core.inspection;
    if (this.#kind.options.leasesOnDemand && leader !== null && this.#random.between(1, 4) === 1)
      core.suspect(leader, table.now);
    const choice = this.#random.between(1, 100);
    if (choice <= 45) this.#deliver(this.#random.between(1, 3) === 1);
    else if (choice <= 65) table.write(id);
    else if (choice <= 78) core.advance(table.now);
    else if (choice <= 81 && core.deadline < Number.POSITIVE_INFINITY) table.timeout(id);
    else if (choice <= 88) this.#propose(id);
    else if (choice <= 92) this.#read(id);
    else if (choice <= 94) table.drop(() => this.#random.between(1, 4) === 1);
    else if (choice <= 96) this.#snapshot(id);
    else if (choice === 97) this.#restart(id);
    else if (choice === 98) core.transferLeadership(undefined, table.now);
    else if (choice === 99) core.campaign(table.now);
    else if (this.#kind.changes) this.#changeMembers();
    else core.forgetLeader(table.now);
    table.drain(id);
    this.#sendSnapshots(() => this.#random.between(1, 3) > 1);
  }

  /** Delivers the oldest message or any other. Some messages arrive twice. */
  #deliver(isAny: boolean): void {
    const { network } = this.#table;
    if (network.length === 0) return;
    const at = isAny ? this.#random.between(0, network.length - 1) : 0;
    const [envelope] = network.splice(at, 1);
    notEqual(envelope!.to, envelope!.from, "a member sends a message to itself");
    if (this.#random.between(1, 20) === 1) network.push(envelope!);
    this.#table.receive(envelope!);
  }

  #propose(of: NodeId): void {
    const { is, core, epoch } = this.#table.get(of);
    if (is.members.isWitness(of) || !is.members.all.includes(of)) return;
    const text = `command ${this.#next++}`;
    const id = core.propose(new TextEncoder().encode(text), this.#table.now);
    if (this.#random.between(1, 8) === 1 && !core.forgetProposal(id)) this.#places.set(text, 0);
    else this.#wanted.set(text, { of, epoch, id });
  }

  #read(of: NodeId): void {
    const { is, core, epoch } = this.#table.get(of);
    if (!is.members.all.includes(of)) return;
    const ticket = core.read(this.#table.now);
    this.#reads.push({ of, epoch, ticket, atLeast: this.#committed.length - 1 });
    const byLease = core.leaseIndex(this.#table.now);
    ok(byLease === undefined || byLease >= this.#committed.length - 1, `${of} has a lease and lacks entries`);
  }

  #snapshot(id: NodeId): void {
    const member = this.#table.get(id);
    const { index = 0 } = member.applied.at(-1) ?? {};
    if (index <= (member.snapshot?.index ?? 0)) return;
    this.#table.takeSnapshot(id);
    member.core.compact(index - this.#random.between(0, 3));
  }

  /** Ends the requested transfers of snapshots, successfully or not. */
  #sendSnapshots(succeeds: () => boolean): void {
    const table = this.#table;
    for (const { id, own, snapshot } of table.members.values())
      for (const [at, effect] of own.entries()) {
        if (effect.type !== "transfer") continue;
        own[at] = { type: "outcome-unknown", ids: [] };
        const arrives = snapshot !== null && succeeds();
        if (arrives && snapshot.index > table.get(effect.to).is.commitIndex)
          table.installSnapshot(id, effect.to);
        table.transferred(id, effect.to, arrives);
      }
  }

  #restart(id: NodeId): void {
    this.#table.restart(id);
    if (this.#kind.options.quiescence)
      for (const other of this.#table.members.values())
        for (const isAlive of [false, true])
          if (other.id !== id) {
            other.core.peerChanged(id, isAlive, this.#table.now);
            this.#table.drain(other.id);
          }
  }

  #changeMembers(): void {
    const all = [...ids, newcomer].map((id) => ({ id, address: "" }));
    const voters = all.filter(() => this.#random.between(1, 3) > 1);
    const learners = all.filter((member) => !voters.includes(member) && this.#random.between(1, 2) === 1);
    for (const { core, id } of this.#table.members.values()) {
      core.changeMembers({ voters, learners }, this.#table.now);
      this.#table.drain(id);
    }
  }

  #check(): void {
    for (const member of this.#table.members.values()) {
      const process = `${member.id}/${member.epoch}`;
      const { role, term, members } = member.is;
      if (role === "leader") {
        equal(this.#leaders.get(term) ?? member.id, member.id, `two members lead term ${term}`);
        this.#leaders.set(term, member.id);
        ok(!members.isWitness(member.id), "a witness leads");
      }
      const seen = this.#seen.get(process) ?? { applied: 0, own: 0, commit: 0 };
      this.#seen.set(process, seen);
      this.#checkCommitted(member, seen.commit);
      seen.commit = member.is.commitIndex;
      for (const entry of member.applied.slice(seen.applied)) {
        if (entry.kind !== EntryKind.COMMAND) continue;
        const text = new TextDecoder().decode(entry.data);
        equal(this.#places.get(text) ?? entry.index, entry.index, `${text} is applied twice or was given up`);
        this.#places.set(text, entry.index);
      }
      seen.applied = member.applied.length;
      for (const effect of member.own.slice(seen.own)) this.#checkEffect(member, effect);
      seen.own = member.own.length;
    }
  }

  #checkCommitted({ id, is }: Member<Body>, known: number): void {
    for (let index = Math.max(known, is.log.base.index) + 1; index <= is.commitIndex; index++) {
      const term = is.log.term(index)!;
      equal(this.#committed[index] ?? term, term, `${id} commits another entry ${index}`);
      this.#committed[index] = term;
    }
  }

  #checkEffect({ id, epoch }: Member<Body>, effect: Member<Body>["own"][number]): void {
    if (effect.type === "outcome-unknown")
      for (const [text, wanted] of this.#wanted)
        if (wanted.of === id && wanted.epoch === epoch && effect.ids.includes(wanted.id))
          this.#wanted.delete(text);
    if (effect.type !== "read-ready") return;
    const read = this.#reads.find(
      (one) => one.of === id && one.epoch === epoch && one.ticket === effect.ticket,
    );
    if (read === undefined) return;
    ok(
      effect.index >= read.atLeast,
      `${id} reads at ${effect.index}, and ${read.atLeast} was committed before`,
    );
    this.#reads = this.#reads.filter((one) => one.of !== id || one.ticket !== effect.ticket);
  }

  /** From now on, nothing is lost. */
  #heal(): void {
    const table = this.#table;
    table.instantDisk = true;
    for (const { id, writing } of table.members.values()) {
      while (writing.length > 0) table.write(id);
      table.drain(id);
    }
    let missing: string | undefined = "nothing has happened";
    for (let i = 0; i < 60 && missing !== undefined; i++) {
      table.pass(1_000);
      this.#check();
      missing = this.#missing();
    }
    equal(missing, undefined);
  }

  /** What has not happened yet. */
  #missing(): string | undefined {
    const { leader } = this.#table;
    if (leader === undefined) return "there is no leader";
    const { log, members } = leader.is;
    if (members.isJoint) return "the members are still changing";
    for (const id of members.all) {
      const { is } = this.#table.get(id);
      if (is.commitIndex < log.lastIndex || is.log.lastIndex !== log.lastIndex) return `${id} lacks entries`;
    }
    const isWaiting = ({ of, epoch }: { of: NodeId; epoch: number }): boolean =>
      members.all.includes(of) && this.#table.get(of).epoch === epoch;
    const read = this.#reads.find(isWaiting);
    if (read) return `a read at ${read.of} is not answered`;
    const lost = [...this.#wanted].find(([text, wanted]) => isWaiting(wanted) && !this.#places.has(text));
    return lost && `${lost[0]} of ${lost[1].of} is lost`;
  }
}
