import { type Host, type Random, seededRandom } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Plan, Release, Settings, Stage, World } from "@coterie/simulation";
import { Books } from "./books.ts";
import { type Program, programOf } from "./changes.ts";
import { BankNode, type Deployed } from "./node.ts";

/** The machines that the operator can add. */
export const spares: readonly NodeId[] = ["m1", "m2", "m3"];
/** A peer without groups. In a world of services, it is a client. */
export const guest = "guest";
/** The group that is never closed or destroyed. */
export const mainGroup = "main";
/** How long a repeated call, or a node's way to readiness, may take. */
export const patienceMs = 60_000;

export interface Group {
  readonly name: string;
  readonly founders: readonly NodeId[];
  readonly books: Books;
  /** The machines whose folders were emptied or moved while the group was closed. */
  readonly displaced: Set<NodeId>;
  /** Whether a node opens it at its start. */
  isOpen: boolean;
  /** Whether callers use it. */
  isInUse: boolean;
}

export interface Attempt<Value> {
  readonly value?: Value;
  readonly error?: Error;
}

/** The machines and groups of one world. It decides which stops and errors the world's release can explain. */
export class Site {
  readonly stage: Stage<BankNode>;
  readonly world: World<BankNode>;
  readonly random: Random;
  readonly settings: Settings;
  readonly program: Program;
  readonly members: NodeId[];
  readonly removed: NodeId[] = [];
  /** The nodes that are not yet, or no longer, members of all groups. */
  readonly changing: Set<NodeId> = new Set();
  /** The nodes that get calls. */
  readonly serving: Set<NodeId> = new Set();
  readonly groups: Map<string, Group> = new Map();
  /** The error with which a member of each node's current process has stopped. */
  readonly stops: Map<NodeId, Error & { readonly token?: string }> = new Map();
  /** The members of each group that were reported to differ, until the operator has answered. */
  readonly diverged: Map<string, readonly NodeId[]> = new Map();
  /** The option `acceptReplay` of each node. */
  readonly tokens: Map<NodeId, string> = new Map();
  /** The nodes that have ever run the second release. */
  readonly upgraded: Set<NodeId> = new Set();
  /** The operator's steps so far, for the report. */
  readonly steps: string[] = [];
  /** Whether a command that the releases apply differently was proposed after the first deployment. */
  mayDiverge = false;
  /** Whether a member may apply the next command for the first time in the second release, also when it catches up. */
  mayMeetSecondRelease = false;
  nextCommand: "unused" | "perhaps used" | "used" = "unused";
  /** How many machines had been removed for good when a folder was last emptied or moved. */
  removedBeforeLoss = 0;
  /** How many of the removed machines the operator has taken out of the peers. */
  #unlisted = 0;
  readonly #deployed: Deployed;
  readonly #stoppedAt = new Map<NodeId, number>();
  readonly #releases = new Map<NodeId, Release>();

  constructor(deployed: Deployed, stage: Stage<BankNode>, { seed, settings = {}, nodes }: Plan) {
    this.#deployed = deployed;
    this.stage = stage;
    this.world = stage.world;
    this.random = seededRandom(`deployments ${seed}`);
    this.settings = settings;
    this.program = programOf(settings);
    this.members = this.world.ids.slice(0, nodes);
    for (const id of settings.hasGuest ? spares : [...spares, guest]) this.world.crash(id);
    this.define(mainGroup);
    if (settings.shape === "groups") this.define("tenant");
  }

