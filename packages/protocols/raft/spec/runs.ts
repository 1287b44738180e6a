// Seeded runs of the real members in the simulator, with the faults and the operator's calls that group.pml describes.
import type { NodeId, Random } from "@coterie/host";
import { type Command, Registers } from "@coterie/log-engine/contract";
import { sleepUntil } from "@coterie/node-kit";
import { openConsensus } from "@coterie/replication/internal";
import { World } from "@coterie/simulation";
import type { Step } from "@coterie/test-support/spin";
import { createRaft, FirstMembersError, type Raft, recoverQuorum } from "../src/index.ts";
import { ids } from "./numbers.ts";
import { Recorder } from "./recorder.ts";

export { kinds, rareKinds } from "./recorder.ts";

type Member = Raft<Command, boolean, string, number | null>;

const group = "registers";
const electionTimeoutMs = 200;
const actionsPerRun = 40;
const instant = { minMs: 0, meanMs: 0.000_1 };

/** Each run has the faults of the network, and one of these lists. */
const themes = [
  ["wipe", "wipe", "exchange"],
  ["backUp", "restore", "restoreAll", "restoreLeader", "wipe", "adoptAll"],
  ["wipe", "exchange", "backUp", "restore"],
  ["exchange", "adoptAll"],
  ["recover", "recover", "wipe", "exchange"],
] as const;
const always = ["write", "write", "crash", "start", "start", "isolate", "deafen", "heal", "heal"] as const;

class Run {
  readonly recorder = new Recorder();
  readonly world: World<Member>;
  readonly random: Random;
  /** The voters in each node's options. */
  readonly #lists = new Map<NodeId, readonly NodeId[]>();
  readonly #backups = new Map<NodeId, ReturnType<World<Member>["backUp"]>>();
  readonly #cuts: (() => void)[] = [];
  /** The nodes that have not opened the group yet. They begin another one first, and so have a founders' record. */
  readonly unopened: Set<NodeId> = new Set();
  readonly #hasMisfit: boolean;
  #isRecovered = false;

  constructor(seed: number) {
    this.world = new World<Member>({
      seed,
      nodes: ids,
      network: {
        delay: { minMs: 1, meanMs: seed % 4 === 0 ? 30 : 4 },
        loss: 0.03,
        duplicate: 0.02,
        reorder: 0.05,
      },
      disk: { read: instant, write: instant, sync: instant },
      start: async (host) => {
        if (this.recorder.beginnings.get(host.id) === "recover")
          await recoverQuorum(host.disk, { group, id: host.id, acceptLoss: true });
        const options = {
          voters: this.#lists.get(host.id)!,
          electionTimeoutMs,
          heartbeatIntervalMs: 40,
          // Each start reads a whole segment.
          journalSegmentBytes: 131_072,
          commandBytesMax: 16_384,
        };
        if (this.unopened.has(host.id)) {
          const earlier = await createRaft(host, {
            ...options,
            group: "earlier",
            stateMachine: new Registers(),
          });
          await sleepUntil(host.clock, host.clock.now() + 15 * electionTimeoutMs);
          await earlier.close();
          this.unopened.delete(host.id);
        }
        const member = await openConsensus(host, this.recorder.protocol, {
          ...options,
          group,
          stateMachine: new Registers(),
        });
        member.on("lost-disk", () => {});
        return member;
      },
    });
    this.random = this.world.random.fork("operator");
    const first = ids.slice(0, [2, 3, 3, 3, 3, 1][seed % 6]);
    for (const id of ids) this.#lists.set(id, first.includes(id) ? first : []);
    // This node has other first voters than the rest.
    this.#hasMisfit = seed % 7 === 0;
    if (this.#hasMisfit) this.#lists.set("n4", ["n1", "n4"]);
    if (seed % 4 === 2) for (const id of ids) this.unopened.add(id);
  }

  get hasFailed(): boolean {
    return this.world.failures.some(({ error }) => !(error instanceof FirstMembersError));
  }

  /** The specification takes everything but the role as durable, so a node stops only when it has nothing to write. */
  async #isIdle(id: NodeId): Promise<boolean> {
    const isDurable = (): boolean => {
      const is = this.world.node(id)?.inspect();
      return is?.hardStateIsDurable === true && is.stableIndex === is.log.lastIndex;
    };
    return this.world.isUp(id) && this.world.until(isDurable, 1_000);
  }

