import { type NodeId, type Random, seededRandom } from "@coterie/host";
import { runsOf } from "@coterie/objects/workflows";
import { pick, type Release, type Stage, shuffle } from "@coterie/simulation";
import type { Application, Process } from "./application.ts";
import {
  commonPeriodMs,
  otherThan,
  overrides,
  type ReleaseHistory,
  releases,
  type Work,
} from "./release-history.ts";

/** By then, the cluster has noticed which processes have crashed. */
const noticeMs = 15_000;
/** By then, the running processes have declared their code again. */
const returnMs = 60_000;
/** By then, a gateway has given up a client that has vanished without closing. */
const silenceMs = 80_000;

/** Acts as the application's users, and as the operator who deploys it. */
export class Rollout {
  readonly #stage: Stage<Process>;
  readonly #history: ReleaseHistory;
  readonly #random: Random;

  constructor(stage: Stage<Process>, history: ReleaseHistory, seed: number) {
    this.#stage = stage;
    this.#history = history;
    this.#random = seededRandom(`rollout ${seed}`);
  }

  /** Lets time pass, in which any processes add work. */
  async use(forMs: number, count: number): Promise<void> {
    const { world } = this.#stage;
    for (let i = 0; i < count; i++)
      world.at(world.now + this.#random.between(0, forMs), () => {
        const ready = world.ids.filter((id) => world.node(id)?.application);
        if (ready.length > 0)
          world.on(pick(this.#random, ready), ({ application }) => void this.#add(application!));
      });
    await this.#wait(forMs);
  }

  /** Deploys the second release, rolls it back, and deploys it again. */
  async run(): Promise<void> {
    const { world, stop } = this.#stage;
    await this.#operate(({ tasks }) => tasks.configure("notify", overrides));
    for (const release of [2, 1, 2] as const) {
      await this.#roll(release);
      const canary = world.ids.at(-1)!;
      const hasCanary = this.#random.float() < 0.2;
      if (hasCanary) await this.#tryAndStop(canary, otherThan(release));
      await this.#wait(noticeMs);
      if (stop()) return;
      await this.#operate((application) => this.#moveTrials(application));
      await this.#rest(release);
      world.start(canary);
    }
  }

  /** Looks for each job and run by its id, and returns one that has not ended. */
  async findOpen({ tasks, objects, code }: Application): Promise<Work | undefined> {
    const names = { notify: "notify", trial: releases[code.release].trialJob };
    for (const work of this.#history.works.values()) {
      const { kind, label } = work;
      if (work.found?.status === "completed") continue;
      work.found = await (kind === "run"
        ? runsOf(objects).get("onboarding", label)
        : tasks.get(names[kind], label));
      // A job that has ended before the move keeps its name.
      if (kind === "trial") work.found ??= await tasks.get(releases[otherThan(code.release)].trialJob, label);
      if (work.found && !["completed", "failed", "cancelled"].includes(work.found.status)) return work;
    }
    return undefined;
  }

  async #add({ host, tasks, objects, code: { release, notify } }: Application): Promise<void> {
    const { works } = this.#history;
    const { templates, trialJob } = releases[release];
    const kind = pick(this.#random, ["notify", "notify", "trial", "trial", "run"] as const);
    const label = `${kind} ${works.size}`;
    const delayMs = pick(this.#random, kind === "notify" ? [0] : [0, 5_000, 30_000]);
    const work: Work = {
      kind,
      label,
      release,
      caller: host.id,
      addedAt: this.#stage.world.now,
      dueAt: this.#stage.world.now + delayMs,
      isStored: false,
      effects: [],
    };
    works.set(label, work);
    try {
      if (kind === "notify") await tasks.add(notify, { label, template: templates.at(-1)! }, { id: label });
      if (kind === "trial") await tasks.add(trialJob, label, { id: label, delayMs });
      if (kind === "run") await objects.get("onboarding", label).start(delayMs);
      work.isStored = true;
    } catch (error) {
      work.failure = { at: this.#stage.world.now, error: String(error) };
    }
  }

  async #roll(release: Release): Promise<void> {
    const { world, count } = this.#stage;
    const random = this.#random;
    for (const id of shuffle(random, world.ids)) {
      if (world.releaseOf(id) === release) continue;
      await this.#stop(id);
      world.deploy(id, release);
      world.start(id);
      const gapMs = pick(random, [0, 1_000, 2_000, 6_000]);
      if (world.ids.some((one) => world.releaseOf(one) !== release) && random.float() < 0.4) {
        const victim = pick(random, world.ids);
        count("crash in an overlap");
        world.at(world.now + random.between(0, gapMs), () => world.deploy(victim, world.releaseOf(victim)));
      }
      await this.use(gapMs + 1, 3);
    }
  }

  /** The other release is the last to start, and no process starts after it has stopped. */
  async #tryAndStop(id: NodeId, release: Release): Promise<void> {
    const { world, count } = this.#stage;
    await this.#wait(2_000);
    world.deploy(id, release);
    await this.use(3_000, 3);
    if (world.node(id)?.application) count("canary stopped");
    const hasClosed = await this.#stop(id);
    world.deploy(id, otherThan(release));
    await this.#wait(returnMs + (hasClosed ? 0 : silenceMs));
  }

  /** Kills a process, or first lets it close. Returns whether it has closed. */
  async #stop(id: NodeId): Promise<boolean> {
    const { world, count } = this.#stage;
    const closes = world.node(id)?.application !== undefined && this.#random.float() < 0.5;
    if (closes) {
      world.node(id)!.isClosing = true;
      await world.call(id, ({ application }) => application!.cluster.close());
      count("process closed for a deployment");
    }
    world.crash(id, "process");
    return closes;
  }

  async #moveTrials({ cluster, code: { release } }: Application): Promise<void> {
    const former = await (await cluster.queues()).open(releases[otherThan(release)].trialJob);
    if ((await former.counts()).delayed > 0) this.#stage.count("delayed job moved");
    await former.moveTo(releases[release].trialJob);
  }

  async #rest(release: Release): Promise<void> {
    await this.#wait(commonPeriodMs + 1_000);
    await this.#operate(async ({ cluster, host }) => {
      const until = host.clock.wall() - 1_000;
      const queues = await cluster.queues();
      const settings: Record<string, Record<string, unknown>> = {};
      for (const name of ["defaults", ...Object.keys(releases[release].settings)])
        settings[name] = { ...(await (await queues.open(name)).options()) };
      this.#history.rests.push({ release, from: until - commonPeriodMs, until, settings });
    });
  }

  async #operate(act: (application: Application) => Promise<void>): Promise<void> {
    const { world, violate } = this.#stage;
    await world
      .call("n1", ({ application }) => act(application!))
      .catch((error: unknown) => violate("a healthy cluster answers", String(error)));
  }

  async #wait(ms: number): Promise<void> {
    const { world, stop } = this.#stage;
    await world.run(world.now + ms, stop);
  }
}
