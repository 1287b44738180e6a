// The nodes agree once on each group's list of founders. This file stores and sends what founding-rule.ts decides.
import { processIdOf } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type JsonFile, openJsonFile } from "../json-file.ts";
import { hasOpened } from "../legacy/generated-apps.ts";
import type { Link } from "../link.ts";
import { quickCall } from "../methods.ts";
import type { StoredRoster } from "../roster/roster.ts";
import {
  afterProposal,
  beginsWithCluster,
  hasAgreed,
  isFirst,
  isListed,
  listToPropose,
  mayHaveOpened,
} from "./founding-rule.ts";
import type { List, Proposal, Standing } from "./records.ts";

/** The first voters of a group, or the acceptors of a synod. They are the same on all nodes, for ever. */
export interface Founders {
  readonly ids: readonly NodeId[];
  /** Whether this folder is one of them. A replacement has only a founder's id, and must not vote as that founder. */
  readonly isFounder: boolean;
}

type Stored = readonly (readonly [group: string, Standing])[];

export interface FoundingListeners {
  readonly chosen: () => void;
  /** Called at once when this folder learns of a drop. `stored` resolves once that is durable. */
  readonly dropped: (group: string, mayBeOpen: boolean, stored: Promise<void>) => void;
}

export class Founding {
  readonly #link: Link;
  readonly #roster: StoredRoster;
  readonly #file: JsonFile<Stored>;
  readonly #standings: Map<string, Standing>;
  readonly #listeners: FoundingListeners;
  /** The highest count of any ballot that this process has seen. */
  #count = 0;

  static async open(link: Link, roster: StoredRoster, listeners: FoundingListeners): Promise<Founding> {
    return new Founding(link, roster, await openJsonFile(link.host, "stack/groups"), listeners);
  }

  private constructor(
    link: Link,
    roster: StoredRoster,
    file: JsonFile<Stored>,
    listeners: FoundingListeners,
  ) {
    this.#link = link;
    this.#roster = roster;
    this.#file = file;
    this.#standings = new Map(file.found);
    this.#listeners = listeners;
  }

  standingOf(group: string): Standing {
    const stored = this.#standings.get(group) ?? {};
    return stored.isOfFirstStart && this.#roster.isFounder ? { chosen: this.#firstList, ...stored } : stored;
  }

