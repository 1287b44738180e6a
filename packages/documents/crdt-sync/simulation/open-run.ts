import type { Host } from "@coterie/node-kit";
import type { Operation, Plan, Script, Stage, World } from "@coterie/simulation";
import { DiskFullError } from "@coterie/storage";
import { openSite, type Site } from "./site.ts";

export type Call =
  /** With `cutsPower`, the node loses power as soon as the change is acknowledged. */
  | { readonly op: "add"; readonly number: number; readonly cutsPower?: boolean }
  | { readonly op: "back up" | "wipe" | "restore" | "copy" };

interface Folder {
  readonly disk: ReturnType<World<Site>["backUp"]>;
  readonly epoch: number;
}

/** A machine without peers or faults, which finds out what a copy of a folder contains. */
const reader = "reader";
/** Long enough for the writes that have begun to become durable. */
const settleMs = 100;

/** Makes a plan's calls, replaces folders, and checks the nodes and their disks after the faults. */
export class OpenRun implements Script<Site, Call> {
  readonly machines = [reader];
  readonly history: Operation<Call>[] = [];
  /** Like a real host, one with `health` keeps running on a full disk. */
  readonly world = { machines: { health: true }, start: (host: Host) => this.#start(host) };
  readonly #plan: Plan<Call>;
  readonly #epochs = new Map<string, number>();
  readonly #backups = new Map<string, Folder>();
  /** Each destroyed folder, with the folders that the nodes had afterwards. */
  readonly #losses: { readonly destroyed: Folder; readonly left: readonly Folder[] }[] = [];
  readonly #acknowledged = new Set<number>();
  readonly #hadFullDisk = new Set<Host | undefined>();
  #stage!: Stage<Site>;
  #ids: readonly string[] = [];

  constructor(plan: Plan<Call>) {
    this.#plan = plan;
  }

  async run(stage: Stage<Site>): Promise<void> {
    this.#stage = stage;
    this.#ids = stage.world.ids.filter((id) => id !== reader);
    for (const step of this.#plan.steps) {
      if (step.do !== "call") continue;
      if (!(await this.#runFor(step.atMs - stage.world.now))) return;
      const { node, call } = step;
      if (call.op === "add") this.#add(node, call.number, call.cutsPower);
      else if (call.op === "back up") this.#backups.set(node, this.#folderOf(node));
      else await this.#replaceFolder(node, call.op);
    }
    stage.heal(stage.world.ids);
    if (await this.#converge()) await this.#judge();
  }

  #start(host: Host): Promise<Site> {
    if (host.id === reader) return openSite(host, []);
    if (this.#plan.settings?.copyOnWrite) this.#refuseOverwrites(host);
    // A real host reads its epoch from its folder. The simulator's does not go back with a restored disk.
    const epoch = (this.#epochs.get(host.id) ?? 0) + 1;
    this.#epochs.set(host.id, epoch);
    return openSite(Object.assign(host, { epoch }), this.#ids);
  }

  /** The journal is preallocated, so a full disk rarely fails a change, unless overwriting needs room too. */
  #refuseOverwrites({ id, disk }: Host): void {
    const platter = this.#stage.world.platter(id);
    const open = disk.open.bind(disk);
    disk.open = async (...args) => {
      const file = await open(...args);
      const write = file.write.bind(file);
      file.write = (...args) =>
        platter.full ? Promise.reject(new DiskFullError("the simulated disk is full")) : write(...args);
      return file;
    };
  }

  /** Returns false after a violation. */
  async #runFor(ms: number): Promise<boolean> {
    const { world, stop } = this.#stage;
    await world.run(world.now + Math.max(0, ms), () => {
      for (const id of this.#ids) if (world.platter(id).full) this.#hadFullDisk.add(world.host(id));
      return stop();
    });
    return !stop();
  }

  #add(id: string, number: number, cutsPower = false): void {
    const { world, count, except, violate } = this.#stage;
    world.on(id, async (site) => {
      const call = {
        process: `${id} ${number}`,
        input: { op: "add", number },
        invokedAt: world.now,
      } as const;
      const place = this.history.push({ ...call, outcome: "unknown" }) - 1;
      const host = world.host(id);
      try {
        await site.add(number);
        this.history[place] = { ...call, outcome: "ok", completedAt: world.now };
        this.#acknowledged.add(number);
        if (!cutsPower) return;
        count("power cut");
        world.crash(id);
        world.at(world.now + settleMs, () => world.start(id));
      } catch (error) {
        if (error instanceof DiskFullError && this.#hadFullDisk.has(host)) except("full-disk");
        else violate("failed change", `${id} could not add ${number}: ${String(error)}`);
      }
    });
  }

  #folderOf(id: string): Folder {
    return { disk: this.#stage.world.backUp(id), epoch: this.#epochs.get(id) ?? 0 };
  }

  async #replaceFolder(id: string, how: "wipe" | "restore" | "copy"): Promise<void> {
    const { world, count } = this.#stage;
    const folder =
      how === "copy" ? this.#folderOf(this.#ids.at(this.#ids.indexOf(id) - 1)!) : this.#backups.get(id);
    if (how === "restore" && folder === undefined) return void this.#backups.set(id, this.#folderOf(id));
    count(how);
    world.crash(id);
    const destroyed = this.#folderOf(id);
    if (how === "wipe") world.wipe(id);
    else world.restore(id, folder!.disk);
    this.#epochs.set(id, how === "wipe" ? 0 : folder!.epoch);
    await this.#runFor(settleMs);
    this.#losses.push({ destroyed, left: this.#ids.map((each) => this.#folderOf(each)) });
    world.start(id);
  }

  /** The nodes and their listeners must agree without a further change, and again after each node has made one. */
  async #converge(): Promise<boolean> {
    const { world } = this.#stage;
    const views = () =>
      this.#ids
        .flatMap((id) => [world.node(id)?.read(), world.node(id)?.heard()])
        .map((view) => JSON.stringify(view));
    const agree = () =>
      this.#until("no convergence", () => {
        const all = views();
        return all[0] !== undefined && new Set(all).size === 1 ? undefined : all.join("\n");
      });
    if (!(await agree())) return false;
    let probe = 0;
    for (const id of this.#ids) {
      probe--;
      const hasAdded = await this.#until("no progress", () => {
        if (this.#acknowledged.has(probe)) return undefined;
        this.#add(id, --probe);
        return `${id} acknowledges no change`;
      });
      if (!hasAdded) return false;
    }
    return (await agree()) && this.#runFor(settleMs);
  }

