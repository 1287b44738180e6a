// The operator's routine work. It touches one node at a time, and goes on as soon as `checkReady` passes there.
import type { NodeId, Random } from "@coterie/host";
import { pick, shuffle } from "@coterie/simulation";
import { whyLeadersAreUneven, whyMisplaced } from "../checks.ts";
import { newFolder } from "../cluster.ts";
import type { Run } from "../run.ts";
import type { ShardRecord } from "../shard-record.ts";
import type { Callers } from "./callers.ts";

/** How long a node that is ready may take to serve. It covers an election and a transaction that a killed node has left. */
const serveMs = 8_000;
/** How long a shard may be without a leader after a node has stopped. */
const electionMs = 5_000;
/** Served in turn, each of these callers would wait for about three seconds. */
const crowdSize = 16;

export class Routines {
  readonly #run: Run;
  readonly #callers: Callers;

  constructor(run: Run, callers: Callers) {
    this.#run = run;
    this.#callers = callers;
  }

  whyUnready(id: NodeId): Promise<string | undefined> {
    return this.#run.operator.askStack(id, ({ stack }) => stack.checkReady({ timeoutMs: 1_000 }));
  }

  /** A node must become ready, and must then serve all shards. */
  async awaitReady(id: NodeId): Promise<void> {
    const run = this.#run;
    const whyIdle = async (): Promise<string | undefined> => {
      const why = await run.operator.ask(id, (node) => run.clients.probe(node, node.bank));
      return why && `${id} reports ready, but does not serve: ${why}`;
    };
    const whyLate = async (): Promise<string | undefined> => {
      const why = await this.whyUnready(id);
      const warnings = run.cluster.machines.get(id)!.warnings ?? [];
      return why && [why, ...warnings.filter((text) => text.includes("has stopped"))].join(" ");
    };
    if (await run.demand(whyLate, "not ready", undefined, 50))
      await run.demand(whyIdle, "falsely ready", serveMs);
  }

  /** Stops a node, and starts it with the current release. `change` runs while it is down. */
  async restartNode(id: NodeId, how: "restart" | "kill", change?: () => void): Promise<void> {
    const { operator } = this.#run;
    if (how === "restart") await operator.stop(id);
    operator.restart(id, how, change);
    await this.awaitReady(id);
  }

