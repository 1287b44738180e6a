// The fault model. The operator changes one member at a time, once the others have joined. It restarts nodes with other limits,
// zones and numbers of replicas at any time. Only `loseMajority` and `restoreAll` give up data.
import type { NodeId, Random } from "@coterie/host";
import { pick, type Settings, type Stage, shuffle } from "@coterie/simulation";
import { firstCode } from "./accounts.ts";
import { type Cluster, newFolder, type Options, type Release, type ShardNode } from "./cluster.ts";

type Backup = ReturnType<Stage<ShardNode>["world"]["backUp"]>;

export class Operator {
  /** The release that new processes get. */
  release: Release;
  /** The node whose removal has begun and not finished. */
  leaving: NodeId | undefined;
  readonly #cluster: Cluster;
  readonly #settings: Settings;
  /** The latest backup of each node. */
  readonly #backups: Map<NodeId, Backup> = new Map();

  constructor(cluster: Cluster, settings: Settings, random: Random) {
    this.#cluster = cluster;
    this.#settings = settings;
    this.release = { options: this.drawOptions(random), code: firstCode, additions: [] };
    for (const id of cluster.stage.world.ids.slice(0, Number(settings.founders))) this.install(id, random);
  }

  drawOptions(random: Random): Options {
    const { replicasMin, replicasMax = 5, keyTimeoutMsMin, keysMin = 6, sizes = "small" } = this.#settings;
    const replicas = pick(random, [1, 2, 3, 3, 4, 5]);
    return {
      keyTimeoutMs: pick(random, [Number(keyTimeoutMsMin), 60_000]),
      keysMax: pick(random, sizes === "small" ? [Number(keysMin), 1_000, 1_000] : [1_000, 1_000_000]),
      eventsMax: pick(random, sizes === "small" ? [4, 16, 1_000] : [2_000, 50_000]),
      replicas: Math.min(Number(replicasMax), Math.max(Number(replicasMin), replicas)),
    };
  }

