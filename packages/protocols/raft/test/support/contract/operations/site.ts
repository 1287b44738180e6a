import type { Host, NodeId, Random, Wait } from "@coterie/host";
import type { ConsensusHandle, Members } from "@coterie/log-engine";
import {
  type Operation,
  pick,
  type Settings,
  type Stage,
  simulatedAddress,
  type World,
} from "@coterie/simulation";
import type { Disk } from "@coterie/storage";
import type { ConsensusGroupsHandle, ConsensusGroupsOptions } from "../../../../src/node/consensus-groups.ts";
import type { ConsensusOptions } from "../../../../src/node/consensus-options.ts";
import type { QuorumRecovery } from "../../../../src/node/recovery/recover-quorum.ts";
import { KnownRows, rowsMachine } from "./rows.ts";

export type RowsMember = ConsensusHandle<number, number, null, readonly number[]>;

/**
 * The functions of the protocol under test.
 */
export interface Operated {
  /** The prefix for the names of the suites. */
  readonly name: string;
  readonly create: (
    host: Host,
    options: ConsensusOptions<number, number, null, readonly number[]>,
  ) => Promise<RowsMember>;
  readonly createGroups: (host: Host, options: ConsensusGroupsOptions) => Promise<ConsensusGroupsHandle>;
  readonly recoverQuorum: (disk: Disk, options: QuorumRecovery) => Promise<unknown>;
  readonly beginFrom: (host: Host, group: string, snapshot: AsyncIterable<Uint8Array>) => Promise<void>;
}

/**
 * A running node.
 */
export interface OperatedNode {
  readonly host: Host;
  /** Undefined while the member is closed. */
  member?: RowsMember | undefined;
  /** With the setting `sharesHost`. */
  groups?: ConsensusGroupsHandle;
}

/** What the operator knows of a node's folder. Emptying the folder replaces this object. */
export interface Folder {
  /** The history that the node's answers must fit. */
  readonly history: KnownRows;
  readonly voters: readonly NodeId[];
  readonly witness?: NodeId | undefined;
  /** Runs before the member is opened, until it has succeeded once. */
  prepare?: ((host: Host) => Promise<unknown>) | undefined;
  /** Set while the group may still count on an earlier folder of this node. */
  isLost?: boolean;
  /** The name of an error with which the manual lets this node stop. */
  mayStopWith?: string | undefined;
}

export const group = "rows";
export const timing = {
  electionTimeoutMs: 500,
  heartbeatIntervalMs: 100,
  journalSegmentBytes: 16_384,
} as const;
const shared = { ...timing, commandBytesMax: 1_024 } as const;
const callMs = 3_000;
/** A program that writes at its start waits this long for its node to be added. */
const firstCallMs = 20_000;

/** The nodes of one world, their folders, and the clients whose answers are judged. */
export class Site {
  readonly stage: Stage<OperatedNode>;
  readonly world: World<OperatedNode>;
  readonly operated: Operated;
  readonly settings: Settings;
  readonly folders: Map<NodeId, Folder> = new Map();
  /** The history that the operator maintains. Nodes of earlier ones may still run. */
  history: KnownRows = new KnownRows();
  /** Ends the faults that actions have begun. */
  readonly repairs: (() => void)[] = [];
  /** For nodes whose answers may turn out to be exempt: a function that runs the check of an answer later, or never. */
  readonly deferrals: Map<NodeId, (check: () => void) => void> = new Map();
  readonly #keptDown: Set<NodeId> = new Set();
  readonly #calls: Operation<unknown>[];
  #lastChosen: NodeId | undefined;

  constructor(
    stage: Stage<OperatedNode>,
    operated: Operated,
    settings: Settings,
    calls: Operation<unknown>[],
  ) {
    this.stage = stage;
    this.world = stage.world;
    this.operated = operated;
    this.settings = settings;
    this.#calls = calls;
    const founders = this.world.ids.slice(0, Number(settings.founders));
    const witness = settings.hasWitness && founders.length > 2 ? founders.at(-1) : undefined;
    for (const id of this.world.ids) {
      const first = founders.includes(id) ? { voters: founders, witness } : { voters: [] };
      this.folders.set(id, { history: this.history, ...first });
    }
  }

  folder(id: NodeId): Folder {
    return this.folders.get(id)!;
  }

  member(id: NodeId): RowsMember | undefined {
    return this.world.node(id)?.member;
  }

  /** Whether a node is running, and has stored this configuration as its last. */
  hasStored(id: NodeId, { index }: Members): boolean {
    const is = this.member(id)?.inspect();
    return is !== undefined && is.members.index === index && is.stableIndex >= Math.max(1, index);
  }

  /** The running members that consider themselves leaders, in any history. */
  get leaders(): NodeId[] {
    return this.world.ids.filter((id) => this.member(id)?.status().role === "leader");
  }