  async #until(kind: string, findWrong: () => string | undefined): Promise<boolean> {
    const { world, violate } = this.#stage;
    const endMs = world.now + this.#plan.livenessMs;
    while (await this.#runFor(500)) {
      const wrong = findWrong();
      if (wrong === undefined) return true;
      if (world.now >= endMs) violate(kind, wrong);
    }
    return false;
  }

  async #judge(): Promise<void> {
    const { world, except, violate } = this.#stage;
    const { numbers, sum } = world.node(this.#ids[0]!)!.read();
    const exact = numbers.reduce((total, number) => total + number, 0);
    if (sum !== exact) return violate("wrong counter", `the counter is ${sum} instead of ${exact}`);
    for (const id of this.#ids) world.crash(id);
    for (const id of this.#ids) {
      const stored = await this.#numbersIn([this.#folderOf(id)]);
      const lacking = numbers.filter((number) => !stored.has(number));
      if (lacking.length > 0) return violate("not stored", `the disk of ${id} lacks ${lacking.join(", ")}`);
    }
    const missing = [...this.#acknowledged].filter((number) => !numbers.includes(number));
    if (missing.length === 0) return;
    const excused = new Set<number>();
    for (const { destroyed, left } of this.#losses) {
      for (const number of await this.#numbersIn([destroyed])) excused.add(number);
      for (const number of await this.#numbersIn(left)) excused.delete(number);
    }
    for (const number of missing)
      if (excused.has(number)) except("only-copy-destroyed");
      else violate("lost change", `${number} was acknowledged, and was not on a destroyed disk alone`);
  }

  async #numbersIn(folders: readonly Folder[]): Promise<ReadonlySet<number>> {
    const { world } = this.#stage;
    const found: number[] = [];
    for (const { disk } of folders) {
      world.crash(reader);
      world.restore(reader, disk);
      world.start(reader);
      found.push(...(await world.call(reader, (site) => site.read().numbers)));
    }
    return new Set(found);
  }
}