  #drawZone(random: Random): string | undefined {
    return this.#settings.zones ? pick(random, ["a", "b", "c"]) : undefined;
  }

  install(id: NodeId, random: Random): void {
    this.#cluster.machines.set(id, {
      release: this.release,
      zone: this.#drawZone(random),
      folder: newFolder(),
    });
  }

  async rest(ms: number): Promise<void> {
    const { stage } = this.#cluster;
    await stage.world.run(stage.world.now + ms, () => stage.stop());
  }

  /** Makes a call on a node. Returns why it has failed, or undefined. */
  async ask(id: NodeId, act: (node: Required<ShardNode>) => Promise<unknown>): Promise<string | undefined> {
    if (this.#cluster.stage.world.node(id)?.bank === undefined)
      return `${id} is down, or its part is not open`;
    return this.askStack(id, act as never);
  }

  /** Like `ask`, for a call that needs no open part. */
  async askStack(
    id: NodeId,
    act: (node: Required<Pick<ShardNode, "stack">>) => Promise<unknown>,
  ): Promise<string | undefined> {
    const { stage } = this.#cluster;
    const { world } = stage;
    const node = world.node(id);
    if (node?.stack === undefined) return `${id} is down`;
    let ending: { readonly why?: string } | undefined;
    world.on(id, () =>
      act(node as Required<ShardNode>).then(
        () => (ending = {}),
        (error: unknown) => (ending = { why: `${id}: ${error}` }),
      ),
    );
    await world.until(() => ending !== undefined || world.node(id) !== node || stage.stop(), 40_000);
    return ending === undefined ? `${id} has not answered` : ending.why;
  }

  /** Stops a node cleanly. */
  async stop(id: NodeId): Promise<void> {
    const { stage } = this.#cluster;
    const node = stage.world.node(id);
    if (node?.stack) {
      node.isClosing = true;
      const why = await this.askStack(id, ({ stack }) => stack.close());
      if (why !== undefined && stage.world.isUp(id)) stage.violate("close fails", why);
    }
    stage.world.crash(id, "process");
  }

  /** Starts a node again, with the current release. `change` runs while it is down. */
  restart(id: NodeId, what: string, change?: () => void): void {
    const { stage, machines } = this.#cluster;
    const machine = machines.get(id)!;
    machine.release = this.release;
    stage.count(what);
    stage.world.trace?.add({ what: "note", node: id, text: `${what}, with ${JSON.stringify(this.release)}` });
    stage.world.crash(id, "process");
    change?.();
    stage.world.start(id);
  }

  get outdated(): NodeId[] {
    const { machines, ids } = this.#cluster;
    return ids.filter((id) => machines.get(id)!.release !== this.release);
  }

  /** Moves some or all nodes to a new release. */
  async ship(random: Random): Promise<void> {
    this.release = { ...this.release, options: this.drawOptions(random) };
    const [stops, restMs] = [random.float() < 0.5, pick(random, [0, 300, 1_000])];
    for (const id of shuffle(random, this.outdated)) {
      this.restart(id, "deploy");
      await this.rest(restMs);
      if (stops && random.float() < 0.5) return;
    }
  }

  changeZone(random: Random): void {
    const id = pick(random, this.#cluster.ids);
    this.#cluster.machines.get(id)!.zone = this.#drawZone(random);
    this.restart(id, "change zone");
  }

  /** Starts one node with another number of shards, which it must refuse. */
  async changeCount(random: Random): Promise<void> {
    const id = pick(random, this.#cluster.ids);
    const machine = this.#cluster.machines.get(id)!;
    if (!machine.folder.hasJoined) return;
    machine.hasOtherCount = true;
    this.restart(id, "change count");
    await this.rest(600);
    machine.hasOtherCount = false;
    this.restart(id, "deploy");
  }

  /** Waits until all other folders have joined. */
  async #mayChange(except?: NodeId): Promise<boolean> {
    const { stage, ids, machines, shards } = this.#cluster;
    const isReady = (): boolean =>
      shards.every(({ members }) => members) &&
      ids.every((id) => id === except || machines.get(id)!.folder.hasJoined);
    return this.leaving === undefined && (await stage.world.until(() => stage.stop() || isReady(), 3_000));
  }

  /** Whether each shard can do without one folder. */
  async #maySpare(id: NodeId): Promise<boolean> {
    return Number(this.#settings.replicasMin) >= 3 && (await this.#mayChange(id));
  }

  async add(random: Random): Promise<void> {
    const { machines, stage } = this.#cluster;
    const id = stage.world.ids.find((one) => !machines.has(one));
    if (id === undefined || !(await this.#mayChange())) return;
    this.install(id, random);
    this.restart(id, "add");
  }

  async replace(random: Random): Promise<void> {
    const id = pick(random, this.#cluster.ids);
    if (await this.#maySpare(id)) this.empty(id);
  }

  empty(id: NodeId): void {
    const { machines, stage } = this.#cluster;
    machines.get(id)!.folder = newFolder();
    this.restart(id, "replace", () => stage.world.wipe(id));
  }

  backUp(): void {
    const { ids, machines, stage } = this.#cluster;
    for (const id of ids)
      if (machines.get(id)!.folder.hasJoined) this.#backups.set(id, stage.world.backUp(id));
  }

  /** Puts an older copy in the place of one folder. */
  async restore(random: Random): Promise<void> {
    const { ids, machines, stage } = this.#cluster;
    const id = pick(random, ids);
    const backup = this.#backups.get(id);
    if (backup === undefined) return this.backUp();
    if (!(await this.#maySpare(id))) return;
    machines.get(id)!.folder = newFolder();
    this.restart(id, "restore", () => stage.world.restore(id, backup));
  }

  async remove(random: Random): Promise<void> {
    if (this.#cluster.ids.length <= 3) await this.add(random);
    const { ids, machines, stage } = this.#cluster;
    const id = pick(random, ids);
    if (ids.length > 3 && (await this.#mayChange())) {
      this.leaving = id;
      stage.count("remove");
      if (random.float() < 0.4 && Number(this.#settings.replicasMin) >= 3) {
        machines.get(id)!.isOff = true;
        stage.world.crash(id, "power");
      }
    }
    await this.finishRemoval(random);
  }

  async finishRemoval(random: Random): Promise<string | undefined> {
    const [cluster, id] = [this.#cluster, this.leaving];
    if (id === undefined) return undefined;
    const others = cluster.ids.filter((one) => one !== id);
    const why = await this.ask(pick(random, others), ({ stack }) => stack.remove(id, { timeoutMs: 3_000 }));
    if (why !== undefined) return why;
    [cluster.machines.get(id)!.isRemoved, this.leaving] = [true, undefined];
    for (const shard of cluster.shards) cluster.checkRemoved(shard);
    return undefined;
  }

  /** Starts the removed nodes that are off again, with their old replicas. */
  revive(): void {
    for (const [id, machine] of this.#cluster.machines)
      if (machine.isRemoved && machine.isOff) this.restart(id, "revive", () => (machine.isOff = false));
  }

  /** Most replicas of one shard are lost while another one is behind. Each shard without a majority is recovered on a survivor. */
  async loseMajority(random: Random): Promise<void> {
    const { stage, shards, ids, machines, protocol, decisionGroup } = this.#cluster;
    const { world } = stage;
    const voters = shuffle(random, pick(random, shards).voters);
    const lost = voters.slice(0, Math.ceil(voters.length / 2));
    const survivors = ids.filter((id) => !lost.includes(id));
    const left = (all: readonly NodeId[]): NodeId[] => all.filter((id) => survivors.includes(id));
    if (shards.some((shard) => left(shard.voters).length === 0)) return;
    const heal = world.cut(lost.flatMap((id) => left(voters).map((other) => [id, other] as const)));
    await this.rest(pick(random, [0, 500, 2_500]));
    stage.count("lose a majority");
    const broken = shards.filter((shard) => 2 * left(shard.voters).length <= shard.voters.length);
    const losesDecisions = 2 * survivors.length <= ids.length;
    const recoveries = Map.groupBy(broken, (shard) => this.#furthest(left(shard.voters), shard.number));
    const stopped = losesDecisions ? survivors : broken.flatMap((shard) => left(shard.voters));
    for (const id of [...lost, ...stopped]) world.crash(id, "process");
    heal();
    for (const shard of broken) shard.lose();
    for (const id of new Set(stopped)) {
      const groups = recoveries.get(id)?.map(({ name }) => name);
      machines.get(id)!.repair = async ({ disk }) => {
        if (groups) await protocol.recoverGroups(disk, { id, survivors, groups, acceptLoss: true });
        if (losesDecisions && id === survivors[0])
          await protocol.recoverQuorum(disk, {
            id,
            group: decisionGroup,
            voters: survivors,
            acceptLoss: true,
          });
      };
      this.restart(id, "recover");
    }
    await this.rest(pick(random, [0, 2_000]));
    for (const id of lost) this.empty(id);
  }

  /** The node with the most complete log of a shard. */
  #furthest(ids: readonly NodeId[], shard: number): NodeId {
    const { world } = this.#cluster.stage;
    const ends = ids.map((id) => ({ ...world.node(id)!.replicas.get(shard)!.log.inspect().log.last, id }));
    return ends.sort((one, other) => other.term - one.term || other.index - one.index)[0]!.id;
  }

  /** All nodes return to one backup, after which the shards have had further terms and writes. */
  async restoreAll(): Promise<void> {
    const { stage, shards, ids, machines } = this.#cluster;
    const { world } = stage;
    const copies = ids.map((id) => [id, world.backUp(id)] as const);
    for (let round = 0; round < 2; round++) {
      for (const id of ids) this.restart(id, "deploy");
      await this.rest(2_000);
    }
    for (const shard of shards) shard.lose();
    for (const [id, copy] of copies)
      this.restart(id, "adopt", () => {
        world.restore(id, copy);
        world.adopt(id);
        machines.get(id)!.folder = newFolder();
      });
  }
}
