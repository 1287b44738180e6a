// The fault model. The operator ships and rolls back releases at any time, also while the members change. It changes one member at
// a time, once the others are ready, and never gives up a majority of the folders of a group that has begun.
// It empties, restores and adopts folders, and mostly keeps `founds: true`. It moves several nodes at once, and ships releases whose new part throws.
// After a rollback, it replaces folders and drops groups, whose names the next release uses again.
import type { NodeId, Random } from "@coterie/host";
import { pick, type Stage, simulatedAddress } from "@coterie/simulation";
import { type Fault, founders, lastRelease, type Machines, namesAfter, type StackNode } from "./machines.ts";

const faults: readonly Fault[] = ["before its groups", "after its groups"];

export class Operator {
  /** The release that new processes get. */
  release = 0;
  /** The bug in that release, if it has one. */
  fault: Fault | undefined;
  /** The node whose removal has begun and not finished. */
  leaving: NodeId | undefined;
  readonly #machines: Machines;
  #hasAdopted = false;
  /** The latest backup of each node. */
  readonly #backups: Map<NodeId, { disk: ReturnType<Stage<StackNode>["world"]["backUp"]>; folder: object }> =
    new Map();

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  async rest(ms: number): Promise<void> {
    const { stage } = this.#machines;
    await stage.world.run(stage.world.now + ms, () => stage.stop());
  }

  /** Makes a call on a node. Returns why it has failed, or undefined. */
  async ask(id: NodeId, act: (node: Required<StackNode>) => Promise<unknown>): Promise<string | undefined> {
    const { world } = this.#machines.stage;
    const node = world.node(id);
    if (node?.stack === undefined) return `${id} is down`;
    let ending: { readonly why?: string } | undefined;
    world.on(id, () =>
      act(node as Required<StackNode>).then(
        () => (ending = {}),
        (error: unknown) => (ending = { why: `${id}: ${error}` }),
      ),
    );
    await world.until(() => ending !== undefined || world.node(id) !== node, 40_000);
    return ending === undefined ? `${id} has not answered` : ending.why;
  }

