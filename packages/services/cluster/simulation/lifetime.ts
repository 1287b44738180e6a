import { createMembership } from "@coterie/gossip";
import type { NodeId, Random } from "@coterie/host";
import { type Operation, pick, type RegisterCall, shuffle, World } from "@coterie/simulation";
import { type Cluster, startCluster } from "../src/index.ts";
import { suite } from "./cluster.suite.ts";

/** The result of one simulated cluster, from its first start to its end. */
export interface Lifetime {
  /** What went wrong; undefined if nothing did. */
  readonly violation: string | undefined;
  /** The faults and the nodes' decisions, with their virtual times. */
  readonly story: readonly string[];
  /** How often each kind of step has happened, and how many calls were answered. */
  readonly counts: Readonly<Record<string, number>>;
}

const ids: readonly NodeId[] = ["a", "b", "c", "d", "e", "f"];
const healMs = 120_000;

/**
 * Simulates a cluster under load. Its founders start in any order, or one node begins alone. Then nodes join, leave, crash, pause,
 * are cut off, fail for good and lose their disks. Founders keep their settings throughout. The cluster must heal itself, and its
 * history must be linearizable: a second cluster would answer reads without the first one's writes.
 */
export function runLifetime(seed: number, steps = 8): Promise<Lifetime> {
  return new Run(seed).run(steps);
}

class Violation extends Error {}

class Run {
  readonly #world: World<Cluster>;
  readonly #random: Random;
  readonly #story: string[] = [];
  readonly #counts: Record<string, number> = {};
  readonly #history: Operation<RegisterCall>[] = [];
  /** The nodes that should be running. */
  readonly #wanted: Set<NodeId> = new Set();
  readonly #founders: readonly NodeId[];
  #isAlone: boolean;