  #onLeader(call: (leader: Member) => Promise<unknown>): void {
    for (const id of ids)
      if (this.world.node(id)?.status().role === "leader")
        this.world.on(id, (leader) => void call(leader).catch(() => {}));
  }

  write(): void {
    this.#onLeader((leader) => leader.propose({ key: "key", value: 1 }));
  }

  async crash(id: NodeId): Promise<void> {
    if (await this.#isIdle(id)) this.world.crash(id);
  }

  start(): void {
    for (const id of ids) this.#start(id);
  }

  /** A node that has stopped with an error may have lost what it was writing. */
  #start(id: NodeId): void {
    if (!this.world.failures.some(({ node }) => node === id)) this.world.start(id);
  }

  isolate(id: NodeId): void {
    const others = ids.filter((other) => other !== id);
    this.#cuts.push(this.world.partition([id], others));
  }

  /** The node still sends messages, but receives none. */
  deafen(id: NodeId): void {
    this.#cuts.push(this.world.cut(ids.map((other) => [other, id])));
  }

  heal(): void {
    for (const lift of this.#cuts.splice(0)) lift();
  }

  async wipe(id: NodeId): Promise<void> {
    await this.crash(id);
    this.world.wipe(id);
    this.#backups.delete(id);
    // Without a list, n1 would found a second group with the misfit.
    const mayJoin = this.#isRecovered || (!this.#hasMisfit && this.random.between(0, 2) === 0);
    if (mayJoin) this.#lists.set(id, []);
    this.recorder.beginnings.set(id, "wipe");
    this.#start(id);
  }

  /** Makes a node a voter, instead of `id` if that is one. */
  exchange(id: NodeId): void {
    this.#onLeader(async (leader) => {
      const { voters } = leader.status();
      const joining = ids.find((one) => !voters.includes(one))!;
      if (voters.includes(id) && voters.length > 1) return leader.replace(id, joining);
      await leader.addLearner(joining).catch(() => {});
      return leader.promote(joining);
    });
  }

  async backUp(): Promise<void> {
    for (const id of ids)
      if ((await this.#isIdle(id)) && !this.world.node(id)!.inspect().isUnconfirmed)
        this.#backups.set(id, this.world.backUp(id));
  }

  async restore(id: NodeId): Promise<void> {
    const backup = this.#backups.get(id);
    if (backup === undefined) return this.backUp();
    await this.crash(id);
    this.world.restore(id, backup);
    this.recorder.beginnings.set(id, "restore");
    this.#start(id);
  }

  async restoreAll(): Promise<void> {
    if (this.#backups.size === 0 || this.random.between(0, 1) === 0) return;
    for (const id of ids) await this.crash(id);
    for (const id of ids) await this.restore(id);
  }

  async adoptAll(): Promise<void> {
    if (this.world.failures.length > 0) return;
    for (const id of ids) await this.crash(id);
    for (const id of ids) this.world.crash(id);
    // The hosts of an adopted cluster refuse the earlier ones, and so their late messages.
    await this.world.runFor(5 * electionTimeoutMs);
    for (const id of ids) {
      this.world.adopt(id);
      this.recorder.beginnings.set(id, "adopt");
    }
    this.start();
  }

  /** Restores a former leader from a backup whose last entry was never committed. */
  async restoreLeader(): Promise<void> {
    const id = ids.find((one) => this.world.node(one)?.status().role === "leader");
    if (id === undefined) return;
    this.isolate(id);
    this.write();
    await this.world.runFor(3 * electionTimeoutMs);
    await this.backUp();
    this.heal();
    await this.world.runFor(electionTimeoutMs);
    await this.restore(id);
  }

  /** The other nodes go on as if nothing had happened, until they are wiped. */
  async recover(id: NodeId): Promise<void> {
    const is = (await this.#isIdle(id)) ? this.world.node(id)!.inspect() : undefined;
    if (this.#isRecovered || !is?.members.isVoter(id) || is.log.lastIndex === 0) return;
    this.#isRecovered = true;
    this.world.crash(id);
    this.recorder.beginnings.set(id, "recover");
    this.#start(id);
  }
}

/** The steps of one run. */
export async function record(seed: number): Promise<Step[]> {
  const run = new Run(seed);
  const { world, random, recorder } = run;
  const actions = [...always, ...themes[seed % themes.length]!];
  await world.until(() => run.unopened.size === 0, 60_000);
  await world.runFor(1);
  for (
    let i = 0;
    i < actionsPerRun && !recorder.numbers.areUsedUp && !recorder.hasEnded && !run.hasFailed;
    i++
  ) {
    await run[actions[random.between(0, actions.length - 1)]!](ids[random.between(0, ids.length - 1)]!);
    await world.run(world.now + 1 + 5 * electionTimeoutMs * random.float() ** 2, () => run.hasFailed);
  }
  if (run.hasFailed && !recorder.hasEnded) recorder.steps.push(["fail"]);
  return recorder.steps;
}
