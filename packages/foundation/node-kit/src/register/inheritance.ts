import type { Cancel, NodeId } from "@coterie/ports";
import { NamelessPeers } from "../legacy/nameless-peers.ts";
import type { Answer, Sender } from "./messages.ts";
import type { Questions } from "./questions.ts";
import { type Change, hashOf, type Stored } from "./stored.ts";
import type { Bequest } from "./stored-histories.ts";
import type { HostChange } from "./stored-hosts.ts";

/** A page ends once its groups list this many ids together. */
const idsPerPage = 1_024;

export interface InheritanceParts {
  readonly id: NodeId;
  readonly stored: Stored;
  readonly questions: Questions;
  readonly change: (change: Change) => void;
}

/**
 * Only an open group catches up. So each process asks the other hosts once for the groups that list its id, and keeps their names.
 * A member passes them on too, so that a closed group is still known when all its folders have been replaced.
 */
export class Inheritance {
  readonly #parts: InheritanceParts;
  /** The hosts that this process has asked, with the question that is open. */
  readonly #asked: Map<NodeId, Cancel | undefined> = new Map();
  readonly nameless: NamelessPeers = new NamelessPeers();

  constructor(parts: InheritanceParts) {
    this.#parts = parts;
  }

  /** Asks those of these hosts that it has not asked, and gives up on all others. */
  askOnly(hosts: ReadonlySet<NodeId>): void {
    for (const [host, cancel] of this.#asked) {
      if (hosts.has(host)) continue;
      cancel?.();
      this.#asked.delete(host);
    }
    for (const host of hosts) if (host !== this.#parts.id && !this.#asked.has(host)) this.#ask(host, 0);
  }

  /** Gives up the open questions, until the next `askOnly`. */
  pause(): void {
    for (const [host, cancel] of this.#asked) if (cancel && this.#asked.delete(host)) cancel();
  }

  /** The next `askOnly` asks this host again, unless a question is open. */
  repeat(host: NodeId): void {
    if (this.#asked.get(host) === undefined) this.#asked.delete(host);
  }

  /** Whether this host has named its groups to this process. */
  hasAnswered(host: NodeId): boolean {
    return this.#asked.has(host) && this.#asked.get(host) === undefined && !this.nameless.has(host);
  }

  #ask(host: NodeId, bequestsFrom: number, before?: Sender): void {
    const cancel = this.#parts.questions.ask(host, { bequestsFrom, ...NamelessPeers.question }, (page) => {
      if (this.nameless.take(host, page)) return void this.#asked.set(host, undefined);
      // Another process or folder has its names in another order.
      if (before && (before.epoch !== page.epoch || before.mark !== page.mark)) return this.#ask(host, 0);
      if (page.next !== undefined) return this.#ask(host, page.next, page);
      if (page.isComplete === true) this.note({ type: "surveyed", host });
      this.#asked.set(host, undefined);
    });
    this.#asked.set(host, cancel);
  }

  /** Call this with each answer of any kind. */
  take({ bequests = [], removed = [], surveyed = [], folders = [] }: Answer): void {
    const { id, stored, change } = this.#parts;
    for (const bequest of bequests)
      if (this.#isNews(bequest)) change({ type: "inherited", name: bequest.name, bequest });
    for (const [host, mark] of folders) this.note({ type: "folder", host, mark });
    for (const host of removed) this.note({ type: "removed", host });
    // A group can list an id only if a folder of that id took part in it. The first folder knows all such groups itself.
    if (folders.some(([host, mark]) => host === id && mark === stored.mark) && stored.hosts.folders.get(id))
      for (const host of surveyed) this.note({ type: "surveyed", host });
  }

  note(change: HostChange): void {
    if (this.#parts.stored.hosts.isNews(change)) this.#parts.change(change);
  }

  #isNews({ name, history }: Bequest): boolean {
    const { stored } = this.#parts;
    const known = stored.histories.inherited.get(name)?.history;
    if (known === undefined) return !stored.hasData(name) && !stored.hasDestroyed(hashOf(name));
    // A history without an id may count past members as members.
    return known.id === history.id ? known.membersIndex < history.membersIndex : known.id === undefined;
  }

  /** On a copy, each group with other members must catch up. */
  inheritFromOriginal(): void {
    const { id, stored, change } = this.#parts;
    for (const name of stored.groups.keys()) {
      const bequest = this.bequestOf(name, id);
      if (bequest && bequest.history.members.length > 1) change({ type: "inherited", name, bequest });
    }
  }

  /** On an adopted folder, the operator has accepted the loss of what no folder has. */
  renounce(): void {
    const { stored, change } = this.#parts;
    for (const name of stored.histories.inherited.keys()) change({ type: "inherited", name });
  }

  page(heir: NodeId, heirMark: number, from: number): Answer {
    const { stored } = this.#parts;
    const { names, hosts } = stored;
    this.note({ type: "folder", host: heir, mark: heirMark });
    const bequests: Bequest[] = [];
    for (let at = from, ids = 0; at < names.length; at++) {
      if (ids >= idsPerPage) return { bequests, next: at };
      const name = stored.nameOf(names[at]!);
      const bequest = name === undefined ? undefined : this.bequestOf(name, heir);
      if (bequest === undefined) continue;
      bequests.push(bequest);
      ids += bequest.ids.length + 2;
    }
    const isNamed = ([name, ids]: [string, readonly NodeId[] | undefined]): boolean =>
      ids?.includes(heir) === false || this.bequestOf(name, heir) !== undefined;
    return {
      bequests,
      isComplete: stored.unlisted.size === 0 && [...stored.groups].every(isNamed),
      removed: [...hosts.removed],
      surveyed: [...hosts.surveyed],
      folders: [...hosts.folders],
    };
  }

  /** What this folder can tell about a group, if that lists the heir. */
  bequestOf(name: string, heir: NodeId): Bequest | undefined {
    const { id, stored } = this.#parts;
    const { groups, histories } = stored;
    const ids = groups.get(name) ?? [];
    // A group that was last opened by 2.0 has only ids. A synod has no leader, so it cannot catch up.
    const history = histories.own.get(name) ?? {
      members: ids,
      membersIndex: 0,
      recoveredIn: 0,
      hasBegun: true,
    };
    // No `destroy` reaches a former member, so it would pass the name on for ever. It answers only for data that it has.
    const inherited = histories.inherited.get(name);
    const bequest = inherited?.history.members.includes(id) ? inherited : { name, ids, history };
    return bequest.history.hasBegun && bequest.ids.includes(heir) && !name.startsWith("synod/")
      ? bequest
      : undefined;
  }
}
