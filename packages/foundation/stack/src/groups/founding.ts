// The nodes agree once on each group's list of founders. This file stores and sends what founding-rule.ts decides.
import { type NodeId, processIdOf } from "@coterie/host";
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
} from "./founding-rule.ts";
import type { List, Proposal, Standing } from "./records.ts";

/** The first voters of a group, or the acceptors of a synod. They are the same on all nodes, for ever. */
export interface Founders {
  readonly ids: readonly NodeId[];
  /** Whether this folder is one of them. A replacement has only a founder's id, and must not vote as that founder. */
  readonly isFounder: boolean;
}

type Stored = readonly (readonly [group: string, Standing])[];

export class Founding {
  readonly #link: Link;
  readonly #roster: StoredRoster;
  readonly #file: JsonFile<Stored>;
  readonly #standings: Map<string, Standing>;
  readonly #onChosen: () => void;
  /** The highest count of any ballot that this process has seen. */
  #count = 0;

  static async open(link: Link, roster: StoredRoster, onChosen: () => void): Promise<Founding> {
    return new Founding(link, roster, await openJsonFile(link.host, "stack/groups"), onChosen);
  }

  private constructor(link: Link, roster: StoredRoster, file: JsonFile<Stored>, onChosen: () => void) {
    this.#link = link;
    this.#roster = roster;
    this.#file = file;
    this.#standings = new Map(file.found);
    this.#onChosen = onChosen;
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
    const { isFounder: hasFoundedCluster, isClaiming } = this.#roster;
    const { chosen, mark } = this.standingOf(group);
    if (chosen === undefined || isClaiming) return undefined;
    await Promise.all([this.#whenDurable(), this.#roster.whenDurable()]);
    const isFounder = isListed(chosen, { id: this.#link.host.id, mark, hasFoundedCluster });
    return { ids: chosen.map(({ id }) => id), isFounder };
  }

  /** Stores a list that another node knows to be chosen. */
  async learn(group: string, list: List): Promise<void> {
    if (this.standingOf(group).chosen !== undefined) return;
    await this.update(group, { chosen: list });
    this.#onChosen();
  }

  /** The acceptor's side. The answer shows whether it has agreed. */
  async answer(proposal: Proposal): Promise<Standing> {
    const standing = afterProposal(this.standingOf(proposal.group), proposal, processIdOf(this.#link.host));
    await this.update(proposal.group, standing);
    return standing;
  }

  /** Tries once to choose a list. Both phases need all nodes. */
  async propose(group: string): Promise<void> {
    const { host } = this.#link;
    const nodes = [host.id, ...this.#roster.peers()].sort();
    const ballot = { count: ++this.#count, by: `${host.id}.${processIdOf(host)}` };
    const promises = await this.#ask(nodes, { group, ballot });
    if (promises === undefined) return;
    const list = listToPropose(
      nodes.map((id, at) => ({ id, standing: promises[at]!, stays: this.#roster.stays(id) })),
    );
    if (list !== undefined && (await this.#ask(nodes, { group, ballot, list })))
      await this.learn(group, list);
  }

  /** Returns the answers if all nodes have agreed. Rejects if one does not answer. */
  async #ask(nodes: readonly NodeId[], proposal: Proposal): Promise<Standing[] | undefined> {
    const { rpc, methods, closed: signal } = this.#link;
    const answers = await Promise.all(
      nodes.map((id) => rpc.call(id, methods.found, proposal, { signal, ...quickCall })),
    );
    for (const { chosen, promised } of answers) {
      if (chosen !== undefined) await this.learn(proposal.group, chosen);
      this.#count = Math.max(this.#count, promised?.count ?? 0);
    }
    return answers.every((answer) => hasAgreed(answer, proposal.ballot)) ? answers : undefined;
  }
}