  constructor(seed: number) {
    this.#world = new World<Cluster>({
      seed,
      nodes: ids,
      network: { loss: seed % 3 === 0 ? 0.01 : 0, duplicate: 0.005, reorder: 0.005 },
      hints: seed % 2 === 0 ? { lateMs: 20, falseEveryMs: 5_000 } : undefined,
      start: (host) => {
        const membership = createMembership(host, { seeds: ids.map((id) => `sim://${id}`) });
        // The operator of a single founder removes this setting when adding nodes.
        const isFounder = this.#founders.includes(host.id) && (this.#founders.length > 1 || this.#isAlone);
        const founders = isFounder ? this.#founders : [];
        const log = (line: string): void => this.#note(`  ${host.id}: ${line}`);
        return startCluster(host, membership, { founders, steadyMs: 2_000, replaceAfterMs: 10_000, log });
      },
    });
    for (const id of ids) this.#world.crash(id);
    this.#random = this.#world.random.fork("lifetime");
    this.#isAlone = this.#random.float() < 0.3;
    this.#founders = shuffle(this.#random, ids).slice(0, this.#isAlone ? 1 : 3);
  }

  async run(steps: number): Promise<Lifetime> {
    let violation: string | undefined;
    try {
      for (let client = 0; client < 2; client++) this.#load();
      await this.#begin();
      for (let step = 0; step < steps; step++) await this.#step();
      await this.#heal();
      if (this.#random.float() < 0.3) await this.#loseMostDisks();
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      violation = error.message;
    }
    const [failure] = this.#world.failures;
    if (failure) violation = `${failure.node} ${failure.how}: ${(failure.error as Error).stack}`;
    violation = suite.workload.judge!(this.#history) ?? violation;
    if (!this.#history.some(({ input, outcome }) => input.op === "get" && outcome === "ok"))
      violation ??= "nothing was checked: no read was answered";
    this.#counts["answered calls"] = this.#history.filter(({ outcome }) => outcome === "ok").length;
    return { violation, story: this.#story, counts: this.#counts };
  }

  #note(text: string): void {
    this.#story.push(`${(this.#world.now / 1_000).toFixed(1)} s: ${text}`);
  }

  #did(kind: string, ...nodes: readonly NodeId[]): void {
    this.#counts[kind] = (this.#counts[kind] ?? 0) + 1;
    this.#note(`${kind}: ${nodes.join(", ")}`);
  }

  /** Makes one call now and then, at any node that has started. */
  #load(): void {
    const world = this.#world;
    world.at(world.now + this.#random.between(200, 2_000), () => this.#load());
    const started = ids.filter((id) => world.node(id));
    if (started.length === 0) return;
    world.on(pick(this.#random, started), async (cluster) => {
      const index = this.#history.length;
      const input = suite.workload.draw(this.#random, { client: 0, index });
      const call = { process: `c${index}`, input, invokedAt: world.now };
      this.#history.push({ ...call, outcome: "unknown" });
      try {
        const output = await suite.workload.perform(cluster, input, { timeoutMs: 5_000 });
        this.#history[index] = { ...call, outcome: "ok", output, completedAt: world.now };
      } catch (error) {
        if (suite.workload.hadNoEffect!(error))
          this.#history[index] = { ...call, outcome: "failed", completedAt: world.now };
      }
    });
  }

  /** Lets time pass: often milliseconds, sometimes up to `maxMs`. */
  #wait(maxMs: number): Promise<void> {
    return this.#world.runFor(maxMs ** this.#random.float());
  }

  #start(id: NodeId): void {
    this.#did("start", id);
    this.#wanted.add(id);
    this.#world.start(id);
  }

  #wipe(id: NodeId): void {
    this.#did("lost disk", id);
    this.#world.crash(id);
    this.#world.wipe(id);
  }

  async #begin(): Promise<void> {
    this.#note(`founders: ${this.#founders.join(", ")}`);
    const early = ids.filter((id) => !this.#founders.includes(id) && this.#random.float() < 0.2);
    const order = shuffle(this.#random, [...this.#founders, ...early]);
    for (const id of order) {
      this.#start(id);
      await this.#wait(6_000);
    }
    if (!this.#isAlone && this.#random.float() < 0.6) {
      const [lost, other] = shuffle(this.#random, this.#founders);
      if (this.#random.float() < 0.5) await this.#disturb(other!, () => this.#restartEmpty(lost!));
      else await this.#restartEmpty(lost!);
    }
    await this.#heal();
    this.#isAlone = false;
  }

  async #restartEmpty(id: NodeId): Promise<void> {
    this.#wipe(id);
    await this.#wait(15_000);
    this.#start(id);
  }

  /** Crashes, pauses or cuts off a node while something else happens, and for some time after that. */
  async #disturb(id: NodeId, during: () => Promise<void>): Promise<void> {
    const world = this.#world;
    const kind = pick(this.#random, ["crash", "pause", "cut"]);
    this.#did(kind, id);
    const mend =
      kind === "cut"
        ? world.partition(
            [id],
            ids.filter((other) => other !== id),
          )
        : () => {};
    if (kind === "crash") world.crash(id, pick(this.#random, ["power", "process"] as const));
    if (kind === "pause") world.pause(id);
    await during();
    await this.#wait(30_000);
    this.#note(`${id} is back`);
    mend();
    world.resume(id);
    if (this.#wanted.has(id)) world.start(id);
  }

  async #step(): Promise<void> {
    const random = this.#random;
    const [one, other = one] = shuffle(random, [...this.#wanted]) as [NodeId, NodeId?];
    const unused = ids.filter((id) => !this.#wanted.has(id));
    const kind = random.float();
    if (unused.length > 0 && (this.#wanted.size < 3 || kind < 0.15)) this.#start(pick(random, unused));
    else if (kind < 0.35) await this.#disturb(one, () => this.#wait(5_000));
    else if (kind < 0.42) await this.#disturb(one, () => this.#disturb(other!, async () => {}));
    else if (kind < 0.5) await this.#restartAll();
    else {
      // Data survives the loss of one voter at a time.
      const voters = await this.#heal();
      if (kind < 0.65) await this.#disturb(other!, () => this.#restartEmpty(one));
      else if (kind < 0.72) await this.#restartEmpty(one);
      else if (kind < 0.8) await this.#loseSpares(voters);
      else if (this.#wanted.size === 3) this.#start(pick(random, unused));
      else if (kind < 0.9) await this.#failForGood(one);
      else await this.#remove(one, other!);
    }
    await this.#wait(8_000);
  }

  async #restartAll(): Promise<void> {
    this.#did("power failure", ...this.#wanted);
    for (const id of this.#wanted) this.#world.crash(id);
    for (const id of shuffle(this.#random, [...this.#wanted])) {
      await this.#wait(5_000);
      this.#world.start(id);
    }
  }

  /** All nodes without a vote, which may be founders, start with empty disks and cannot reach the voters for a while. */
  async #loseSpares(voters: readonly NodeId[]): Promise<void> {
    const spares = ids.filter((id) => !voters.includes(id));
    // If all founders are empty and reach no member, they cannot know that a cluster exists.
    const kept = this.#founders.find((id) => this.#founders.every((one) => spares.includes(one)) && id);
    const lost = spares.filter((id) => id !== kept);
    const mend = this.#world.partition(voters, spares);
    for (const id of lost) this.#wipe(id);
    for (const id of lost) this.#start(id);
    await this.#wait(20_000);
    mend();
  }

  async #failForGood(id: NodeId): Promise<void> {
    this.#did("failure for good", id);
    this.#world.crash(id);
    if (this.#random.float() < 0.5) this.#world.wipe(id);
    this.#wanted.delete(id);
  }

  async #remove(id: NodeId, caller: NodeId): Promise<void> {
    const isSelf = this.#random.float() < 0.5;
    this.#did(isSelf ? "leave" : "remove", id);
    await this.#call(isSelf ? id : caller, `remove ${id}`, (cluster) => cluster.remove(id));
    this.#world.crash(id);
    this.#wanted.delete(id);
    if (this.#random.float() < 0.5) this.#world.wipe(id);
  }

  /** The cluster may stop, but must not begin again without its data. */
  async #loseMostDisks(): Promise<void> {
    const kept = this.#founders.length > 1 ? pick(this.#random, this.#founders) : undefined;
    // A founder without data that is up cannot prevent a second cluster.
    if (kept === undefined) return;
    this.#did("loss of most disks, but not of", kept);
    this.#world.crash(kept);
    for (const id of ids) if (id !== kept) this.#wipe(id);
    for (const id of ids) if (id !== kept) this.#start(id);
    await this.#world.runFor(10_000);
    if (!this.#wanted.has(kept)) return;
    this.#start(kept);
    await this.#world.runFor(15_000);
  }

  async #call(id: NodeId, what: string, act: (cluster: Cluster) => Promise<void>): Promise<void> {
    let outcome: { readonly error?: unknown } | undefined;
    this.#world.on(id, (cluster) =>
      act(cluster).then(
        () => (outcome = {}),
        (error: unknown) => (outcome = { error }),
      ),
    );
    await this.#world.until(() => outcome !== undefined, 2 * healMs);
    if (outcome === undefined || "error" in outcome)
      throw new Violation(`${what} at ${id} failed: ${outcome?.error ?? "no answer"}`);
  }

  /** Waits until all nodes are ready, and all groups have the same running voters. Returns them. */
  async #heal(): Promise<readonly NodeId[]> {
    const world = this.#world;
    const wanted = [...this.#wanted];
    const views = (): string[] =>
      wanted.flatMap((id) => {
        const { cluster, store } = world.node(id)?.status().groups ?? {};
        return [cluster, store].map((group) =>
          group && !group.isChanging ? group.voters.toSorted().join() : "",
        );
      });
    const isHealed = (): boolean => {
      const [first, ...rest] = views();
      const voters = first!.split(",");
      const isFull =
        voters.length === (wanted.length < 3 ? 1 : 3) && voters.every((id) => wanted.includes(id));
      return isFull && rest.every((view) => view === first);
    };
    const deadline = world.now + healMs;
    do {
      while (!isHealed()) {
        if (world.now > deadline) throw new Violation(`${wanted} did not heal: ${views().join(" | ")}`);
        await world.runFor(500);
      }
      for (const id of wanted)
        await this.#call(id, "ready", (cluster) => cluster.ready({ timeoutMs: healMs }));
    } while (!isHealed());
    return views()[0]!.split(",");
  }
}
