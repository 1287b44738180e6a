import type { NodeId } from "@coterie/host";
import { calmDisk, calmNetwork, type Pair, type Plan, pick, type Step, shuffle } from "@coterie/simulation";
import { isDiskFull } from "@coterie/storage/errors";
import { play } from "@coterie/test-support/drills/drill";
import type { ClusterStatus } from "../../src/index.ts";
import { audit, auditNumbers } from "../workload/audit.ts";
import type { Call } from "../workload/calls.ts";
import { burst } from "./bursts.ts";
import { type Deployment, Violation } from "./deployment.ts";
import { loseTwice, recover, restore, survivors } from "./endings.ts";
import { auditFinishedIds } from "./finished-ids.ts";
import { type Incident, incidents, refusals } from "./incidents.ts";
import { avoidKnownFaults, isHalfGrown } from "./known-faults.ts";
import { procedures } from "./procedures.ts";
import {
  backupCatchesUp,
  callsSucceed,
  clientsLeave,
  countsReturn,
  nodesHeal,
  workEnds,
} from "./progress.ts";
import { retentionMs, retentionOf, thinLink } from "./settings.ts";
import { auditTokens } from "./tokens.ts";
import { isRefusal, leaseMs } from "./windows.ts";

const generations = 3;
/** Each wait has its own limit. This one catches a call that ignores its timeout. */
const lifeMsMax = 900_000;

/** The most that a step moves a wall clock. */
const gainOf = (step: Step): number => (step.do === "jump" ? step.byMs : step.do === "drift" ? 500 : 0);
/** A clock that stops during a pause jumps ahead when the clocks are set. */
const lagOf = (step: Step): number => (step.do === "pause" && step.stopped ? step.forMs : 0);

/** The phases of one world, from the first start of its cluster to the audit of the restored one. */
export class Life {
  readonly #deployment: Deployment;
  readonly #plan: Plan<Call | Incident>;
  /** The last status of each node, also if it is down. */
  readonly #statuses: Map<NodeId, ClusterStatus> = new Map();
  /** The indexes of the snapshots that were seen, by node and group. */
  readonly #snapshots: Map<string, Set<number>> = new Map();
  readonly #steps: Promise<unknown>[] = [];
  #phase = "storm";
  #hasChangedMembers = false;

  constructor(deployment: Deployment, plan: Plan<Call | Incident>) {
    this.#deployment = deployment;
    this.#plan = plan;
  }