  #anyNode(random: Random): NodeId {
    const { cluster, operator } = this.#run;
    return pick(
      random,
      cluster.ids.filter((id) => id !== operator.leaving),
    );
  }

  restart(random: Random): Promise<void> {
    return this.restartNode(this.#anyNode(random), "restart");
  }

  kill(random: Random): Promise<void> {
    return this.restartNode(this.#anyNode(random), "kill");
  }

  async replaceFolder(random: Random, id: NodeId = this.#anyNode(random)): Promise<void> {
    this.#run.operator.empty(id);
    await this.awaitReady(id);
  }

  /** The node continues on a copy of its folder. */
  moveFolder(random: Random): Promise<void> {
    const id = this.#anyNode(random);
    return this.restartNode(id, pick(random, ["restart", "kill"] as const), () => this.#copyFolder(id));
  }

  #copyFolder(id: NodeId): void {
    const { stage, machines } = this.#run.cluster;
    stage.world.restore(id, stage.world.backUp(id));
    machines.get(id)!.folder = newFolder();
  }

  /** Returns false if no machine is left. The last one is the client's. */
  async add(random: Random): Promise<boolean> {
    const { cluster, operator } = this.#run;
    const id = cluster.stage.world.ids.slice(0, -1).find((one) => !cluster.machines.has(one));
    if (id === undefined || cluster.stage.stop()) return false;
    operator.install(id, random);
    // The zones get about equally many nodes, as the manual advises.
    const count = (zone: string): number =>
      cluster.ids.filter((one) => one !== id && cluster.machines.get(one)!.zone === zone).length;
    if (cluster.settings.zones)
      cluster.machines.get(id)!.zone = ["a", "b", "c"].sort((one, other) => count(one) - count(other))[0];
    operator.restart(id, "add");
    await this.awaitReady(id);
    return true;
  }

  async growTo(size: number, random: Random): Promise<boolean> {
    while (this.#run.cluster.ids.length < size) if (!(await this.add(random))) return false;
    return true;
  }

  async remove(random: Random): Promise<void> {
    if (await this.growTo(4, random)) await this.#removeNode(this.#anyNode(random), random);
  }

  async #removeNode(id: NodeId, random: Random): Promise<void> {
    await this.beginRemoval(id, random);
    await this.finishRemoval(random);
  }

  /** Tries once. In the middle of a rollout, a removal may have to wait. */
  async beginRemoval(id: NodeId, random: Random): Promise<void> {
    const { operator, cluster } = this.#run;
    operator.leaving = id;
    cluster.stage.count("remove");
    // A load balancer sends a node no more calls before it is removed.
    cluster.machines.get(id)!.isDrained = true;
    if ((await operator.finishRemoval(random)) === undefined) await this.#switchOff(id);
  }

  async finishRemoval(random: Random): Promise<void> {
    const { operator } = this.#run;
    const id = operator.leaving;
    if (id !== undefined && (await this.#run.demand(() => operator.finishRemoval(random))))
      await this.#switchOff(id);
  }

  async #switchOff(id: NodeId): Promise<void> {
    this.#run.cluster.machines.get(id)!.isOff = true;
    await this.#run.operator.stop(id);
  }

  async replaceMachines(random: Random): Promise<void> {
    for (const id of shuffle(random, this.#run.cluster.ids))
      if (await this.add(random)) await this.#removeNode(id, random);
  }

  /** Two nodes are enough for a while. Once a third is ready again, the cluster can spare a folder. */
  async shrinkAndGrow(random: Random): Promise<void> {
    const { cluster } = this.#run;
    if (cluster.machines.size >= cluster.stage.world.ids.length - 1) return;
    while (cluster.ids.length > 2 && !cluster.stage.stop())
      await this.#removeNode(this.#anyNode(random), random);
    const older = this.#anyNode(random);
    await this.add(random);
    await this.replaceFolder(random, older);
  }

  /** All nodes stop cleanly, and continue on adopted copies of their folders. */
  moveCluster(): Promise<void> {
    return this.#moveAll(async () => {
      this.#run.hasLoad = false;
      await this.#run.demand(() => this.#callers.whyBusy);
      for (const id of this.#run.cluster.ids) await this.#run.operator.stop(id);
    });
  }

  /** The same for a program that has no clean stop, and is busy. */
  killAndMoveCluster(random: Random): Promise<void> {
    const { cluster, clients, operator } = this.#run;
    return this.#moveAll(async () => {
      for (let turn = 0; turn < 8; turn++) {
        this.#callers.place(
          clients.order(clients.drawLegs(cluster.settings.transfers === true), clients.newKey()),
        );
        await operator.rest(random.between(0, 5));
      }
      for (const id of cluster.ids) cluster.stage.world.crash(id, "process");
    });
  }

  async #moveAll(stopAll: () => Promise<void>): Promise<void> {
    const { cluster, operator } = this.#run;
    await this.#awaitPlaces();
    await this.#callers.duringOutage(async () => {
      await stopAll();
      for (const id of cluster.ids)
        operator.restart(id, "adopt", () => {
          this.#copyFolder(id);
          cluster.stage.world.adopt(id);
        });
      for (const id of cluster.ids) await this.awaitReady(id);
    });
    this.#run.hasLoad = true;
  }

  #awaitPlaces(): Promise<boolean> {
    const { cluster, operator } = this.#run;
    return this.#run.demand(() => whyMisplaced(cluster, operator.release.options.replicas));
  }

  /** A minority of the nodes is down for maintenance. The others must serve each shard that has a majority, also after a restart. */
  async stopMinority(random: Random): Promise<void> {
    const { cluster, operator, clients } = this.#run;
    if (!(await this.growTo(5, random))) return;
    await this.#without((cluster.ids.length - 1) >> 1, random, async (running, working) => {
      const id = pick(random, running.slice(0, 2));
      await operator.stop(id);
      operator.restart(id, "restart");
      const whyIdle = (): Promise<string | undefined> =>
        operator.ask(id, async (node) => {
          if (!node.hasJoined)
            throw new Error(`it has not joined, although ${working.length} shards have a majority`);
          for (const { number } of working) {
            const error = await clients.read(node, node.bank, { account: number }, 2_000);
            if (error) throw error;
          }
        });
      if (working.length > 0) await this.#run.demand(whyIdle);
    });
  }

  /** All nodes but one are down for maintenance. That one can serve nothing, and must say so. */
  stopMost(random: Random): Promise<void> {
    const { stage, ids } = this.#run.cluster;
    return this.#without(ids.length - 1, random, async ([id]) => {
      if ((await this.whyUnready(id!)) === undefined)
        stage.violate("falsely ready", `${id} reports ready, but no shard has a majority`);
    });
  }

  async #without(
    count: number,
    random: Random,
    check: (running: NodeId[], working: ShardRecord[]) => Promise<void>,
  ): Promise<void> {
    const { cluster, operator } = this.#run;
    if (!(await this.#awaitPlaces())) return;
    // The nodes of one shard come first, because with many shards, any few nodes have most replicas of some shard.
    const running = [
      ...new Set([...shuffle(random, pick(random, cluster.shards).voters), ...shuffle(random, cluster.ids)]),
    ];
    const down = running.splice(0, count);
    const working = cluster.shards.filter(
      ({ voters }) => 2 * voters.filter((id) => running.includes(id)).length > voters.length,
    );
    await this.#callers.duringOutage(async () => {
      this.#run.hasLoad = false;
      for (const id of down) await operator.stop(id);
      await operator.rest(electionMs);
      await check(running, working);
      for (const id of down) operator.restart(id, "start");
      for (const id of down) await this.awaitReady(id);
    });
    this.#run.hasLoad = true;
  }

  /** Nothing happens for longer than a key lasts. */
  idle(): Promise<void> {
    return this.#idleBefore(async () => {});
  }

  /** A node that leads shards restarts after the idle time. */
  idleAndRestart(random: Random): Promise<void> {
    const { cluster } = this.#run;
    const leaders = (): NodeId[] => cluster.ids.filter((id) => cluster.shardsLedBy(id) > 0);
    return this.#idleBefore(() =>
      this.restartNode(pick(random, leaders()), pick(random, ["restart", "kill"] as const)),
    );
  }

  /** The idle shards must be silent. Their log time must still count the time in which they have had a leader. */
  async #idleBefore(next: () => Promise<void>): Promise<void> {
    const run = this.#run;
    const { stage, shards, ids } = run.cluster;
    run.hasLoad = false;
    await run.demand(() => this.#callers.whyBusy);
    await this.#awaitPlaces();
    await this.awaitReady(ids[0]!);
    if (!(await run.fallSilent())) return;
    const lengths = shards.map(({ history }) => history.length);
    await run.operator.rest(65_000);
    await next();
    await this.awaitReady(ids[0]!);
    for (const { name, number, history } of stage.stop() ? [] : shards) {
      const [before, after] = [history[lengths[number]! - 1]!, history[lengths[number]!]!];
      const [passedMs, countedMs] = [after.atMs - before.atMs, after.time - before.time].map(Math.round);
      if (Math.abs(passedMs! - countedMs!) > electionMs)
        stage.violate("log time", `${name} has counted ${countedMs} ms of ${passedMs}`);
    }
    run.resume();
  }

  /** The operator adds a node to spread the load, and looks whether it has. */
  async spreadLoad(random: Random): Promise<void> {
    await this.add(random);
    if (await this.#awaitPlaces())
      await this.#run.demand(() => whyLeadersAreUneven(this.#run.cluster), "uneven leaders");
  }

  /** Many callers want one account at once, over slower links. Each must have its turn before its time is up. */
  async crowd(random: Random): Promise<void> {
    const { cluster, clients } = this.#run;
    const { stage, ids } = cluster;
    const { world } = stage;
    if (!cluster.settings.transfers) return;
    const lift = world.disturb({
      pairs: ids.flatMap((one) => ids.map((other) => [one, other] as const)),
      factor: 50,
    });
    const [account, endMs] = [random.between(100, 200), world.now + 12_000];
    let callers = crowdSize;
    for (let caller = 1; caller <= callers; caller++)
      world.on(pick(random, ids), async (node) => {
        while (world.now < endMs) {
          const legs = [
            { account: account + caller, amount: 1 },
            { account, amount: 1, isExclusive: true },
          ];
          const error = await clients.send(node, node.bank!, clients.order(legs, clients.newKey()), 10_000);
          if (error)
            stage.violate(
              "starved caller",
              `one of ${crowdSize} callers of one account fails, while the others go on: ${error}`,
            );
        }
        callers--;
      });
    await this.#run.demand(() => (callers > 0 ? `${callers} callers wait` : undefined));
    lift();
  }

  /** A consumer sees the debit of a transfer, and at once spends the credit, whose shard is a little behind. */
  async spendSeenMoney(random: Random): Promise<void> {
    const { cluster, clients, consumers, operator } = this.#run;
    const { world } = cluster.stage;
    if (!cluster.settings.transfers) return;
    const account = 1_000 + 2 * clients.calls.orders.length;
    const transfer = clients.order(
      [
        { account, amount: -5 },
        { account: account + 1, amount: 5 },
      ],
      clients.newKey(),
    );
    cluster.recordOf({ account: account + 1 }).commitsWaitUntilMs = world.now + random.between(200, 900);
    this.#callers.place(transfer);
    if (
      await world.until(
        () => cluster.stage.stop() || consumers.some((one) => one.hasSeen(transfer.id)),
        1_000,
      )
    )
      this.#callers.place(clients.order([{ account: account + 1, amount: -10 }], clients.newKey(), transfer));
    await operator.rest(1_000);
  }
}
