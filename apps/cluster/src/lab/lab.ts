import { RequestRefusedError, StoreClient } from "@coterie/server/internal";
import { askNode } from "../client/ask-node.ts";
import { NodeStartError } from "../errors.ts";
import { Teller } from "./bank/teller.ts";
import { Load } from "./load/load.ts";
import { reachesMajority } from "./page/members/majority.ts";
import { forgetJoined, joinNext } from "./supervisor/joined.ts";
import type { Member } from "./supervisor/member.ts";
import type { Pair, Supervisor } from "./supervisor/supervisor.ts";
import { LatestResponses } from "./view/latest-responses.ts";
import type { Fault, LabView, OwnView, ProcessState, View } from "./view/view.ts";

const answerMs = 1_000;
const faultsMax = 100;
/** The time limit of a membership change. A new node must catch up within this time. */
const membersMs = 60_000;

export const processFaults = ["kill", "pause", "resume", "restart"] as const;
export type ProcessFault = (typeof processFaults)[number];

/** A local cluster whose page injects faults and shows their effects. */
export class Lab implements AsyncDisposable {
  readonly #cluster: string;
  readonly #supervisor: Supervisor;
  readonly #load: Load;

  readonly teller: Teller = new Teller(() => this.#awake.map(({ url }) => url));
  readonly #views = new LatestResponses<OwnView | undefined>();
  readonly #faults: Fault[] = [];

  constructor(cluster: string, supervisor: Supervisor, directory: string) {
    this.#cluster = cluster;
    this.#supervisor = supervisor;
    this.#load = new Load(() => this.members.map(({ url }) => url), directory);
  }

  get members(): readonly Member[] {
    return this.#supervisor.members;
  }

  /** The nodes that can respond now. Those that reach a majority come first, and the leader is the first of them. */
  async reachable(): Promise<readonly Member[]> {
    if (this.#views.latest.size === 0) await this.view();
    const lab = this.#labView();
    const rank = ({ id }: Member): number => {
      const report = this.#views.latest.get(id)?.report;
      return (reachesMajority(lab, id, report?.voters) ? 2 : 0) + (report?.role === "leader" ? 1 : 0);
    };
    return this.#awake.sort((a, b) => rank(b) - rank(a));
  }

  get #awake(): Member[] {
    return this.members.filter(({ running, paused }) => running && !paused);
  }

  /** Collects the page's data. Asks each process directly, so that disconnected nodes are shown as well. */
  async view(): Promise<View> {
    const views = await this.#views.request(
      this.#awake.map(({ id }) => id),
      (id) => askNode(`${this.#supervisor.member(id).url}/report`, answerMs),
    );
    const furthest = [...views.values()].sort(
      (a, b) => (b?.report.appliedIndex ?? -1) - (a?.report.appliedIndex ?? -1),
    )[0];
    return {
      cluster: this.#cluster,
      seenFrom: undefined,
      nodes: this.members.map(({ id }) => ({ id, report: views.get(id)?.report })),
      keys: furthest?.keys ?? { count: 0, latest: [] },
      hasDocuments: this.members.some(({ settings }) => settings.documents),
      lab: this.#labView(),
    };
  }

