import { type Host, type NodeId, OptionError } from "@coterie/host";
import { runsOf } from "@coterie/objects/workflows";
import type { Operation, Plan, Release, Script, Stage, WorldOptions } from "@coterie/simulation";
import { createConcurrencyLimit } from "@coterie/tasks";
import {
  type Application,
  type Environment,
  isLeader,
  type JobsSettings,
  type Process,
  startProcess,
  work,
} from "./application.ts";
import { Caller } from "./caller.ts";
import { checkExcuses } from "./check-excuses.ts";
import { checkIds } from "./check-ids.ts";
import { checkOrder } from "./check-order.ts";
import { checkOutcomes } from "./check-outcomes.ts";
import { checkReleases } from "./check-releases.ts";
import { checkRuns } from "./check-runs.ts";
import { Hindrances } from "./hindrances.ts";
import { backlogNames, type Job, liveNames, never, type Verdict } from "./history.ts";
import { Rollout } from "./rollout.ts";
import { repeated, type Story } from "./stories.ts";

/** The time to elect a leader, to connect and to catch up. */
const recoveryMs = 3_000;

/** Plays the plan's stories under faults, and again without faults. Then one worker takes the backlog, and the operator deploys. */
export class JobsScript implements Script<Process, Story> {
  readonly machines: readonly NodeId[] = [];
  readonly history: Operation<Story>[] = [];
  readonly world: Partial<WorldOptions<Process>>;
  readonly #plan: Plan<Story>;
  readonly #environment: Environment;
  /** The stories that have begun and not ended, with their callers. */
  readonly #playing = new Map<Story, Host>();
  #stage!: Stage<Process>;
  #hindrances!: Hindrances;
  #startError: unknown;

