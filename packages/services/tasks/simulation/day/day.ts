import type { NodeId, Random } from "@coterie/host";
import { pick, World } from "@coterie/simulation";
import { History, type Life } from "./history.ts";
import { type DaySettings, type Process, type Surroundings, schedulesOf, startProcess } from "./program.ts";
import { addTasks } from "./workload.ts";

export interface DayReport extends Pick<History, "violations" | "counts" | "repetitions"> {
  readonly events: number;
}

const minuteMs = 60_000;
/** The clocks in Vienna go back on the first of these nights, and forward on the second. 2:55 is at `nightlyAt`. */
const nights = [
  { changeAt: Date.parse("2026-10-25T01:00Z"), nightlyAt: Date.parse("2026-10-25T00:55Z") },
  { changeAt: Date.parse("2026-03-29T01:00Z"), nightlyAt: Date.parse("2026-03-29T01:00Z") },
] as const;

/**
 * Simulates processes that add and work on tasks, while they are killed, frozen, stopped in order and upgraded, and their clocks
 * are set. Once, all of them are down. Even seeds have the night when summer time ends, odd seeds the night when it begins.
 */
export function runDay(seed: number, settings: DaySettings): Promise<DayReport> {
  return new Day(seed, settings).run();
}

class Day {
  readonly #world: World<Process>;
  readonly #random: Random;
  readonly #settings: DaySettings;
  readonly #history: History;
  readonly #around: Surroundings;
  readonly #night: (typeof nights)[number];
  readonly #lives: Map<NodeId, Life> = new Map();
  /** The nodes that a fault affects now. */
  readonly #affected: Set<NodeId> = new Set();
  readonly #clockSteps: Map<NodeId, number> = new Map();
  readonly #stepMsMax: number;
  /** The times at which at most one voter was healthy. */
  readonly #outages: { readonly from: number; to: number }[] = [];
  #version = 1;
  #isAllDown = false;

  constructor(seed: number, settings: DaySettings) {
    this.#settings = settings;
    this.#night = nights[seed % 2]!;
    this.#stepMsMax = Math.min(2 * minuteMs, settings.leaseMs);
    this.#history = new History(settings.leaseMs, ({ node }) => this.#world.isPaused(node));
    const voters = ["n1", "n2", "n3"];
    this.#around = { settings, voters, history: this.#history, now: () => this.#world.now };
    this.#world = new World<Process>({
      seed,
      nodes: settings.processes,
      start: (host) => {
        const life: Life = { node: host.id, version: this.#version, faults: [], isOver: false };
        this.#lives.set(host.id, life);
        const warn = (text: string): void =>
          this.#history.count(
            `warning: ${/skipped its runs|stopped before its run/.exec(text)?.[0] ?? text}`,
          );
        return startProcess(Object.assign(host, { warn }), life, this.#around);
      },
    });
    this.#random = this.#world.random.fork("day");
    const offsetMs = this.#beganAt - this.#world.host("n1")!.clock.wall();
    for (const id of this.#world.ids) this.#world.jump(id, offsetMs);
  }

