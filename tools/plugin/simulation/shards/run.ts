// What all worlds of the shards have in common: the load, and the checks of a healthy cluster.
import type { NodeId, Random } from "@coterie/host";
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
import { type Bank, Cluster, type Protocol, type ShardNode } from "./cluster.ts";
import { Consumer } from "./consumers.ts";
import { Operator } from "./operator.ts";

export interface Step<Op> {
  readonly op: Op;
  readonly seed: number;
  readonly restMs: number;
}

/** By the list of nodes, which all processes of a world share. */
const clusters = new WeakMap<readonly NodeId[], Cluster>();

/** The parts of a suite whose plans have steps from `mix`, and whose worlds `lead` runs. */
export function scripted<Op>(
  protocol: Protocol,
  mix: readonly Op[],
  lead: (run: Run, steps: readonly Step<Op>[], plan: Plan) => Promise<void>,
): Pick<Suite<ShardNode, Step<Op>>, "node" | "workload" | "script"> {
  return {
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
    script(plan: Plan<Step<Op>>) {
      const history: Operation<unknown>[] = [];
      let cluster: Cluster | undefined;
      return {
        machines: [],
        history,
        world: {
          observe: (node: ShardNode) => cluster!.observe(node),
          ...("listsRemoved" in plan.settings! && { machines: { peers: () => cluster?.peers ?? [] } }),
        },
        run(stage: Stage<ShardNode>) {
          cluster = new Cluster(stage, protocol, plan.settings!);
          clusters.set(stage.world.ids, cluster);
          const steps = plan.steps.flatMap((step) => (step.do === "call" ? [step.call] : []));
          return lead(new Run(cluster, plan, history), steps, plan);
        },
      };
    },
  };
}

const idleMs = 2_000;

export class Run {
  readonly cluster: Cluster;
  readonly #plan: Plan;
  readonly random: Random;
  readonly operator: Operator;
  readonly clients: Clients;
  readonly consumers: Consumer[];
  hasLoad = true;

  constructor(cluster: Cluster, plan: Plan, history: Operation<unknown>[]) {
    const { random } = cluster.stage.world;
    this.cluster = cluster;
    this.#plan = plan;
    this.random = random.fork("run");
    this.operator = new Operator(cluster, plan.settings!, random.fork("operator"));
    this.clients = new Clients(cluster, history);
    this.consumers = cluster.shards.map((shard) => new Consumer(cluster, shard, random.fork(shard.name)));
  }

  /** Calls come in bursts, so that they compete for keys and funds. */
  load(call: (node: ShardNode, bank: Bank) => void, everyMs: number): void {
    const { world } = this.cluster.stage;
    const random = world.random.fork("load");
    const tick = (): void => {
      world.on(pick(random, this.cluster.ids), (node) => {
        if (node.bank === undefined || node.isClosing) return;
        if (this.hasLoad) call(node, node.bank);
        void pick(random, this.consumers).takeTurn(node, node.bank);
      });
      world.at(world.now + pick(random, [0, 2, 3 * everyMs]), tick);
    };
    tick();
  }

  /** Returns whether `whyNot` has found nothing in time. Otherwise it reports a violation. */
  async demand(
    whyNot: () => Promise<string | undefined> | string | undefined,
    kind = "no progress",
    withinMs: number = this.#plan.livenessMs,
    pauseMs = 400,
  ): Promise<boolean> {
    const { stage } = this.cluster;
    let why: string | undefined;
    const endMs = stage.world.now + withinMs;
    for (; stage.world.now < endMs && !stage.stop(); await this.operator.rest(pauseMs)) {
      why = await whyNot();
      if (why === undefined) return !stage.stop();
    }
    if (!stage.stop()) stage.violate(kind, `${why}\n${describeReplicas(this.cluster)}`);
    return false;
  }

