import type { ConsensusHandle } from "@coterie/log-engine";
import type { Host, Random } from "@coterie/node-kit";
import type { Disk, NodeId, Wait } from "@coterie/ports";
import type {
  ConsensusGroupsHandle,
  ConsensusGroupsOptions,
  ConsensusOptions,
  QuorumRecovery,
} from "@coterie/replication/internal";
import { type Operation, pick, type Settings, type Stage, type World } from "@coterie/simulation";
import { watchCompactions } from "../../test/support/register-compaction.ts";
import { type Copy, type Folder, type Founding, Group, isWitness, type Running } from "./group.ts";
import { rowsMachine, type Written } from "./rows.ts";

export type RowsMember = ConsensusHandle<number, Written, null, readonly number[]>;

/** The functions of the protocol under test. */
export interface Operated {
  /** The protocol's name, which is the prefix for the names of its suites and crash points. */
  readonly name: string;
  readonly create: (
    host: Host,
    options: ConsensusOptions<number, Written, null, readonly number[]>,
  ) => Promise<RowsMember>;
  readonly createGroups: (host: Host, options: ConsensusGroupsOptions) => Promise<ConsensusGroupsHandle>;
  readonly recoverQuorum: (disk: Disk, options: QuorumRecovery) => Promise<unknown>;
  readonly beginFrom: (host: Host, group: string, snapshot: AsyncIterable<Uint8Array>) => Promise<void>;
}

/** A running node. */
export interface OperatedNode extends Running {
  /** The open members. One that is being destroyed still has its former folder. */
  readonly members: Map<Group, { readonly member: RowsMember; readonly folder: Folder }>;
  /** The groups that are being opened or destroyed. */
  readonly busy: Set<Group>;
}

type Op = "write" | "read" | "lease";

const shared = {
  electionTimeoutMs: 500,
  heartbeatIntervalMs: 100,
  journalSegmentBytes: 16_384,
  commandBytesMax: 1_024,
} as const;
const callMs = 3_000;
/** A program that writes at its start waits this long for its node to be added. */
const firstCallMs = 20_000;