  async run(): Promise<void> {
    const { world, stage, clients, settings } = this.#deployment;
    const thin = settings.links === "thin" && thinLink;
    if (thin) world.network.remodel(world.ids, { ...this.#plan.network, ...thin });
    // TCP hides lost packets from a client. Its connections are cut instead.
    const reliable = { ...calmNetwork, delay: this.#plan.network.delay, ...thin };
    for (const client of clients) for (const id of world.ids) world.network.remodel([client, id], reliable);
    if (settings.startMs > 0 && settings.startMs < this.#plan.durationMs) this.#startCalmly();
    this.#deployment.mayBeFull = this.#plan.steps.some((step) => step.do === "disk-full");
    for (const step of this.#plan.steps)
      if (step.do === "call")
        world.at(step.atMs, () =>
          this.#steps.push(this.#take(step.call, step.node).catch((error) => this.#fail(error))),
        );
    this.#copyFolders();
    for (const step of this.#plan.steps) this.#deployment.skewMs += Math.abs(gainOf(step)) + lagOf(step);
    if (settings.largeBurst === "at a fault") this.#steps.push(this.#burstAtFault());
    await play(stage, () => this.#live().catch((error) => this.#fail(error)), lifeMsMax);
  }

  /** Many copies are from before the cluster or its services began. */
  #copyFolders(): void {
    const { world, nodes, copies } = this.#deployment;
    const random = world.random.fork("copies");
    for (const id of nodes)
      world.at(Math.floor(this.#plan.durationMs ** random.float()), () => copies.set(id, world.backUp(id)));
  }

  /** The links and disks get their drawn faults only when the plan's steps begin. */
  #startCalmly(): void {
    const { world, settings, nodes, stage } = this.#deployment;
    const pairs = world.ids.flatMap((id, i) => world.ids.slice(0, i).map((other): Pair => [other, id]));
    const models = pairs.map((pair) => world.network.conditionOf(pair)!.model);
    world.network.remodel(world.ids, calmNetwork);
    for (const id of world.ids) world.platter(id).model = calmDisk;
    world.at(settings.startMs, () => {
      for (const [i, pair] of pairs.entries()) world.network.remodel(pair, models[i]!);
      for (const id of world.ids) world.platter(id).model = this.#plan.disk;
      if ([...nodes, "web", "worker"].every((id) => world.node(id)?.application))
        stage.count("start before the faults");
    });
  }

  #fail(error: Error): void {
    const [kind, text] =
      error instanceof Violation ? [error.kind, error.message] : ["unexpected error", error.stack];
    this.#deployment.stage.violate(kind, `${this.#phase}: ${text}`);
  }

  #begin(phase: string): void {
    this.#phase = phase;
    this.#deployment.note("phase", phase);
  }

  async #live(): Promise<void> {
    const deployment = this.#deployment;
    const { procedure, ending, largeBurst } = deployment.settings;
    this.#observe();
    const storm = deployment.windows.open("storm", (_, error) => deployment.mayBeFull || !isRefusal(error));
    await deployment.sleep(this.#plan.durationMs);
    if (this.#plan.livenessMs === 0) return;
    this.#begin("healthy majority");
    this.#setClocks();
    await this.#serveWithMajority();
    this.#begin("healing");
    await this.#healAll();
    deployment.world.network.remodel(deployment.world.ids, calmNetwork);
    deployment.isCalm = true;
    // The procedure waits, so that the storm excuses none of its failures.
    await deployment.sleep(leaseMs);
    storm[Symbol.dispose]();
    deployment.mayBeFull = false;
    this.#begin(procedure);
    await procedures[procedure](deployment);
    await nodesHeal(deployment);
    this.#begin("generations");
    await this.#completeGenerations();
    this.#begin("burst");
    const caller = pick(deployment.random, [deployment.nodes[0]!, deployment.nodes.at(-1)!, "web"]);
    await burst(deployment, caller, largeBurst === "when calm" ? "large" : "small");
    await this.#audit();
    if (ending === "twice" || (ending === "after recovery" && survivors(deployment).length > 0)) {
      this.#begin(ending === "twice" ? "first restore" : "recovery");
      await (ending === "twice" ? restore(deployment, "r2", ending) : recover(deployment));
      await this.#audit();
    }
    this.#begin(`restore (${ending})`);
    await (ending === "second loss" ? loseTwice(deployment) : restore(deployment, "r1", ending));
    await this.#audit();
    await backupCatchesUp(deployment);
    this.#begin("shutdown");
    await clientsLeave(deployment);
    await deployment.stop("r1", "close");
  }

  /** Takes a step of the plan. It has random numbers of its own, so that it stays the same when other steps are removed. */
  async #take({ op, id }: Call | Incident, node: NodeId): Promise<unknown> {
    const deployment = this.#deployment;
    const { world } = deployment;
    const random = world.random.fork(`step ${id}`);
    if (op in incidents) {
      deployment.did(op, node);
      this.#hasChangedMembers ||= op === "change the members";
      return incidents[op as Incident["op"]](deployment, node, random).catch((error: Error) => {
        deployment.note(node, `${op}: ${error}`);
        const isRefused = refusals[op as Incident["op"]] === error.name;
        if (error instanceof Violation || !(deployment.isTransient(error) || isRefused)) throw error;
        if (isRefused) deployment.stage.except("refused-incident");
      });
    }
    const caller = op === "edit" ? node : pick(random, [node, node, "web", "worker"]);
    if (random.float() < 0.25)
      world.at(world.now + 40 * random.float() ** 2, () =>
        world.on(caller, ({ cutConnections }) => cutConnections?.()),
      );
    return deployment.call(caller, { op: op as Call["op"], id });
  }

  async #burstAtFault(): Promise<void> {
    const deployment = this.#deployment;
    const { world, nodes } = deployment;
    const random = world.random.fork("burst");
    const times = this.#plan.steps.flatMap((step) => (step.do === "call" ? [] : step.atMs));
    const caller = pick(random, [...nodes, "web"]);
    await deployment.sleep(
      Math.max(0, pick(random, [...times, this.#plan.durationMs]) - 200 ** random.float()),
    );
    await burst(deployment, caller, "large");
  }

  #heal(ids: readonly NodeId[]): void {
    const { stage, world, settings } = this.#deployment;
    stage.heal(ids);
    if (settings.links === "thin") world.network.remodel(ids, thinLink);
  }

  #observe(): void {
    const deployment = this.#deployment;
    const { world } = deployment;
    world.at(world.now + 500, () => this.#observe());
    // The simulator would allow this.
    for (const { node, error } of world.failures)
      if (isDiskFull(error))
        this.#fail(new Violation("stop on a full disk", `${node}: ${(error as Error).stack}`));
    for (const id of deployment.nodes) {
      const status = deployment.status(id);
      if (status) this.#statuses.set(id, status);
      for (const [group, { snapshotIndex }] of Object.entries(status?.groups ?? {}))
        if (snapshotIndex > 0)
          this.#snapshots.set(
            `${id} ${group}`,
            (this.#snapshots.get(`${id} ${group}`) ?? new Set<number>()).add(snapshotIndex),
          );
    }
  }

  /** Sets all wall clocks to a time that none has reached. Delays that follow a wrong clock would otherwise look like stuck work. */
  #setClocks(): void {
    const aheadMs = this.#plan.steps.reduce((sum, step) => sum + Math.max(0, gainOf(step)), 0);
    this.#deployment.setClocks(Date.parse(this.#deployment.settings.date) + aheadMs);
  }

  async #healAll(): Promise<void> {
    const deployment = this.#deployment;
    deployment.keptDown.clear();
    this.#heal(deployment.world.ids);
    this.#setClocks();
    await Promise.all(this.#steps);
    await nodesHeal(deployment);
  }

  /** As many nodes as can fail while every group keeps a majority, in the view of every node. */
  #drawMinority(): NodeId[] {
    const { nodes, random, rebuilding, settings } = this.#deployment;
    const groups = nodes.flatMap((id) =>
      Object.entries((this.#deployment.status(id) ?? this.#statuses.get(id))?.groups ?? {}),
    );
    const minority: NodeId[] = [];
    for (const id of rebuilding ? [rebuilding] : shuffle(random, nodes)) {
      const more = [...minority, id];
      const keepsMajority = (voters: readonly NodeId[], joining: readonly NodeId[] = []): boolean =>
        2 * [...voters, ...joining].filter((one) => more.includes(one)).length < Math.max(1, voters.length);
      // The learner of a shard is about to replace a voter.
      const isSafe = groups.every(([name, { voters, learners }]) =>
        keepsMajority(voters, settings.shards > 1 && name.startsWith("store") ? learners : []),
      );
      if (keepsMajority(nodes) && isSafe) minority.push(id);
    }
    return minority;
  }

  async #serveWithMajority(): Promise<void> {
    const deployment = this.#deployment;
    const { world, settings } = deployment;
    // Founding needs all founders, and nodes that come and go change what a majority is.
    if (this.#hasChangedMembers || deployment.nodes.some((id) => !this.#statuses.has(id)))
      await this.#healAll();
    else if (!settings.meetsKnownFaults && isHalfGrown(deployment)) {
      deployment.did("avoid a known fault");
      await this.#healAll();
    }
    // A known issue: the backup gets a gap if it needs entries that only the first node of a grown cluster has.
    if (deployment.founders.length === 0 && !settings.meetsKnownFaults) await backupCatchesUp(deployment);
    const minority = this.#drawMinority();
    const majority = deployment.nodes.filter((id) => !minority.includes(id));
    deployment.note("operator", `[${minority}] are ${settings.minority}`);
    this.#heal(world.ids.filter((id) => !minority.includes(id)));
    if (settings.minority === "unchanged" && !settings.meetsKnownFaults)
      avoidKnownFaults(deployment, minority);
    for (const id of minority) {
      const how = settings.minority;
      if (how === "down") {
        deployment.keptDown.add(id);
        world.crash(id);
      }
      if (how === "paused") world.pause(id);
      if (how === "cut off" || how === "deaf") world.cut(majority.map((other): Pair => [other, id]));
      if (how === "cut off" || how === "mute") world.cut(majority.map((other): Pair => [id, other]));
    }
    await callsSucceed(deployment, majority);
    await Promise.all([workEnds(deployment, majority[0]!), backupCatchesUp(deployment, majority)]);
  }

  #completeGenerations(): Promise<void> {
    const deployment = this.#deployment;
    const snapshotsOf = (group: string): number =>
      Math.max(0, ...[...this.#snapshots].map(([name, { size }]) => (name.includes(group) ? size : 0)));
    return deployment.until("no generations", async () => {
      const counts = [snapshotsOf("store"), snapshotsOf("queues"), deployment.bucket.bases.length];
      if (retentionOf(deployment.settings) > retentionMs) counts.pop();
      if (Math.min(counts[0]!, counts[1]!) < generations) await callsSucceed(deployment);
      return Math.min(...counts) >= generations
        ? undefined
        : `the store, the queues and the backup have had ${counts} copies`;
    });
  }

  /** Every node, and a client, must show the effects of all calls. */
  async #audit(): Promise<void> {
    const deployment = this.#deployment;
    const { nodes } = deployment;
    await workEnds(deployment, nodes[0]!);
    await auditFinishedIds(deployment);
    await countsReturn(deployment);
    deployment.windows.forgetClosed();
    await auditTokens(deployment);
    for (const id of [...nodes, "web"]) {
      const contents = await deployment.on(id, async ({ application, node }) => {
        const documents = await node?.documents();
        await documents?.synchronize();
        const edits = (await documents?.use("notes", String))?.split(" ").slice(0, -1).map(Number);
        return { ...(await application.read(deployment.lastId)), ...(edits && { edits }) };
      });
      const wrong = [...audit(deployment.history, contents), ...auditNumbers(deployment.told)];
      if (wrong.length > 0) throw new Violation("audit", `on ${id}: ${wrong.slice(0, 10).join("\n")}`);
    }
  }
}