  /** All nodes must join, the replicas must reach the plan, and calls must succeed. It ends the load, and drains the cluster. */
  async settle(): Promise<boolean> {
    const { cluster, operator } = this;
    const { world } = cluster.stage;
    const whyNotWhole = async (): Promise<string | undefined> => {
      const why = await operator.finishRemoval(this.random);
      operator.revive();
      const late = cluster.ids.find((id) => !world.node(id)?.hasJoined);
      return (
        why ?? (late && `${late} has not joined`) ?? whyMisplaced(cluster, operator.release.options.replicas)
      );
    };
    const probe = async (): Promise<string | undefined> => {
      let why: string | undefined;
      for (const id of cluster.ids)
        why ??= await operator.ask(id, (node) => this.clients.probe(node, node.bank));
      return why;
    };
    await operator.rest(1_000);
    this.hasLoad = false;
    if (!(await this.demand(whyNotWhole))) return false;
    cluster.leads = true;
    for (const id of cluster.ids) world.on(id, (node) => cluster.lead(node, node.bank!.ledger));
    if (!(await this.demand(probe))) return false;
    await operator.ask(pick(this.random, cluster.ids), (node) => this.clients.repeatKeys(node, node.bank));
    this.consumers.push(...this.consumers.flatMap((one) => one.atLostChange()));
    return this.drain();
  }

  /** All transactions, leaders and consumers must come to rest. */
  async drain(): Promise<boolean> {
    const { cluster } = this;
    const whyBehind = (): string | undefined => this.consumers.find((one) => one.whyBehind)?.whyBehind;
    const isSettled = await this.demand(
      async () => (await this.whyOpen()) ?? whyNotOneRun(cluster) ?? whyBehind(),
    );
    if (isSettled) for (const consumer of this.consumers) consumer.judge();
    return isSettled && !cluster.stage.stop();
  }

  /** Why a call or a transaction may still take effect. */
  async whyOpen(): Promise<string | undefined> {
    const { ids, shards, stage } = this.cluster;
    if (this.clients.isBusy) return "a call has not ended";
    return this.operator.ask(ids[0]!, async (node) => {
      const prepared = await preparedOn(node);
      if (prepared.length === 0) return;
      if (shards.some(({ losses }) => losses > 0))
        for (const id of ids) stage.world.on(id, (one) => this.#decide(one));
      throw new Error(`${prepared} stay prepared`);
    });
  }

  /** A log of decisions that has lost data leaves older transactions to the operator. */
  #decide({ bank }: ShardNode): void {
    for (const { participant, transaction, forMs } of bank!.coordinator!.inDoubt())
      if (forMs > 15_000) {
        this.cluster.stage.except("in-doubt-after-loss");
        bank!.coordinator!.decide({ participant, transaction }, "abort").catch(() => {});
      }
  }

  /** Stops all callers. The shards must then fall silent. */
  async fallSilent(): Promise<boolean> {
    const { cluster, operator } = this;
    const { stage, ids } = cluster;
    this.hasLoad = false;
    for (const consumer of this.consumers) consumer.isPaused = true;
    for (const id of ids)
      stage.world.on(id, (node) => {
        void node.work?.close();
        delete node.work;
      });
    const whyBusy = async (): Promise<string | undefined> => {
      const counts = await countMessages(cluster, () => operator.rest(idleMs));
      const busy = [...counts].filter(([text]) => text.startsWith("send service:"));
      const logs = ids.flatMap((id) => [...stage.world.node(id)!.replicas.values()]);
      if (busy.length > 0) return `the idle cluster sends ${busy.join(" and ")}`;
      return logs.every(({ log }) => log.inspect().isQuiet) ? undefined : "an idle shard is not quiet";
    };
    return this.demand(whyBusy);
  }

  /** Lets the callers and the consumers go on after a silence. */
  resume(): void {
    this.hasLoad = true;
    for (const consumer of this.consumers) consumer.isPaused = false;
  }

  /** In a silent cluster, `status` and `readLog` must agree with the replicas. */
  async checkAtRest(): Promise<void> {
    const { cluster, operator } = this;
    const { stage, ids, shards } = cluster;
    if (!(await this.fallSilent())) return;
    const check = async (id: NodeId, act: (node: Required<ShardNode>) => Promise<void>): Promise<void> => {
      const why = await operator.ask(id, act);
      if (why !== undefined) stage.violate("unexpected error", why);
    };
    for (const shard of shards)
      await check(pick(this.random, shard.voters), (node) => checkLog(cluster, node, shard));
    const asked = pick(this.random, ids);
    await check(asked, (node) => checkStatus(cluster, node, []));
    const down = ids.filter((id) => id !== asked && this.random.float() < 0.5);
    for (const id of down) stage.world.crash(id, "power");
    await check(asked, (node) => checkStatus(cluster, node, down));
  }
}