  async whyUnready(ids: readonly NodeId[]): Promise<string | undefined> {
    for (const id of ids) {
      const why = await this.ask(id, async ({ stack, counters }) => {
        await stack.checkReady({ timeoutMs: 900 });
        if (counters.get("a")!.inspect().isUnconfirmed)
          this.#machines.stage.violate(
            "ready without a vote",
            `${id} is ready, but its folder does not count`,
          );
      });
      if (why !== undefined) return why;
    }
    return undefined;
  }

  async becomeReady(ids: readonly NodeId[], withinMs: number): Promise<boolean> {
    const { stage } = this.#machines;
    for (
      const endMs = stage.world.now + withinMs;
      stage.world.now < endMs && !stage.stop();
      await this.rest(300)
    )
      if ((await this.whyUnready(ids)) === undefined) return true;
    return false;
  }

  /** Starts a node again, with the current release. */
  deploy(id: NodeId, what = "deploy"): void {
    const { stage, all } = this.#machines;
    Object.assign(all.get(id)!, { release: this.release, fault: this.fault });
    stage.count(what);
    stage.world.trace?.add({
      what: "note",
      node: id,
      text: `${what}, with ${this.fault ? "faulty " : ""}release ${this.release}`,
    });
    stage.world.crash(id, "process");
    if (what === "replace") stage.world.wipe(id);
    stage.world.start(id);
  }

  /** The nodes that run another release or build than the current one. */
  get outdated(): NodeId[] {
    const { all, ids } = this.#machines;
    return ids.filter((id) => all.get(id)!.release !== this.release || all.get(id)!.fault !== this.fault);
  }

  /** Moves some or all nodes to the current release. */
  async roll(random: Random): Promise<void> {
    const [stops, waits] = [random.float() < 0.4, random.float() < 0.5];
    for (const id of this.outdated) {
      this.deploy(id);
      if (waits) await this.becomeReady([id], 5_000);
      if (stops && random.float() < 0.5) return;
    }
  }

  /** Ships the correction of a faulty release, or else the next release, which may be faulty. */
  ship(random: Random): Promise<void> {
    const isNext = this.fault === undefined && this.release < lastRelease;
    if (isNext) this.release++;
    this.fault = isNext && random.float() < 0.4 ? pick(random, faults) : undefined;
    return this.roll(random);
  }

  /** Ships the next release to all nodes, with a faulty part. */
  shipFault(random: Random): void {
    if (this.fault !== undefined || this.release === lastRelease) return;
    this.release++;
    this.fault = pick(random, faults);
    for (const id of this.outdated) this.deploy(id);
  }

  rollBack(random: Random): Promise<void> {
    if (this.release > 0) this.#machines.stage.count("rollback");
    this.release = Math.max(0, this.release - 1);
    this.fault = undefined;
    return this.roll(random);
  }

  /** Lets a release with a new group run on all nodes for a while, and then rolls it back on all but `except`. */
  async #tryRelease(except?: NodeId): Promise<void> {
    const { ids, stage } = this.#machines;
    // A failed part leaves its groups absent too.
    if (this.fault !== undefined) return;
    this.release = Math.max(1, this.release);
    for (const id of this.outdated) this.deploy(id);
    await this.becomeReady(ids, 3_000);
    await this.rest(1_500);
    this.release--;
    stage.count("rollback");
    for (const id of ids) if (id !== except) this.deploy(id);
  }

  async replaceAfterRollback(random: Random): Promise<void> {
    await this.#tryRelease();
    await this[pick(random, ["replace", "replace", "restore", "add", "remove"] as const)](random);
    await this.rest(1_500);
  }

  /** Drops the groups that the release lacks, often while one node is down with the release that has them. */
  async drop(random: Random): Promise<void> {
    const { ids, stage, groups } = this.#machines;
    const down = random.float() < 0.6 ? pick(random, ids) : undefined;
    if (this.release > 0 || groups.size <= 2) await this.#tryRelease(down);
    this.#machines.paused = down;
    if (down) stage.world.crash(down, "power");
    const others = ids.filter((id) => id !== down);
    await this.rest(1_000);
    for (const name of namesAfter(this.release)) {
      const known = [...groups.values()].filter((one) => one.name === name);
      if (known.length === 0) continue;
      for (const one of known) one.drop ??= "tried";
      if (await this.ask(pick(random, others), ({ stack }) => stack.drop(name))) break;
      for (const one of known) one.drop = "done";
      stage.count("drop");
    }
    this.#machines.paused = undefined;
    if (down === undefined) return;
    // A node that is cut off cannot ask for drops before it opens its groups.
    const heal = random.float() < 0.5 ? stage.world.partition([down], others) : undefined;
    stage.world.crash(down, "process");
    stage.world.start(down);
    await this.rest(1_000);
    heal?.();
  }

  async #mayChange(except?: NodeId): Promise<boolean> {
    const others = this.#machines.ids.filter((id) => id !== except);
    return this.leaving === undefined && (await this.becomeReady(others, 4_000));
  }

  async add(random: Random): Promise<void> {
    const { all, stage } = this.#machines;
    const id = stage.world.ids.find((one) => !all.has(one));
    if (id === undefined || !(await this.#mayChange())) return;
    all.set(id, {
      release: this.release,
      founds: random.float() < 0.7,
      listsAll: true,
      folder: {},
      life: {},
    });
    this.deploy(id, "add");
  }

  async replace(random: Random): Promise<void> {
    const { ids } = this.#machines;
    const id = pick(random, ids);
    if (ids.length < 3 || !(await this.#mayChange(id)) || !this.#machines.canSpare(id)) return;
    this.#empty(id, random);
    if (id !== this.#machines.seed && random.float() < 0.5) this.#giveAddress(id, random);
    this.deploy(id, "replace");
  }

  #empty(id: NodeId, random: Random): void {
    const { all, ids } = this.#machines;
    // The founders alone would look like a new cluster once all have lost their folders.
    const listsAll = ids.join() !== founders.join() || !founders.includes(id);
    Object.assign(all.get(id)!, { folder: {}, life: {}, founds: random.float() < 0.7, listsAll });
  }

  backUp(random: Random): void {
    const { ids, all, stage } = this.#machines;
    const id = pick(random, ids);
    // A copy from before an adoption would stop its node. A group is adopted only once it runs again.
    if (this.#hasAdopted) return;
    this.#backups.set(id, { disk: stage.world.backUp(id), folder: all.get(id)!.folder });
  }

  /** Puts an older copy in the place of one folder. */
  async restore(random: Random): Promise<void> {
    const { ids, all, stage } = this.#machines;
    const id = pick(random, ids);
    const backup = this.#backups.get(id);
    if (!backup || ids.length < 3 || !(await this.#mayChange(id)) || !this.#machines.canSpare(id)) return;
    stage.world.crash(id, "process");
    stage.world.restore(id, backup.disk);
    Object.assign(all.get(id)!, { folder: backup.folder, life: {}, listsAll: true });
    this.deploy(id, "restore");
  }

  /** All nodes but one start with empty folders, while that one is down. They must take no write. Then all get copies of their folders. */
  async emptyMost(random: Random): Promise<void> {
    const { ids, all, stage } = this.#machines;
    const { world } = stage;
    if (!(await this.#mayChange()) || this.outdated.length > 0 || !this.#machines.canSpare("")) return;
    const kept = pick(random, ids);
    for (const id of ids) world.crash(id, "process");
    const copies = ids.map((id) => ({ id, disk: world.backUp(id), folder: all.get(id)!.folder }));
    this.#machines.paused = kept;
    for (const id of ids.filter((one) => one !== kept)) {
      Object.assign(all.get(id)!, { folder: {}, life: {}, founds: true, listsAll: true });
      this.deploy(id, "replace");
    }
    await this.rest(6_000);
    for (const id of ids) world.crash(id, "process");
    this.#machines.paused = undefined;
    this.#backups.clear();
    this.#hasAdopted = true;
    for (const { id, disk, folder } of copies) {
      world.restore(id, disk);
      world.adopt(id);
      Object.assign(all.get(id)!, { folder, life: {} });
      // A group is adopted once it runs again.
      this.#machines.owed.set(all.get(id)!.life, []);
    }
    for (const id of ids) this.deploy(id, "adopt");
  }

  #giveAddress(id: NodeId, random: Random): void {
    this.#machines.all.get(id)!.address = `${simulatedAddress(id)}.${random.between(1, 1_000_000)}`;
  }

  /** Restarts some nodes at the same moment, at new addresses. They must find each other through the seed. */
  move(random: Random): void {
    const { ids, seed, stage } = this.#machines;
    if (this.leaving === seed) return;
    const moving = ids.filter((id) => id !== seed && random.float() < 0.8);
    if (moving.length > 1) stage.count("move together");
    for (const id of moving) {
      this.#giveAddress(id, random);
      this.deploy(id, "move");
    }
  }

  async remove(random: Random): Promise<void> {
    const { ids, stage } = this.#machines;
    const id = pick(random, ids);
    if (ids.length > 2 && (await this.#mayChange(id)) && this.#machines.canSpare(id)) {
      this.leaving = id;
      stage.count("remove");
      if (random.float() < 0.4) stage.world.crash(id, "power");
    }
    await this.finishRemoval(random);
  }

  async finishRemoval(random: Random): Promise<string | undefined> {
    const [{ ids, all }, id] = [this.#machines, this.leaving];
    if (id === undefined) return undefined;
    const on = pick(
      random,
      ids.filter((one) => one !== id),
    );
    const { written, stage } = this.#machines;
    const why = await this.ask(on, async ({ stack, members }) => {
      const isRepeated = stack.roster.stateOf(id) === "removed";
      await stack.remove(id, { timeoutMs: 5_000 });
      const missed = written.find((known) => !known.drop && ![...members.values()].includes(known));
      if (missed && !isRepeated)
        stage.violate("missed removal", `${on} has removed ${id} without ${missed.name}`);
    });
    if (why === undefined) [all.get(id)!.isRemoved, this.leaving] = [true, undefined];
    return why;
  }

  /** Starts a removed node again, with its folder or an empty one. */
  revive(random: Random): void {
    const { all, ids } = this.#machines;
    const removed = [...all.keys()].filter((id) => !ids.includes(id));
    if (removed.length === 0) return;
    const id = pick(random, removed);
    const isEmpty = random.float() < 0.5;
    if (isEmpty) this.#empty(id, random);
    this.deploy(id, isEmpty ? "replace" : "revive");
  }
}
