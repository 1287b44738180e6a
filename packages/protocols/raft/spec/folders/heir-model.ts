import { nameOf } from "./logs.ts";
import { fieldsIn, type Model, type Offer, Violation } from "./search.ts";

// The register without terms and logs: new folders inherit the name of one closed group, and a founding skips a removed peer.

export interface HeirScene {
  readonly hosts: number;
  /** The first hosts found the group. */
  readonly voters: number;
  readonly faults: number;
  /** The operator replaces a folder only when the last new one has asked all hosts. The group must then never begin again. */
  readonly isOrderly: boolean;
  /** Members that are added or removed. */
  readonly changes: number;
  /** Another group has removed the last host, so a founding may skip it. */
  readonly hasRemovedPeer: boolean;
  readonly planted: readonly HeirPlanted[];
}

export type HeirPlanted =
  | "a new folder inherits nothing"
  | "an heir passes nothing on"
  | "a former member passes the name on"
  | "a record excludes no names from a skip"
  | "only a member is held up by its inheritance"
  | "every removed peer is skipped"
  | "a second folder takes over what a host has heard"
  | "any host's record lets a founder skip"
  | "one answer tells all about a peer";

export const usualHeirScene: HeirScene = {
  hosts: 3,
  voters: 3,
  faults: 3,
  isOrderly: false,
  changes: 0,
  hasRemovedPeer: false,
  planted: [],
};

/** Sets of hosts have a bit for each. `members` and `ids` are those of the host's own group, or of the one that it has inherited. */
const hostFields = ["isSecond", "hasData", "members", "ids", "asked", "informed", "isExcluded"] as const;
type Host = Record<(typeof hostFields)[number], number> & { readonly bit: number; readonly name: string };

export class HeirModel implements Model {
  readonly state: Uint16Array;
  readonly #scene: HeirScene;
  readonly #hosts: readonly Host[];
  readonly #voters: readonly Host[];
  readonly #run: Record<"hasBegun" | "faults" | "changes", number>;

