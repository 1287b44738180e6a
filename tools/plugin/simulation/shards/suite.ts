// Sharded services in a stack. A run has faults and an operator, then a healthy phase with all checks, and often a loss of data.
import { type NodeId, type Random, seededRandom } from "@coterie/host";
import { type Operation, type Plan, pick, type Stage, type Suite } from "@coterie/simulation";
import {
  checkLog,
  checkStatus,
  countMessages,
  describeReplicas,
  preparedOn,
  whyMisplaced,
  whyNotOneRun,
} from "./checks.ts";
import { Clients } from "./clients.ts";
import { Cluster, type Protocol, type ShardNode } from "./cluster.ts";
import { Consumer } from "./consumers.ts";
import { Operator } from "./operator.ts";

const mix = [
  "add",
  "add",
  "remove",
  "remove",
  "replace",
  "backUp",
  "restore",
  "restore",
  "revive",
  "ship",
  "ship",
  "changeZone",
  "changeCount",
] as const;

interface Step {
  readonly op: (typeof mix)[number];
  readonly seed: number;
  readonly restMs: number;
}

/** By the list of nodes, which all processes of a world share. */
const clusters = new WeakMap<readonly NodeId[], Cluster>();

export function shardsSuite(name: string, protocol: Protocol): Suite<ShardNode, Step> {
  return {
    name,
    nodes: 7,
    durationMs: 14_000,
    livenessMs: 60_000,
    calls: 20,
    faults: ["loss", "duplicate", "reorder", "delay", "partition", "crash", "pause", "disk-slow"],
    intensity: 0.3,
    settings: {
      founders: [3, 3, 4, 5],
      shards: [2, 3],
      zones: [false, true],
      leads: [false, true],
      // With fewer than three replicas, the operator gives up no folder.
      replicasMin: [3, 3, 1],
      keyTimeoutMsMin: [60_000, 2_000],
      loss: ["none", "loseMajority", "loseMajority", "restoreAll"],
    },
    exceptions: {
      "in-doubt-after-loss":
        "A transaction stayed prepared after a loss of data. A coordinator listed it as in doubt, and the operator aborted it.",
    },
    node: (host, nodes) => clusters.get(nodes)!.start(host),
    workload: {
      draw: (random) => ({
        op: pick(random, mix),
        seed: random.between(1, 1_000_000),
        restMs: pick(random, [0, random.between(0, 200), 700, 2_000]),
      }),
      // The script makes the calls.
      perform: () => undefined,
    },
    script(plan) {
      const history: Operation<unknown>[] = [];
      let cluster: Cluster | undefined;
      return {
        machines: [],
        history,
        world: { observe: (node: ShardNode) => cluster!.observe(node) },
        run(stage: Stage<ShardNode>) {
          cluster = new Cluster(stage, protocol, plan.settings!);
          clusters.set(stage.world.ids, cluster);
          return new Run(cluster, plan, history).run();
        },
      };
    },
  };
}

const callEveryMs = 130;
const idleMs = 2_000;

class Run {
  readonly #cluster: Cluster;
  readonly #plan: Plan<Step>;
  readonly #random: Random;
  readonly #operator: Operator;
  readonly #clients: Clients;
  readonly #consumers: Consumer[];
  #hasLoad = true;

  constructor(cluster: Cluster, plan: Plan<Step>, history: Operation<unknown>[]) {
    const { random } = cluster.stage.world;
    this.#cluster = cluster;
    this.#plan = plan;
    this.#random = random.fork("run");
    this.#operator = new Operator(cluster, plan.settings!, random.fork("operator"));
    this.#clients = new Clients(cluster, history);
    this.#consumers = cluster.shards.map((shard) => new Consumer(cluster, shard, random.fork(shard.name)));
  }