  /** The lists that this folder knows to be chosen, or has only accepted. */
  lists(kind: "chosen" | "accepted"): [group: string, List][] {
    return [...this.#standings.keys()].flatMap((group) => {
      const { chosen, accepted } = this.standingOf(group);
      const list = kind === "chosen" ? chosen : chosen ? undefined : accepted?.list;
      return list === undefined ? [] : [[group, list]];
    });
  }

  dropsOf(group: string): number {
    return this.#standings.get(group)?.drops ?? 0;
  }

  get drops(): [group: string, count: number][] {
    return [...this.#standings].flatMap(([group, { drops }]) => (drops ? [[group, drops]] : []));
  }

  get voted(): string[] {
    return [...this.#standings].flatMap(([group, { hasVoted }]) => (hasVoted ? [group] : []));
  }

  isOfFirstStart(group: string): boolean {
    const { chosen } = this.standingOf(group);
    return chosen !== undefined && isFirst(chosen);
  }

  /** Resolves once the change is durable. */
  update(group: string, change: Standing): Promise<void> {
    this.#standings.set(group, { ...this.standingOf(group), ...change });
    return this.#whenDurable();
  }

  /** Resolves once all changes so far are durable. It writes only if there is a new one. */
  #whenDurable(): Promise<void> {
    return this.#file.store([...this.#standings]);
  }

  get #firstList(): List {
    return this.#roster.founders.map((id) => ({ id }));
  }

  /** Whether this folder has opened the group or synod, but has stored no list of founders for it. */
  async isInherited(group: string): Promise<boolean> {
    const isOpened = await hasOpened(this.#link.host.disk, group);
    return isOpened && (this.#roster.hasData || this.#roster.isClaiming) && !this.#standings.has(group);
  }

  /** Stores that the group has begun with the cluster, and that this folder must not found it again. */
  async inherit(group: string): Promise<void> {
    // The drop has arrived while the group was opening.
    if (this.dropsOf(group) > 0)
      return this.#listeners.dropped(group, true, this.update(group, { hasOldData: true }));
    await this.update(group, { chosen: this.#firstList, hasVoted: true });
  }

  /** Stores that a group begins with the cluster, if it does. */
  async noteFirstStart(group: string): Promise<void> {
    const { founders, isFounding } = this.#roster;
    if (beginsWithCluster(this.#standings.get(group), { isFounding, founders, nodes: this.#roster.nodes() }))
      await this.update(group, { isOfFirstStart: true });
  }

  /** Returns the founders once their list is durable here. Undefined if this folder knows no chosen list. */
  async foundersOf(group: string): Promise<Founders | undefined> {
    const { chosen } = this.standingOf(group);
    if (chosen === undefined || this.#roster.isClaiming) return undefined;
    const isFounder = this.isListed(group, chosen);
    await Promise.all([this.#whenDurable(), this.#roster.whenDurable()]);
    return { ids: chosen.map(({ id }) => id), isFounder };
  }

  /** Whether a list of the group names this very folder. */
  isListed(group: string, list: List): boolean {
    const { mark } = this.standingOf(group);
    return isListed(list, { id: this.#link.host.id, mark, hasFoundedCluster: this.#roster.isFounder });
  }

  /** Stores a list that another node knows to be chosen after so many drops. */
  async learn(group: string, list: List, drops = 0): Promise<void> {
    if (drops !== this.dropsOf(group) || this.standingOf(group).chosen !== undefined) return;
    await this.update(group, { chosen: list });
    this.#listeners.chosen();
  }

  /** Stores a count of drops, unless this folder has a higher one. The standing changes at once. */
  learnDrops(group: string, drops: number): Promise<void> {
    if (drops <= this.dropsOf(group)) return this.#whenDurable();
    const standing = this.standingOf(group);
    // An old folder may have opened a group without storing anything here.
    const isUnknown = this.#roster.hasData && !this.#standings.has(group);
    this.#standings.set(group, {
      drops,
      hasOldData: standing.hasOldData || isUnknown || mayHaveOpened(standing),
    });
    const stored = this.#whenDurable();
    this.#listeners.dropped(group, mayHaveOpened(standing), stored);
    return stored;
  }

  /** The acceptor's side. The answer shows whether it has agreed. */
  async answer(proposal: Proposal): Promise<Standing> {
    await this.learnDrops(proposal.group, proposal.drops);
    const standing = afterProposal(this.standingOf(proposal.group), proposal, processIdOf(this.#link.host));
    await this.update(proposal.group, standing);
    return standing;
  }

  /** Tries once to choose a list. Both phases need all nodes. */
  async propose(group: string, shards: number | undefined): Promise<void> {
    const { host } = this.#link;
    const nodes = [host.id, ...this.#roster.peers()].sort();
    const ballot = { count: ++this.#count, by: `${host.id}.${processIdOf(host)}` };
    const drops = this.dropsOf(group);
    const promises = await this.#ask(nodes, { group, drops, ballot });
    if (promises === undefined) return;
    const list = listToPropose(
      nodes.map((id, at) => ({ id, standing: promises[at]!, stays: this.#roster.stays(id) })),
      shards,
    );
    if (list !== undefined && (await this.#ask(nodes, { group, drops, ballot, list })))
      await this.learn(group, list, drops);
  }

  /** Returns the answers if all nodes have agreed. Rejects if one does not answer. */
  async #ask(nodes: readonly NodeId[], proposal: Proposal): Promise<Standing[] | undefined> {
    const { rpc, methods, closed: signal } = this.#link;
    const answers = await Promise.all(
      nodes.map((id) => rpc.call(id, methods.found, proposal, { signal, ...quickCall })),
    );
    for (const { drops = 0, chosen, promised } of answers) {
      await this.learnDrops(proposal.group, drops);
      if (chosen !== undefined) await this.learn(proposal.group, chosen, drops);
      this.#count = Math.max(this.#count, promised?.count ?? 0);
    }
    return answers.every((answer) => hasAgreed(answer, proposal.ballot)) ? answers : undefined;
  }
}