  constructor(scene: HeirScene) {
    const state = new Uint16Array(4 + scene.hosts * hostFields.length);
    this.state = state;
    this.#scene = scene;
    this.#run = fieldsIn(state, 1, ["hasBegun", "faults", "changes"]);
    this.#hosts = Array.from({ length: scene.hosts }, (_, id) =>
      Object.assign(fieldsIn(state, 4 + id * hostFields.length, hostFields), {
        bit: 1 << id,
        name: nameOf(id),
      }),
    );
    this.#voters = this.#hosts.slice(0, scene.voters);
  }

  starts(offer: Offer): void {
    offer("at the start, all hosts have asked each other", () => {
      this.state[0] = 1;
      for (const host of this.#hosts) [host.asked, host.informed] = [this.#all, host.bit];
    });
  }

  steps(offer: Offer): void {
    const isCalm = this.#hosts.every(({ asked }) => asked === this.#all);
    for (const host of this.#hosts) {
      for (const other of this.#hosts)
        if (!(host.asked & other.bit)) offer(`${host.name} asks ${other.name}`, () => this.#ask(host, other));
      if (this.#run.faults < this.#scene.faults && (isCalm || !this.#scene.isOrderly))
        offer(`${host.name} is emptied`, () => this.#empty(host));
      if (this.#scene.hasRemovedPeer) offer(`${host.name} writes a record`, () => this.#survey(host));
      if (isCalm || !this.#scene.isOrderly) this.#offerChanges(host, offer);
    }
    if (isCalm && this.#scene.isOrderly && this.#hosts.some(({ hasData }) => hasData))
      offer("all members destroy the group", () => this.#destroy());
    for (const founder of this.#voters)
      if (this.#mayBegin(founder)) offer(`${founder.name} begins the group`, () => this.#begin());
  }

  get #all(): number {
    return (1 << this.#hosts.length) - 1;
  }

  #is(planted: HeirPlanted): boolean {
    return this.#scene.planted.includes(planted);
  }

  #ask(host: Host, other: Host): void {
    host.asked |= other.bit;
    if (this.#is("one answer tells all about a peer")) host.informed |= other.bit;
    // No group can list an id that has had no earlier folder, unless this folder took part.
    if (!host.isSecond || this.#is("a second folder takes over what a host has heard"))
      host.informed |= other.informed;
    if (host.ids || !this.#passesOn(other, host) || this.#is("a new folder inherits nothing")) return;
    if (!this.#run.hasBegun) throw new Violation("a destroyed group is inherited");
    [host.members, host.ids] = [other.members, other.ids];
  }

  #passesOn({ hasData, members, ids, bit }: Host, heir: Host): boolean {
    if (!(ids & heir.bit)) return false;
    if (hasData || this.#is("a former member passes the name on")) return true;
    return (members & bit) > 0 && !this.#is("an heir passes nothing on");
  }

  #destroy(): void {
    const { members } = this.#hosts.find(({ hasData }) => hasData)!;
    for (const host of this.#hosts)
      if (members & host.bit) Object.assign(host, { hasData: 0, members: 0, ids: 0 });
    this.#run.hasBegun = 0;
  }

  /** record-model.ts shows that the two rounds of a survey act as one step. */
  #survey(host: Host): void {
    host.informed = this.#all;
    if (this.#is("a record excludes no names from a skip")) return;
    host.isExcluded = Number(!host.hasData && this.#hosts.some(({ ids }) => ids));
  }

  #empty(host: Host): void {
    this.#run.faults++;
    Object.assign(host, {
      isSecond: 1,
      hasData: 0,
      members: 0,
      ids: 0,
      asked: host.bit,
      informed: host.bit,
      isExcluded: 0,
    });
  }

  /** Only the members that have the data change the members. */
  #offerChanges(host: Host, offer: Offer): void {
    const holders = this.#hosts.filter(({ hasData }) => hasData);
    if (this.#run.changes === this.#scene.changes || holders.every((one) => one === host)) return;
    const { members, ids } = holders[0]!;
    const leaves = (members & host.bit) > 0;
    // No other host could know of a group whose only member is lost.
    if (leaves && this.#scene.isOrderly && holders.length < 3) return;
    offer(`${host.name} ${leaves ? "leaves" : "joins"} the group`, () => {
      this.#run.changes++;
      for (const one of [...holders, host]) [one.members, one.ids] = [members ^ host.bit, ids | host.bit];
      host.hasData = Number(!leaves);
      // The worst case: the host that leaves also loses its folder.
      if (leaves) this.#empty(host);
    });
  }

  #mayBegin(founder: Host): boolean {
    if (this.#voters.some(({ hasData, members, bit }) => hasData || members & bit)) return false;
    if (this.#listsVoter(founder)) return false;
    const peers = this.#hosts.filter((host) => !this.#voters.includes(host));
    return peers.every((peer) => this.#consents(peer, founder) || this.#isSkipped(peer, founder));
  }

  /** A peer that has only inherited the name passes it on with its consent. */
  #consents(peer: Host, founder: Host): boolean {
    return !this.#passesOn(peer, founder) || (!peer.hasData && !this.#listsVoter(peer));
  }

  #listsVoter({ members }: Host): boolean {
    return (
      !this.#is("only a member is held up by its inheritance") &&
      this.#voters.some(({ bit }) => members & bit)
    );
  }

  #isSkipped(peer: Host, founder: Host): boolean {
    if (!this.#scene.hasRemovedPeer || peer !== this.#hosts.at(-1)) return false;
    if (this.#is("every removed peer is skipped")) return true;
    if (founder.ids || founder.isExcluded) return false;
    const vouchers = this.#is("any host's record lets a founder skip") ? this.#hosts : [founder];
    return vouchers.some((one) => one !== peer && one.informed & peer.bit);
  }

  #begin(): void {
    const isKept = this.#hosts.some(({ hasData }) => hasData);
    if (this.#run.hasBegun && (isKept || this.#scene.isOrderly)) throw new Violation("second history");
    this.#run.hasBegun = 1;
    const members = (1 << this.#voters.length) - 1;
    for (const voter of this.#voters) Object.assign(voter, { hasData: 1, members, ids: members });
  }
}