  constructor(plan: Plan<Story>) {
    const settings = plan.settings as JobsSettings;
    this.#plan = plan;
    this.world = {
      start: (host) => this.#boot(host, 1),
      nextRelease: (host) => this.#boot(host, 2),
      machines: settings.state === "file" ? { stateFiles: {} } : {},
    };
    const all = Array.from({ length: plan.nodes }, (_, i) => `n${i + 1}`);
    const machines = { all, nodes: all.slice(0, -2), clients: all.slice(-2) };
    this.#environment = {
      settings,
      nodes: machines.nodes,
      history: {
        calls: [],
        attempts: [],
        cleanups: [],
        workers: machines[settings.workers],
        runners: new Map(),
        limits: [],
        jobs: new Map(),
        runs: new Map(),
        calmFrom: never,
      },
      releases: { works: new Map(), refused: new Set(), firings: new Map(), rests: [] },
      cleanup: new DisposableStack(),
      crashRun: (run, afterMs) => this.#crashRun(run, afterMs),
      now: () => this.#stage.world.now,
      processOf: ({ id }) => `${id}.${this.#stage.world.incarnationOf(id)}`,
    };
  }

  async run(stage: Stage<Process>): Promise<void> {
    this.#stage = stage;
    using _ = this.#environment.cleanup;
    const { world } = stage;
    this.#hindrances = new Hindrances(world, this.#environment.nodes);
    const { steps, durationMs } = this.#plan;
    const calls = steps.filter((step) => step.do === "call");
    await world.run(Math.min(this.#environment.settings.startMs, steps[0]?.atMs ?? 0), stage.stop);
    if (world.ids.every((id) => world.node(id)?.application)) stage.count("start before the faults");
    for (const { atMs, node, call } of calls) world.at(atMs, () => this.#begin(node, call));
    const rollout = new Rollout(stage, this.#environment.releases, this.#plan.seed);
    await rollout.use(durationMs - world.now, 12);
    stage.heal(world.ids);
    // The sessions of crashed processes must end before the world counts as calm.
    await world.run(world.now + 5_000, stage.stop);
    if (!(await this.#settle(liveNames))) return;

    this.#environment.history.calmFrom = world.now;
    for (const { atMs, node, call } of calls)
      if (call.op !== "crash") world.at(world.now + atMs / 2, () => this.#begin(node, repeated(call)));
    await world.run(world.now + durationMs / 2 + 1, stage.stop);
    if (!(await this.#settle(liveNames))) return;

    await this.#takeBacklog();
    if (!(await this.#settle([...liveNames, ...backlogNames]))) return;
    this.#judge();
    if (stage.stop()) return;

    await rollout.run();
    const findOpen = async (): Promise<string | undefined> =>
      JSON.stringify(await world.call("n1", ({ application }) => rollout.findOpen(application!)));
    const { releases, settings } = this.#environment;
    if (await this.#awaitEnd(findOpen)) checkReleases(releases, this.#verdict(), settings);
  }

  #boot(host: Host, release: Release): Process {
    const process: Process = { host };
    startProcess(process, release, this.#environment).catch((error: unknown) => {
      this.#startError = error;
      if (error instanceof OptionError) this.#stage.violate("the application starts", error.message);
      if (this.#stage.world.host(host.id) === host) this.#crash(host.id, 1_000);
    });
    return process;
  }

  #crash(id: NodeId, forMs: number): void {
    const { world } = this.#stage;
    world.crash(id, "process");
    world.at(world.now + forMs, () => world.start(id));
  }

  #crashRun(run: string, afterMs: number): void {
    const { world, count } = this.#stage;
    const id = this.#environment.history.runners.get(run)?.at(-1);
    if (id === undefined || world.now > this.#plan.durationMs) return;
    count("run crashed in a cancellation or retry");
    world.at(world.now + afterMs, () => this.#crash(id, 100));
  }

  /** If the machine is not ready, another one makes the calls. If none is, the story waits while the faults last. */
  #begin(preferred: NodeId, story: Story): void {
    const { world } = this.#stage;
    const id = [preferred, ...world.ids].find((one) => world.node(one)?.application);
    if (id === undefined && story.op !== "crash" && world.now < this.#plan.durationMs)
      return world.at(world.now + 500, () => this.#begin(preferred, story));
    if (id === undefined) return this.#stage.count("story dropped");
    if (story.op === "crash") this.#strike(story);
    else world.on(id, ({ application }) => void this.#play(application!, story));
  }

  /** Crashes a process that has the victim's role at this moment. */
  #strike({ victim, forMs }: Story & { op: "crash" }): void {
    const { world, count } = this.#stage;
    const { history, processOf } = this.#environment;
    const hasRole = {
      worker: ({ host }: Process) =>
        history.attempts.some((one) => !one.ending && one.process === processOf(host)),
      caller: ({ host }: Process) => [...this.#playing.values()].includes(host),
      leader: isLeader,
    };
    const process = world.ids.flatMap((id) => world.node(id) ?? []).findLast(hasRole[victim]);
    if (process === undefined) return;
    if (isLeader(process)) count("leader crashed");
    this.#crash(process.host.id, forMs);
  }

  async #play(application: Application, story: Story): Promise<void> {
    const { now } = this.#environment;
    const operation = { process: application.host.id, input: story, invokedAt: now() };
    const index = this.history.push({ ...operation, outcome: "unknown" }) - 1;
    this.#playing.set(story, application.host);
    await new Caller(application, this.#environment).play(story);
    this.#playing.delete(story);
    this.history[index] = { ...operation, outcome: "ok", completedAt: now() };
  }

  /** One slot serves both names, so the starts show the exact order. Meanwhile, one tenant keeps replacing its job. */
  async #takeBacklog(): Promise<void> {
    const { world } = this.#stage;
    const jobs = Array.from({ length: 25 }, (_, i) => ({
      name: backlogNames[0]!,
      input: { label: `restless ${i}`, takesMs: 50, endings: [] },
      options: { id: "restless", key: "restless", replace: true },
    }));
    this.#begin("n1", { op: "series", jobs, gapMs: 80 });
    await world.call(
      world.ids.at(this.#environment.settings.workers === "nodes" ? 0 : -1)!,
      ({ application }) =>
        work({ ...application!, limit: createConcurrencyLimit(1) }, this.#environment, backlogNames),
    );
  }

  /** Waits until all callers, all runs and the jobs with these names have ended. Returns false after a violation. */
  #settle(names: readonly string[]): Promise<boolean> {
    return this.#awaitEnd(() => this.#findOpen(names));
  }

  async #awaitEnd(findOpen: () => Promise<string | undefined>): Promise<boolean> {
    const { world, stop, violate } = this.#stage;
    const deadline = world.now + this.#plan.livenessMs;
    // A retried job continues its run a moment later, so one quiet look is not enough.
    for (let quiet = 0; quiet < 2 && !stop();) {
      const open = await findOpen().catch(String);
      quiet = open === undefined ? quiet + 1 : 0;
      if (open !== undefined && world.now > deadline) violate("all work ends", open);
      await world.run(world.now + (open === undefined ? 300 : 2_000), stop);
    }
    return !stop();
  }

  async #findOpen(names: readonly string[]): Promise<string | undefined> {
    const { world, count } = this.#stage;
    const late = world.ids.find((id) => !world.node(id)?.application);
    if (late !== undefined) return `${late} has not started: ${this.#startError}`;
    for (const [story, host] of this.#playing) {
      if (world.host(host.id) === host) return `${host.id} still waits in ${JSON.stringify(story)}`;
      this.#playing.delete(story);
      count("caller crashed");
    }
    await world.call("n1", ({ application }) => this.#readAll(application!, names));
    const { jobs, runs } = this.#environment.history;
    return JSON.stringify(
      [...jobs, ...runs].find(([, { status }]) =>
        ["waiting", "delayed", "running", "blocked"].includes(status),
      ),
    );
  }

  async #readAll({ tasks, objects }: Application, names: readonly string[]): Promise<void> {
    const { calls, jobs, runs } = this.#environment.history;
    jobs.clear();
    for (const name of names)
      for (const job of (await tasks.search({ name, limit: 1_000 })).tasks) jobs.set(job.id, job as Job);
    for (const { op, name } of calls) {
      if (op !== "start run" || runs.get(name)?.status === "completed") continue;
      const run = await runsOf(objects).get("order", name);
      if (run) runs.set(name, run);
    }
  }

  #verdict(): Verdict {
    const { violate, count, except } = this.#stage;
    const expect: Verdict["expect"] = (holds, rule, ...evidence) => {
      if (!holds) violate(rule, evidence.map((one) => JSON.stringify(one)).join("\n"));
    };
    return {
      reach: count,
      except,
      expect,
      excuse: (mishap, machines, [from, to], ...evidence) => {
        const cause = this.#hindrances.find(machines, from - recoveryMs, to);
        expect(cause !== undefined, `a fault explains each ${mishap}`, ...evidence);
        if (cause) except(`${mishap}-by-${cause}`);
      },
    };
  }

  #judge(): void {
    const { history, settings } = this.#environment;
    const verdict = this.#verdict();
    checkRuns(history, verdict);
    checkIds(history, verdict);
    checkOrder(history, verdict, settings);
    checkOutcomes(history, verdict);
    checkExcuses(history, verdict);
  }
}