  /** The true time at the beginning, half an interval away from the runs of the schedules. */
  get #beganAt(): number {
    return this.#night.changeAt - this.#settings.eveningMs + (this.#settings.scheduleMinutes * minuteMs) / 2;
  }

  async run(): Promise<DayReport> {
    const world = this.#world;
    const history = this.#history;
    const { durationMs, leaseMs, addEveryMs, faultEveryMs } = this.#settings;
    const calmFrom = durationMs - 4 * leaseMs;
    this.#repeat(addEveryMs, durationMs, () => this.#add());
    this.#repeat(faultEveryMs, calmFrom, () => this.#injectFault());
    for (const share of [0.3, 0.75]) world.at(share * durationMs, () => this.#upgrade());
    world.at(0.6 * durationMs, () => this.#killAll());
    for (let hour = 1; hour * 60 * minuteMs <= 1.5 * durationMs; hour++)
      world.at(hour * 60 * minuteMs, () => this.#settings.onHour?.(hour, world.events));
    await world.run(calmFrom);
    for (const id of world.ids) this.#setClock(id, 0);
    await world.run(durationMs);
    for (const id of world.ids)
      world.on(id, ({ schedules }) => {
        for (const schedule of schedules) schedule[Symbol.dispose]();
      });
    const isDone = (): boolean =>
      [...history.added.map(({ id }) => id), ...history.attempts.keys()].every((id) => history.isDone(id));
    do await world.runFor(leaseMs);
    while (!isDone() && world.now < 1.5 * durationMs);
    history.checkAdded(2 * this.#stepMsMax);
    this.#checkSchedules();
    for (const { node, how, error } of world.failures) history.violations.push(`${node} ${how}: ${error}`);
    const { violations, counts, repetitions } = history;
    return {
      violations,
      counts: { ...counts, tasks: history.attempts.size },
      repetitions,
      events: world.events,
    };
  }

  /** Begins after one lease, when all processes have opened the queues. */
  #repeat(meanMs: number, until: number, act: () => void, from: number = this.#settings.leaseMs): void {
    const at = from + this.#random.between(0, 2 * meanMs);
    if (at >= until) return;
    this.#world.at(at, () => {
      act();
      this.#repeat(meanMs, until, act, at);
    });
  }

  #after(ms: number, act: () => void): void {
    this.#world.at(this.#world.now + ms, act);
  }

  #add(): void {
    const id = pick(this.#random, this.#world.ids);
    const random = this.#random.fork(`add ${this.#world.now}`);
    this.#world.on(id, ({ tasks }) => {
      addTasks(tasks, this.#world.host(id)!.clock.wall(), random, this.#around).catch(({ name }: Error) =>
        this.#history.count(`not confirmed: ${name}`),
      );
    });
  }

  /** Prefers voters and processes that are working, because most of the others are idle. */
  #injectFault(): void {
    const random = this.#random;
    const world = this.#world;
    const busy = [...this.#history.attempts.values()]
      .flat()
      .filter(({ end, life }) => end === undefined && !life.isOver)
      .map(({ life }) => life.node);
    const id = pick(
      random,
      pick(
        random,
        [this.#around.voters, world.ids, busy, busy, busy].filter(({ length }) => length > 0),
      ),
    );
    if (this.#affected.has(id) || world.node(id) === undefined) return;
    const forMs = random.between(0, 2 * this.#settings.leaseMs);
    const fault = pick(random, ["killed", "frozen", "stopped", "clock set"] as const);
    this.#history.count(`fault: ${fault}`);
    if (fault === "clock set") this.#setClock(id, random.between(-this.#stepMsMax, this.#stepMsMax));
    else if (fault === "stopped") this.#stop(id, forMs);
    else if (fault === "frozen") this.#freeze(id, forMs);
    else {
      this.#begin(id, "killed");
      this.#restart(id, forMs);
    }
  }

  #setClock(id: NodeId, offsetMs: number): void {
    this.#world.jump(id, offsetMs - (this.#clockSteps.get(id) ?? 0));
    this.#clockSteps.set(id, offsetMs);
  }

  #begin(id: NodeId, what: Life["faults"][number]["what"]): void {
    this.#lives.get(id)!.faults.push({ what, at: this.#world.now });
    this.#setAffected(id, true);
  }

  #setAffected(id: NodeId, isAffected: boolean): void {
    const { now } = this.#world;
    const { voters } = this.#around;
    const countFaulty = (): number => voters.filter((voter) => this.#affected.has(voter)).length;
    const before = countFaulty();
    if (isAffected) this.#affected.add(id);
    else this.#affected.delete(id);
    if (!voters.includes(id)) return;
    const faulty = countFaulty();
    this.#history.voterFaultAt = faulty > 0 ? Number.POSITIVE_INFINITY : now;
    if (before < 2 && faulty >= 2) this.#outages.push({ from: now, to: Number.POSITIVE_INFINITY });
    if (before >= 2 && faulty < 2) this.#outages.at(-1)!.to = now;
  }

  /** Runs `act` after `ms`, unless the node's current process has been killed by then. */
  #later(id: NodeId, ms: number, act: (life: Life) => void): void {
    const life = this.#lives.get(id)!;
    this.#after(ms, () => life.isOver || act(life));
  }

  #freeze(id: NodeId, forMs: number): void {
    this.#begin(id, "frozen");
    this.#world.pause(id);
    this.#later(id, forMs, (life) => {
      this.#world.resume(id);
      this.#later(id, 50, () => {
        this.#history.onResumed(life);
        this.#setAffected(id, false);
      });
    });
  }

  #restart(id: NodeId, downMs: number): void {
    this.#lives.get(id)!.isOver = true;
    this.#world.crash(id, pick(this.#random, ["power", "process"] as const));
    this.#after(downMs, () => {
      if (!this.#isAllDown) this.#start(id);
    });
  }

  #start(id: NodeId): void {
    if (this.#world.isUp(id)) return;
    this.#world.start(id);
    this.#setAffected(id, false);
  }

  #stop(id: NodeId, downMs: number): void {
    const { leaseMs } = this.#settings;
    this.#begin(id, "stopped");
    const timeoutMs = leaseMs / 10;
    this.#world.on(id, async ({ tasks, queues, life }) => {
      await tasks.close({ timeoutMs });
      await queues[Symbol.asyncDispose]();
      this.#after(0, () => life.isOver || this.#restart(id, downMs));
    });
    this.#later(id, leaseMs, () => this.#history.violations.push(`${id} has not stopped within a lease`));
  }

  /** Restarts the processes one by one with the next version of the handler. Processes that are down get it when they start. */
  #upgrade(): void {
    const version = ++this.#version;
    const { leaseMs, durationMs, processes } = this.#settings;
    const pauseMs = Math.min(leaseMs / 4, durationMs / processes / 20);
    const next = (): void => {
      const id = this.#world.ids.find((node) => this.#lives.get(node)!.version < version);
      if (id === undefined) return void this.#history.count("upgrades of all processes");
      if (!this.#affected.has(id) && this.#world.node(id) !== undefined) this.#stop(id, leaseMs / 30);
      this.#after(pauseMs, next);
    };
    next();
  }

  #killAll(): void {
    const { ids } = this.#world;
    this.#isAllDown = true;
    for (const id of ids) {
      this.#begin(id, "killed");
      this.#lives.get(id)!.isOver = true;
      this.#world.crash(id);
    }
    this.#after(2.5 * this.#settings.scheduleMinutes * minuteMs, () => {
      this.#isAllDown = false;
      for (const id of ids) this.#start(id);
    });
  }

  /** Calculates the expected times without the code under test. */
  #checkSchedules(): void {
    const history = this.#history;
    const { durationMs, scheduleMinutes, leaseMs } = this.#settings;
    const intervalMs = scheduleMinutes * minuteMs;
    const often = Array.from({ length: durationMs / intervalMs }, (_, i) => (i + 0.5) * intervalMs);
    const runs = Map.groupBy(
      [...history.attempts.values()].map((all) => all[0]!.task).sort((a, b) => a.id - b.id),
      ({ input }) => input.name,
    );
    for (const [name, [, { catchUp, overlap }]] of Object.entries(schedulesOf(this.#settings))) {
      const tasks = runs.get(name) ?? [];
      const ids = tasks.map(({ id }) => id);
      const expected = name.startsWith("night") ? [this.#night.nightlyAt - this.#beganAt] : often;
      history.counts[`runs of "${name}", of ${expected.length}`] = tasks.length;
      if (!ids.every((id) => history.isDone(id))) history.violations.push(`a run of ${name} is not done`);
      if (overlap === "wait") history.checkOrder(name, ids);
      const marginMs = this.#stepMsMax + leaseMs / 3;
      const certain = expected.filter((at) =>
        this.#outages.every(({ from, to }) => at < from - marginMs || at > to + marginMs),
      );
      const isRight = catchUp
        ? tasks.map(({ scheduledAt }) => Number(scheduledAt) - this.#beganAt).join() === expected.join()
        : tasks.length >= certain.length && tasks.length <= expected.length;
      if (!isRight) history.violations.push(`${name} has ${tasks.length} runs for ${expected.length} times`);
    }
  }
}