  #labView(): LabView {
    const stateOf = ({ running, paused, listening }: Member): ProcessState => {
      if (!running) return "down";
      if (paused) return "paused";
      return listening ? "running" : "starting";
    };
    return {
      processes: Object.fromEntries(this.members.map((member) => [member.id, stateOf(member)])),
      cuts: this.#supervisor.cuts,
      slowed: this.#supervisor.slowed,
      faults: this.#faults,
      load: this.#load.view,
      bank: this.teller.view,
    };
  }

  /** Records a fault for the page. */
  note(what: string): void {
    this.#faults.push({ at: Date.now(), what });
    if (this.#faults.length > faultsMax) this.#faults.shift();
  }

  /** Injects or removes a fault of a process. `restart` throws `NodeStartError`. */
  async change(how: ProcessFault, member: Member): Promise<void> {
    // Stopping a process that is still starting would make both requests fail, and leave the node down.
    if (how === "restart" && member.running && !member.listening && !member.paused) {
      await this.#survives(member, member.start());
      return;
    }
    this.note(`${how === "restart" && !member.running ? "start" : how} ${member.id}`);
    if (how === "pause" || how === "resume") member[how]();
    else await this.#survives(member, this.#supervisor[how](member));
  }

  /** Waits for a node's start. Resolves with false if the user kills the node in the meantime, which is no error. */
  async #survives(member: Member, starting: Promise<void>): Promise<boolean> {
    try {
      await starting;
      return true;
    } catch (error) {
      if (error instanceof NodeStartError && this.#supervisor.isStoppedOnPurpose(member)) return false;
      throw error;
    }
  }

  /** Starts another node, and resolves once it is a voter. Throws `SettingsError` and the errors of the cluster. */
  async add(): Promise<void> {
    const settings = await joinNext(this.members.map((member) => member.settings));
    this.note(`add ${settings.id}`);
    const others = await this.#client();
    const member = this.#supervisor.add(settings);
    if (!(await this.#survives(member, this.#supervisor.startMember(member)))) return this.forget(member);
    await others.addMember(settings.id, { address: settings.listen });
  }

  /** Removes a node from the cluster, and stops it. Throws the errors of the cluster. */
  async remove(member: Member): Promise<void> {
    this.note(`remove ${member.id}`);
    await (await this.#client()).removeMember(member.id).catch((error: Error) => {
      // The node may have failed before it became a member. Its process must be stopped in any case.
      if (!(error instanceof RequestRefusedError && error.reason === "UNKNOWN_MEMBER")) throw error;
    });
    await this.forget(member);
  }

  /** Stops a node that is not a member of the cluster, and takes it off the page. */
  async forget(member: Member): Promise<void> {
    await this.#supervisor.drop(member);
    await forgetJoined(member.settings);
  }

  async #client(): Promise<StoreClient> {
    return new StoreClient(
      (await this.reachable()).map(({ url }) => url),
      { timeoutMs: membersMs },
    );
  }

  /** Cuts the links between two nodes, or between one node and all others, in both directions. */
  cut(member: Member, other?: Member): void {
    this.note(other ? `cut ${member.id}–${other.id}` : `cut ${member.id} off`);
    this.#supervisor.cut(this.#between(member, other));
  }

  /** Delays messages between two nodes in both directions; 0 removes the delay. */
  slow(member: Member, other: Member, ms: number): void {
    this.note(ms > 0 ? `slow ${member.id}–${other.id}` : `hurry ${member.id}–${other.id}`);
    this.#supervisor.slow(this.#between(member, other), ms);
  }

  /** Removes cuts and delays: between two nodes, between one node and all others, or everywhere. */
  heal(member?: Member, other?: Member): void {
    this.note(
      ["heal", [member?.id, other?.id].filter((id) => id !== undefined).join("–") || "all"].join(" "),
    );
    const { cuts, slowed } = this.#supervisor;
    const all = [...cuts, ...slowed.map(([from, to]): Pair => [from, to])];
    const pairs = member ? this.#between(member, other) : all;
    this.#supervisor.heal(pairs);
    this.#supervisor.slow(pairs, 0);
  }

  /** Partitions the cluster into these nodes and all others. Within each side all links work. */
  part(members: readonly Member[]): void {
    const ids = members.map(({ id }) => id);
    this.note(ids.length > 0 ? `part ${ids.join(", ")} from the others` : "heal all");
    const isBetween = ([from, to]: Pair): boolean => ids.includes(from) !== ids.includes(to);
    const all = members.flatMap((member) => this.#between(member, undefined));
    this.#supervisor.heal(this.#supervisor.cuts.filter((pair) => !isBetween(pair)));
    this.#supervisor.cut(all.filter(isBetween));
  }

  #between({ id }: Member, other: Member | undefined): Pair[] {
    const others = other ? [other] : this.members.filter((one) => one.id !== id);
    return others.flatMap((one): Pair[] => [
      [id, one.id],
      [one.id, id],
    ]);
  }

  async load(isOn: boolean): Promise<void> {
    if (isOn) this.#load.on();
    else await this.#load.off();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#load[Symbol.asyncDispose](), this.teller[Symbol.asyncDispose]()]);
  }
}
