import type { NodeId } from "@coterie/ports";
import type { Questions } from "./questions.ts";
import { type Change, hashChanges, type Stored } from "./stored.ts";
import { Survey } from "./survey.ts";

/** A record lists this many of the hosts that were asked, and the voters first. */
const listedMax = 256;
/** If earlier records have excluded more names, the next record replaces them all. */
const excludedMax = 1_000_000;

export interface RecorderParts {
  readonly id: NodeId;
  readonly stored: Stored;
  readonly questions: Questions;
  readonly peers: () => readonly NodeId[];
  readonly change: (change: Change) => void;
}

/** The need of some groups for a record that lists their voters. */
export interface Need {
  readonly key: string;
  readonly voters: readonly NodeId[];
  readonly asksPeers: boolean;
  users: number;
  /** Whether a record has listed the voters, perhaps with marks that are outdated. */
  isListed: boolean;
  /** Called when `isListed` becomes true. */
  readonly waiting: Set<() => void>;
  work: Work | undefined;
}

/** All needs that ask the same hosts share a survey. */
interface Work {
  readonly hosts: string;
  readonly survey: Survey;
  readonly needs: Set<Need>;
}

/** Writes the founders' records that this host needs, and renews them when a host has another mark. */
export class Recorder {
  readonly #parts: RecorderParts;
  readonly #needs: Map<string, Need> = new Map();
  readonly #works: Map<string, Work> = new Map();
  /** The latest mark of each host. It is not stored, so each process checks the voters' marks once. */
  readonly #heard: Map<NodeId, number> = new Map();

  constructor(parts: RecorderParts) {
    this.#parts = parts;
  }

  /** Keeps a record of these voters up to date, until `drop`. */
  hold(voters: readonly NodeId[], asksPeers: boolean): Need {
    const key = `${asksPeers} ${voters.toSorted().join()}`;
    let need = this.#needs.get(key);
    if (need === undefined) {
      need = { key, voters, asksPeers, users: 0, isListed: false, waiting: new Set(), work: undefined };
      this.#needs.set(key, need);
      this.#review(need);
    }
    need.users++;
    return need;
  }

  drop(need: Need): void {
    if (--need.users > 0) return;
    this.#needs.delete(need.key);
    this.#leave(need);
  }

  heardFrom(host: NodeId): number | undefined {
    return this.#heard.get(host);
  }

  hear(host: NodeId, mark: number): void {
    if (this.#heard.get(host) === mark) return;
    this.#heard.set(host, mark);
    // No group may be open, so nothing ever drops these needs.
    for (const { marks, voters, asksPeers } of this.#parts.stored.records)
      if (marks.some(([id, recorded]) => id === host && recorded !== mark)) this.hold(voters, asksPeers);
    for (const need of this.#needs.values()) this.#review(need);
  }

  /** Call this when this host has a new mark. What was collected before is of no use. */
  restart(): void {
    for (const need of this.#needs.values()) this.#leave(need);
    for (const need of this.#needs.values()) this.#review(need);
  }

  /** Call this when the peers have changed. */
  replan(): void {
    for (const need of this.#needs.values()) if (need.work) this.#review(need);
  }

  #review(need: Need): void {
    const { id, stored, peers, questions } = this.#parts;
    const marks = stored.marksOf(need.voters);
    if (marks) this.#markListed(need);
    if (marks && this.#isCurrent(marks, need.voters)) {
      this.#leave(need);
      return;
    }
    const others = [...new Set([...need.voters, ...(need.asksPeers ? peers() : [])])].filter(
      (one) => one !== id,
    );
    const hosts = others.sort().join();
    if (need.work?.hosts === hosts) return;
    this.#leave(need);
    if (others.length === 0) {
      this.#write([need]);
      return;
    }
    if (!this.#works.has(hosts)) {
      const needs = new Set<Need>();
      const survey: Survey = new Survey(questions, others, () => this.#write([...needs], survey));
      this.#works.set(hosts, { hosts, survey, needs });
    }
    need.work = this.#works.get(hosts)!;
    need.work.needs.add(need);
  }

  #isCurrent(marks: ReadonlyMap<NodeId, number>, voters: readonly NodeId[]): boolean {
    for (const [host, mark] of marks) if ((this.#heard.get(host) ?? mark) !== mark) return false;
    return voters.every((host) => host === this.#parts.id || this.#heard.has(host));
  }

  #markListed(need: Need): void {
    need.isListed = true;
    for (const listed of [...need.waiting]) listed();
  }

  #leave(need: Need): void {
    const { work } = need;
    need.work = undefined;
    if (!work?.needs.delete(need) || work.needs.size > 0) return;
    work.survey.cancel();
    this.#works.delete(work.hosts);
  }

  #write(needs: readonly Need[], survey?: Survey): void {
    const { id, stored, change } = this.#parts;
    const { voters, asksPeers } = needs[0]!;
    const all = new Map([...(survey?.marks ?? []), [id, stored.mark]]);
    const hosts = [...new Set([id, ...needs.flatMap((need) => need.voters), ...all.keys()])];
    const marks = hosts
      .slice(0, Math.max(listedMax, voters.length + 1))
      .map((one) => [one, all.get(one)!] as const);
    if (stored.excluded.size > excludedMax) change({ type: "unrecorded" });
    // This host uses no record for a name that it knows itself.
    const names = [...(survey?.names ?? [])].filter(
      (hash) => !stored.knows(hash) && !stored.excluded.has(hash),
    );
    for (const part of hashChanges("excluded", names)) change(part);
    for (const part of stored.changesFor(survey?.marks ?? [])) change(part);
    const number = (stored.records[0]?.number ?? 0) + 1;
    const unlisted = [...(survey?.unlisted ?? [])];
    change({ type: "record", record: { number, marks, unlisted, voters, asksPeers } });
    for (const need of needs) this.#leave(need);
    for (const need of needs) if (this.#needs.has(need.key)) this.#review(need);
    this.replan();
  }
}