  /** Picks a node, and often the one that was picked last, because most faults need several events on one node. */
  choose(random: Random, among: readonly NodeId[] = this.world.ids): NodeId | undefined {
    if (among.length === 0) return undefined;
    if (!among.includes(this.#lastChosen!) || random.float() < 0.5) this.#lastChosen = pick(random, among);
    return this.#lastChosen;
  }

  note(node: NodeId | undefined, text: string): void {
    this.world.trace?.add({ what: "note", node, text });
  }

  async rest(ms: number): Promise<void> {
    await this.world.run(this.world.now + ms, () => this.stage.stop());
  }

  /** Stops nodes until `release`. If a fault or an action starts one of them, its process opens no member. */
  keepDown(ids: readonly NodeId[]): void {
    for (const id of ids) {
      this.#keptDown.add(id);
      this.world.crash(id, "process");
    }
  }

  release(ids: readonly NodeId[]): void {
    for (const id of ids) {
      if (this.#keptDown.delete(id)) this.world.crash(id, "process");
      this.world.start(id);
    }
  }

  /** Makes a call on a node, and runs the world until it ends. Returns whether it has succeeded. */
  async ask(
    id: NodeId,
    act: (member: RowsMember, wait: Wait, node: OperatedNode) => Promise<unknown>,
    timeoutMs: number = callMs,
  ): Promise<boolean> {
    const { world } = this;
    const node = world.node(id);
    if (node?.member === undefined) return false;
    let result: boolean | undefined;
    world.on(id, () =>
      act(node.member!, { timeoutMs }, node).then(
        () => (result = true),
        (error: unknown) => {
          this.note(id, `the operator's call has failed: ${error}`);
          result = false;
        },
      ),
    );
    await world.until(() => result !== undefined || world.node(id) !== node, 10 * timeoutMs);
    return result === true;
  }

  async start(host: Host): Promise<OperatedNode> {
    const node: OperatedNode = { host };
    if (this.#keptDown.has(host.id)) return node;
    if (this.settings.hasPeers)
      for (const id of this.world.ids) host.transport.connect(id, simulatedAddress(id));
    const folder = this.folder(host.id);
    await folder.prepare?.(host);
    folder.prepare = undefined;
    await this.openGroups(node);
    await this.open(node);
    return node;
  }

  async openGroups(node: OperatedNode): Promise<void> {
    if (this.settings.sharesHost) node.groups = await this.operated.createGroups(node.host, shared);
  }

  /** Opens the node's member, which writes at once. */
  async open(node: OperatedNode): Promise<void> {
    const { host, groups } = node;
    const { snapshotEntries = 10_000, rowBytes = 4, campaignsAtStart } = this.settings;
    const { voters, witness } = this.folder(host.id);
    const options = {
      voters,
      ...(witness !== undefined && { witness }),
      stateMachine: rowsMachine(Number(rowBytes)),
      snapshotEntries: Number(snapshotEntries),
      trailingEntries: 2,
      snapshotBytesPerSecond: 200_000,
      messageBytesMax: 500,
      inFlightMessagesMax: 2,
    };
    const member = await (groups?.open(group, options) ??
      this.operated.create(host, { ...shared, ...options, group }));
    // Without these listeners, the member would print the errors.
    member.on("lost-disk", () => {});
    member.on("failed", ({ error }) => host.fail(error));
    member.on("role", ({ role }) => role === "leader" && this.call(host.id, "write"));
    node.member = member;
    if (witness === host.id) return;
    if (campaignsAtStart) member.campaign();
    void this.perform(host.id, member, "write", { timeoutMs: firstCallMs });
  }

  /** A client's call. Each acknowledged write is followed by a lease read on every leader, where a stale one is most likely. */
  call(id: NodeId, op: "write" | "read" | "lease"): void {
    this.world.on(id, async ({ member }) => {
      if (member === undefined || this.folder(id).witness === id) return;
      const isAnswered = await this.perform(id, member, op, { timeoutMs: callMs });
      if (isAnswered && op === "write" && this.settings.usesLeases)
        for (const leader of this.leaders) this.call(leader, "lease");
    });
  }

  /** Makes a call and judges its answer. Returns whether there was one. */
  async perform(
    id: NodeId,
    member: RowsMember,
    op: "write" | "read" | "lease",
    wait: Wait,
  ): Promise<boolean> {
    const { history } = this.folder(id);
    const [row, before] = [this.#calls.length, history.length];
    const begun = { process: String(row), input: { op }, invokedAt: this.world.now };
    this.#calls.push({ ...begun, outcome: "unknown" });
    const consistency = op === "lease" ? "lease" : "linearizable";
    const call = op === "write" ? member.propose(row, wait) : member.read(null, { ...wait, consistency });
    const answer = await call.catch(() => undefined);
    if (answer === undefined) return false;
    this.#calls[row] = { ...begun, completedAt: this.world.now, outcome: "ok" };
    const check = (): void => {
      const wrong =
        typeof answer === "number" ? history.written(row, answer, before) : history.read(answer, before);
      if (wrong !== undefined) this.stage.violate("history", `on ${id}, ${wrong}`);
    };
    const defer = this.deferrals.get(id);
    if (defer === undefined) check();
    else defer(check);
    return true;
  }
}