/** The nodes of one world, their groups, and the clients whose answers are judged. */
export class Site {
  readonly stage: Stage<OperatedNode>;
  readonly world: World<OperatedNode>;
  readonly operated: Operated;
  readonly settings: Settings;
  readonly groups: Group[] = [];
  /** Ends the faults that actions have begun. */
  readonly repairs: (() => void)[] = [];
  /** Backups from all earlier moments. */
  readonly copies: Copy[] = [];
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
    for (let i = 0; i < Number(settings.groups ?? 1); i++)
      this.addGroup(this.world.ids.slice(0, Number(settings.founders)));
  }

  /** The first group. */
  get group(): Group {
    return this.groups[0]!;
  }

  /** Lets all nodes open a further group. */
  addGroup(voters: readonly NodeId[], quorum = this.settings.quorum): Group {
    const { needsAllFounders, groups } = this.settings;
    const founding: Founding = {
      voters,
      // A sole founder with an empty folder would begin again, which is the risk of this option.
      ...(needsAllFounders === false && voters.length > 1 && { needsAllFounders }),
      ...(quorum === "witness" && voters.length > 2 && { witness: voters.at(-1) }),
      ...(quorum === "commitQuorum" && { commitQuorum: Math.ceil(voters.length / 3) }),
      ...(quorum === "weights" && {
        weights: [Object.fromEntries(voters.map((id, i) => [id, 1 + (i % 2)]))],
      }),
    };
    const group = new Group(
      this.stage,
      `g${this.groups.length + 1}`,
      founding,
      this.groups.length > 0 || Number(groups) > 1,
    );
    this.groups.push(group);
    for (const id of this.world.ids) this.update(id, group);
    return group;
  }

  member(id: NodeId, group: Group): RowsMember | undefined {
    const open = this.world.node(id)?.members.get(group);
    return open?.folder === group.folder(id) && !open.folder.hasStopped ? open.member : undefined;
  }

  /** The running members that consider themselves leaders, in any history. */
  leaders(group: Group): NodeId[] {
    return this.world.ids.filter((id) => this.member(id, group)?.inspect().role === "leader");
  }

  /** Finds the leader of the current history, and has it confirmed by a quorum. */
  async settle(group: Group): Promise<NodeId | undefined> {
    const find = (): NodeId | undefined => this.leaders(group).find((id) => !group.folder(id).apart);
    for (let i = 0; i < 10 && find() === undefined; i++) await this.rest(100);
    const leader = find();
    if (leader === undefined) return undefined;
    return (await this.ask(leader, group, (member, wait) => member.barrier(wait), 500)) ? leader : undefined;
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

  /** Runs the world until a condition holds. Returns whether it does. */
  async until(holds: () => boolean, withinMs: number): Promise<boolean> {
    return (await this.world.until(() => this.stage.stop() || holds(), withinMs)) && !this.stage.stop();
  }

  /** Makes a call on a member, and runs the world until it ends. Returns whether it has succeeded. */
  async ask(
    id: NodeId,
    group: Group,
    act: (member: RowsMember, wait: Wait) => Promise<unknown>,
    timeoutMs: number = callMs,
  ): Promise<boolean> {
    const member = this.member(id, group);
    if (member === undefined) return false;
    let result: boolean | undefined;
    this.world.on(id, () =>
      act(member, { timeoutMs }).then(
        () => (result = true),
        (error: unknown) => {
          this.note(id, `the operator's call has failed: ${error}`);
          result = false;
        },
      ),
    );
    await this.until(() => result !== undefined || this.member(id, group) !== member, 10 * timeoutMs);
    return result === true;
  }

  /** The node is visible before its groups are open, so that the judges see everything that the members do. */
  async start(host: Host): Promise<OperatedNode> {
    watchCompactions(host, () => this.stage.count("register-segment-deleted"));
    const groups = this.settings.sharesHost ? await this.operated.createGroups(host, shared) : undefined;
    const node: OperatedNode = { host, groups, members: new Map(), busy: new Set() };
    for (const group of this.groups) void this.#update(node, group);
    return node;
  }

  observe({ host, members }: OperatedNode): void {
    for (const [group, { member, folder }] of members)
      if (!folder.hasStopped) group.observe(host.id, member, folder);
  }

  /** Lets a running node notice that its folder of a group is to be prepared or opened. */
  update(id: NodeId, group: Group): void {
    this.world.on(id, (node) => void this.#update(node, group));
  }

  async #update(node: OperatedNode, group: Group): Promise<void> {
    const { host, members, busy } = node;
    if (busy.has(group)) return;
    busy.add(group);
    try {
      for (let folder = group.folder(host.id); ; folder = group.folder(host.id)) {
        if (folder.prepare) {
          await folder.prepare(node);
          members.delete(group);
          folder.prepare = undefined;
        } else if (folder.isClosed || folder.hasStopped || members.has(group)) break;
        else
          await this.#open(node, group, folder).catch((error: Error) =>
            this.#onStopped(host, group, folder, error),
          );
        if (host.failed.aborted) break;
      }
    } catch (error) {
      host.fail(error as Error);
    }
    busy.delete(group);
  }

  #onStopped(host: Host, group: Group, folder: Folder, error: Error): void {
    if (!group.mayStop(host.id, folder, error)) return host.fail(error);
    this.note(host.id, `${group.name} has stopped: ${error}`);
    this.stage.count("refused-folder");
    folder.hasStopped = true;
  }

  /** Opens the node's member, which writes at once. */
  async #open({ host, groups, members }: OperatedNode, group: Group, folder: Folder): Promise<void> {
    const { snapshotEntries = 10_000, rowBytes = 4, campaignsAtStart } = this.settings;
    const options = {
      ...folder.options,
      stateMachine: rowsMachine(Number(rowBytes)),
      snapshotEntries: Number(snapshotEntries),
      trailingEntries: 2,
      snapshotBytesPerSecond: 200_000,
      messageBytesMax: 500,
      inFlightMessagesMax: 2,
    };
    const member = await (groups?.open(group.name, options) ??
      this.operated.create(host, { ...shared, ...options, group: group.name }));
    members.set(group, { member, folder });
    // Without these listeners, the member would print the errors.
    member.on("lost-disk", () => {});
    member.on("failed", ({ error }) => this.#onStopped(host, group, folder, error));
    member.on("role", ({ role }) => role === "leader" && this.call(host.id, group, "write"));
    if (isWitness(folder, host.id) || group.folder(host.id) !== folder) return;
    if (campaignsAtStart) member.campaign();
    void this.perform(host.id, group, member, "write", { timeoutMs: firstCallMs });
  }

  /** A client's call. Each acknowledged write is followed by a lease read on every leader, where a stale one is most likely. */
  call(id: NodeId, group: Group, op: Op): void {
    this.world.on(id, async () => {
      const member = this.member(id, group);
      if (member === undefined || isWitness(group.folder(id), id)) return;
      const isAnswered = await this.perform(id, group, member, op, { timeoutMs: callMs });
      if (isAnswered && op === "write" && this.settings.usesLeases)
        for (const leader of this.leaders(group)) this.call(leader, group, "lease");
    });
  }

  /** Makes a call and judges its answer. Returns whether there was one. */
  async perform(id: NodeId, group: Group, member: RowsMember, op: Op, wait: Wait): Promise<boolean> {
    const { era } = group;
    const { apart } = group.folder(id);
    const known = apart ?? era.rows;
    const [row, length] = [this.#calls.length, known.length];
    const begun = { process: String(row), input: { op }, invokedAt: this.world.now };
    this.#calls.push({ ...begun, outcome: "unknown" });
    const consistency = op === "lease" ? "lease" : "linearizable";
    const call = op === "write" ? member.propose(row, wait) : member.read(null, { ...wait, consistency });
    const answer = await call.catch(() => undefined);
    if (answer === undefined) return false;
    this.#calls[row] = { ...begun, completedAt: this.world.now, outcome: "ok" };
    // An adoption no longer has to keep the rows of a folder that was lost in the meantime.
    const rows = apart ?? era.rows;
    const before = rows === known ? length : 0;
    const wrong = "count" in answer ? rows.written(row, answer, before) : rows.read(answer, before);
    if (wrong !== undefined) this.stage.violate("history", `group ${group.name}: on ${id}, ${wrong}`);
    return true;
  }
}