  /** The option `peers` of all hosts. */
  get peers(): readonly NodeId[] {
    const { hasGuest, keepsPeers } = this.settings;
    const kept = keepsPeers ? this.removed.slice(this.#unlisted) : [];
    return [...this.members, ...(hasGuest ? [guest] : []), ...kept];
  }

  /** Follows the advice of a group that waits for a removed peer, if a lost folder may have shared a group with that peer. */
  answerWait(reason: unknown): void {
    const awaited = /There is no answer from ([^:]+): start those nodes, or remove them/.exec(String(reason));
    const excused = this.removed.slice(this.#unlisted, this.removedBeforeLoss);
    if (!awaited?.[1]?.split(", ").some((id) => excused.includes(id))) return;
    this.#unlisted = this.removedBeforeLoss;
    this.note(`takes ${excused} out of the peers`);
    this.stage.except("removed-peer-waits");
  }

  get openGroups(): Group[] {
    return [...this.groups.values()].filter(({ isOpen }) => isOpen);
  }

  get wasAlwaysAlone(): boolean {
    return this.members.length + this.removed.length === 1;
  }

  /** Whether the operator has been told of a mistake. */
  get isAlarmed(): boolean {
    return this.stops.size > 0 || this.diverged.size > 0;
  }

  /** Plans a new, empty group on the present members. */
  define(name: string): Group {
    const founders = [...this.members];
    const group = {
      name,
      founders,
      books: new Books(),
      displaced: new Set<NodeId>(),
      isOpen: true,
      isInUse: false,
    };
    this.groups.set(name, group);
    return group;
  }

  releaseOf(id: NodeId): Release {
    return this.#releases.get(id) ?? 1;
  }

  /** Starts a machine that is down. */
  start(id: NodeId, release: Release): void {
    this.stops.delete(id);
    this.#releases.set(id, release);
    if (release === 2) this.upgraded.add(id);
    this.mayMeetSecondRelease ||= release === 2;
    this.world.start(id);
  }

  /** What a machine runs. */
  async boot(host: Host): Promise<BankNode> {
    const { id } = host;
    // These warnings are expected, so only the report needs them. With the simulator's own function, they are also printed.
    const warn = host.warn.bind(host);
    host.warn = (text) => warn(text);
    host.failed.addEventListener("abort", () => this.#onStopped(id, "the host", host.failed.reason));
    const node = new BankNode(host, {
      deployed: this.#deployed,
      program: this.program,
      settings: this.settings,
      release: this.releaseOf(id),
      acceptReplay: this.tokens.get(id),
      onStopped: (group, error) => this.#onStopped(id, group, error),
      onDiverged: (group, members) => this.#onDiverged(id, group, members),
    });
    if (id !== guest)
      await Promise.all(this.openGroups.map(({ name, founders }) => node.open(name, founders)));
    else if (this.settings.shape === "service") node.connect(mainGroup, [...this.members, ...spares]);
    return node;
  }

  /** Reports a violation, unless `wrong` is undefined. */
  violate(kind: string, wrong: string | undefined): void {
    if (wrong !== undefined)
      this.stage.violate(kind, `${wrong}\nThe operator's steps: ${this.steps.join("; ")}`);
  }

  note(step: string): void {
    this.steps.push(`${Math.round(this.world.now / 1_000)} s ${step}`);
    this.world.trace?.add({ what: "note", node: undefined, text: step });
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.at(this.world.now + ms, resolve));
  }

  async until(isDone: () => boolean, withinMs: number = patienceMs): Promise<boolean> {
    const endMs = this.world.now + withinMs;
    while (!isDone() && this.world.now < endMs) await this.sleep(100);
    return isDone();
  }

  /** Runs `act` on a node. It also ends if the node's process does. */
  async call<Value>(id: NodeId, act: (node: BankNode) => Promise<Value>): Promise<Attempt<Value>> {
    const { world } = this;
    const node = world.node(id);
    const { promise, resolve } = Promise.withResolvers<Attempt<Value>>();
    const endMs = world.now + patienceMs;
    let isOver = false;
    const end = (attempt: Attempt<Value>): void => {
      isOver = true;
      world.at(world.now, () => resolve(attempt));
    };
    const watch = (): void => {
      if (isOver) return;
      if (!node || world.node(id) !== node) end({ error: new Error(`${id} is down`) });
      else if (world.now > endMs) this.violate("no progress", `a call on ${id} never ends`);
      else world.at(world.now + 500, watch);
    };
    watch();
    if (node)
      world.on(id, () => {
        Promise.try(act, node).then(
          (value) => end({ value }),
          (error: Error) => end({ error }),
        );
      });
    return promise;
  }

  #onStopped(id: NodeId, group: string, error: Error): void {
    this.stops.set(id, error);
    this.#stoppedAt.set(id, this.world.now);
    const release = this.releaseOf(id);
    const isTooOld = error.name === "NewerDataError" && release === 1 && this.nextCommand !== "unused";
    // A sole member has taken a snapshot in the quiet time before the first deployment, so it replays no edited command.
    const mayReplayEdit = this.mayDiverge || (release === 2 && !this.wasAlwaysAlone);
    const isEdited = error.name === "ChangedReplayError" && this.program.breaks === "apply" && mayReplayEdit;
    if (!isTooOld && !isEdited)
      this.violate("stopped", `${group} has stopped on ${id}, in release ${release}: ${error}`);
  }

  #onDiverged(id: NodeId, group: string, members: readonly NodeId[]): void {
    // A member with an edited `apply` may notice that it differs from the first release before it has checked its replay.
    const releases = new Set([id, ...members].map((one) => this.releaseOf(one)));
    if (this.mayDiverge || (this.program.breaks === "apply" && releases.size > 1))
      this.diverged.set(group, [id, ...members]);
    else if (this.program.breaks !== "query") void this.#explainDivergence([id, ...members], group);
  }

  /** The others may see the difference of a member that is about to stop because of its replay. */
  async #explainDivergence(ids: readonly NodeId[], group: string): Promise<void> {
    const sinceMs = this.world.now - 1_000;
    if (this.program.breaks === "apply") await this.sleep(1_000);
    if (!ids.some((id) => (this.#stoppedAt.get(id) ?? -Infinity) > sinceMs))
      this.violate("diverged", `${ids[0]} reports for ${group} that it differs from ${ids.slice(1)}`);
  }
}