  async run(): Promise<void> {
    const [operator, plan, { stage, shards }] = [this.#operator, this.#plan, this.#cluster];
    const { world } = stage;
    this.#load(world.random.fork("load"));
    await world.until(() => stage.stop() || shards.every(({ members }) => members), plan.durationMs);
    for (const step of plan.steps) {
      if (step.do !== "call" || world.now >= plan.durationMs || stage.stop()) continue;
      await operator[step.call.op](seededRandom(step.call.seed));
      await operator.rest(step.call.restMs);
    }
    if (plan.livenessMs === 0) return stage.skipProgress("no-second-phase");
    stage.heal(world.ids);
    for (const id of operator.outdated) operator.restart(id, "deploy");
    if (!(await this.#settle())) return;
    this.#clients.judge();
    const { loss } = plan.settings!;
    if (loss === "loseMajority" || loss === "restoreAll") {
      this.#hasLoad = true;
      await operator[loss](this.#random);
      await operator.rest(2_000);
      if (!(await this.#settle())) return;
      this.#clients.judgeEffects();
    }
    if (!stage.stop()) await this.#checkAtRest();
  }

  /** Calls come in bursts, so that they compete for keys and funds. */
  #load(random: Random): void {
    const { world } = this.#cluster.stage;
    world.on(pick(random, this.#cluster.ids), (node) => {
      if (node.bank === undefined) return;
      if (this.#hasLoad) this.#clients.call(node, node.bank);
      void pick(random, this.#consumers).takeTurn(node, node.bank);
    });
    world.at(world.now + pick(random, [0, 2, 3 * callEveryMs]), () => this.#load(random));
  }

  /** Returns whether `whyNot` has found nothing in time. Otherwise it reports a violation. */
  async #demand(whyNot: () => Promise<string | undefined> | string | undefined): Promise<boolean> {
    const { stage } = this.#cluster;
    let why: string | undefined;
    const endMs = stage.world.now + this.#plan.livenessMs;
    for (; stage.world.now < endMs && !stage.stop(); await this.#operator.rest(400)) {
      why = await whyNot();
      if (why === undefined) return !stage.stop();
    }
    if (!stage.stop()) stage.violate("no progress", `${why}\n${describeReplicas(this.#cluster)}`);
    return false;
  }

  /** All nodes must join, the replicas must reach the plan, and all transactions, leaders and consumers must come to rest. */
  async #settle(): Promise<boolean> {
    const [cluster, operator] = [this.#cluster, this.#operator];
    const { world } = cluster.stage;
    const whyNotWhole = async (): Promise<string | undefined> => {
      const why = await operator.finishRemoval(this.#random);
      operator.revive();
      const late = cluster.ids.find((id) => !world.node(id)?.hasJoined);
      return why ?? (late && `${late} has not joined`) ?? whyMisplaced(cluster, operator.release.replicas);
    };
    const probe = async (): Promise<string | undefined> => {
      let why: string | undefined;
      for (const id of cluster.ids)
        why ??= await operator.ask(id, (node) => this.#clients.probe(node, node.bank));
      return why;
    };
    await operator.rest(1_000);
    this.#hasLoad = false;
    if (!(await this.#demand(whyNotWhole))) return false;
    cluster.leads = true;
    for (const id of cluster.ids) world.on(id, (node) => cluster.lead(node, node.bank!.ledger));
    if (!(await this.#demand(probe))) return false;
    await operator.ask(pick(this.#random, cluster.ids), (node) => this.#clients.repeatKeys(node, node.bank));
    this.#consumers.push(...this.#consumers.flatMap((one) => one.atLostChange()));
    const whyBehind = (): string | undefined => this.#consumers.find((one) => one.whyBehind)?.whyBehind;
    const isSettled = await this.#demand(
      async () => (await this.#whyOpen()) ?? whyNotOneRun(cluster) ?? whyBehind(),
    );
    if (isSettled) for (const consumer of this.#consumers) consumer.judge();
    return isSettled && !cluster.stage.stop();
  }

  /** Why a call or a transaction may still take effect. */
  async #whyOpen(): Promise<string | undefined> {
    const { ids, shards, stage } = this.#cluster;
    if (this.#clients.isBusy) return "a call has not ended";
    return this.#operator.ask(ids[0]!, async (node) => {
      const prepared = await preparedOn(node);
      if (prepared.length === 0) return;
      if (shards.some(({ losses }) => losses > 0))
        for (const id of ids) stage.world.on(id, (one) => this.#decide(one));
      throw new Error(`${prepared} stay prepared`);
    });
  }

  /** A log of decisions that has lost data leaves older transactions to the operator. */
  #decide({ bank }: ShardNode): void {
    for (const { participant, transaction, forMs } of bank!.coordinator.inDoubt())
      if (forMs > 15_000) {
        this.#cluster.stage.except("in-doubt-after-loss");
        bank!.coordinator.decide({ participant, transaction }, "abort").catch(() => {});
      }
  }

  /** Without callers, the shards must fall silent. `status` and `readLog` must then agree with the replicas. */
  async #checkAtRest(): Promise<void> {
    const [cluster, operator] = [this.#cluster, this.#operator];
    const { stage, ids, shards } = cluster;
    for (const consumer of this.#consumers) consumer.isPaused = true;
    for (const id of ids) stage.world.on(id, ({ work }) => void work?.close());
    const whyBusy = async (): Promise<string | undefined> => {
      const counts = await countMessages(cluster, () => operator.rest(idleMs));
      const busy = [...counts].filter(([text]) => text.startsWith("send service:"));
      const logs = ids.flatMap((id) => [...stage.world.node(id)!.replicas.values()]);
      if (busy.length > 0) return `the idle cluster sends ${busy.join(" and ")}`;
      return logs.every(({ log }) => log.inspect().isQuiet) ? undefined : "an idle shard is not quiet";
    };
    if (!(await this.#demand(whyBusy))) return;
    const check = async (id: NodeId, act: (node: Required<ShardNode>) => Promise<void>): Promise<void> => {
      const why = await operator.ask(id, act);
      if (why !== undefined) stage.violate("unexpected error", why);
    };
    for (const shard of shards)
      await check(pick(this.#random, shard.voters), (node) => checkLog(cluster, node, shard));
    const asked = pick(this.#random, ids);
    await check(asked, (node) => checkStatus(cluster, node, []));
    const down = ids.filter((id) => id !== asked && this.#random.float() < 0.5);
    for (const id of down) stage.world.crash(id, "power");
    await check(asked, (node) => checkStatus(cluster, node, down));
  }
}
