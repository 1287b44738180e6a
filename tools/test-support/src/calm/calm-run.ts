import type { Load, Process } from "./program.ts";
import {
  type About,
  type Change,
  changesNear,
  type Operation,
  type Program,
  type Scene,
  type Stage,
  type World,
} from "./program.ts";
import type { Random } from "./use.ts";
import { type Burst, type Dimensions, drawUse, redrawOptions, type Stream, type Use } from "./use.ts";

const clients = 3;
const changesPerWorld = 8;
/** Longer than the default timeouts, and than data needs to spread. */
const settleMs = 35_000;
const sampleEveryMs = 5_000;
/** No change begins for this long after a load, so that a change cannot excuse what the load has caused. */
const afterLoadMs = 12_000;

/** Calls that a node makes in one turn. */
interface Batch {
  readonly client: number;
  readonly count: number;
  readonly sharesKey?: boolean;
  readonly bytes?: number | undefined;
}

/** How and when a caller gives up. */
interface Impatience {
  readonly habit: "timeouts" | "aborts" | "retries";
  readonly afterMs: number;
}

const aborted = new Error("The caller has aborted the call.");
const isTimeout = (error: unknown): boolean => error instanceof Error && error.name === "TimeoutError";

/** One calm world: an operator changes the members while clients call them. */
export class CalmRun<Host, Node, Call> {
  readonly history: Operation<Call>[] = [];
  readonly #program: Program<Host, Node, Call>;
  readonly #changes: Change[] = [];
  /** The nodes that get new calls. */
  readonly #serving = new Set<string>();
  #stage!: Stage<Node>;
  #world!: World<Node>;
  #random!: Random;
  #unused: string[] = [];
  /** The nodes that an episode has stopped. */
  readonly #stopped: string[] = [];
  /** When the operator acts next. The clients do not sleep beyond it. */
  #wakesAtMs = 0;
  #use: Use = { options: {} };
  readonly #loads: Load[] = [];
  readonly #processes: Process<Node>[] = [];
  readonly #liveKeys: string[] = [];

  constructor(program: Program<Host, Node, Call>) {
    this.#program = program;
  }

  get #members(): readonly string[] {
    return this.#changes.at(-1)?.members ?? [];
  }

  get use(): Use {
    return this.#use;
  }

  open(host: Host): Node | Promise<Node> {
    return this.#program.open(host, this.#changes.at(-1)!, () => this.#members, this.#use);
  }

  async run(stage: Stage<Node>): Promise<void> {
    this.#stage = stage;
    this.#world = stage.world;
    this.#random = stage.world.random.fork("operator");
    this.#unused = stage.world.ids.filter((id) => !this.#program.outsiders?.includes(id));
    const { dimensions, measure } = this.#program;
    if (dimensions) this.#use = drawUse(dimensions, stage.world.random.fork("use"));
    if (measure) this.#keepSampling();
    // No node has run yet.
    for (const id of stage.world.ids) stage.world.crash(id, "process");
    for (let client = 1; client <= clients; client++) this.#keepCalling(client);
    try {
      await this.#operate();
    } catch (error) {
      this.#violate("change failed", String(error));
    }
    if (!stage.stop()) await this.#finish();
  }

  async #operate(): Promise<void> {
    const { permanent = 0, dimensions } = this.#program;
    const { members: most, callers, bursts, age } = this.#use;
    const extras = [
      callers && (() => this.#load("stream", () => this.#stream(callers))),
      bursts && (() => this.#load("burst", () => this.#burst(bursts))),
      age && (() => this.#wait(age / 4)),
      dimensions?.rollingOptions && this.#pick([false, true]) && (() => this.#restartAll(dimensions)),
    ].flatMap((act) => (act ? { act, after: this.#random.between(0, changesPerWorld - 1) } : []));
    const episodes = this.#program.episodes?.(this.#use) ?? [];
    const turns = episodes.map(() => this.#random.between(0, changesPerWorld - 1)).sort((a, b) => a - b);
    extras.push(...episodes.map((episode, i) => ({ act: () => episode(this.#scene()), after: turns[i]! })));
    const fixed = this.#program.hasFixedMembers?.(this.#use) && (most ?? 5);
    const first = permanent || fixed || this.#pick(most ? [1, Math.min(3, most), most] : [1, 1, 3]);
    await this.#change("start", this.#unused.splice(0, first));
    for (let i = 0; i < changesPerWorld; i++) {
      await this.#wait(this.#pick(i === 0 ? [500, 70_000] : [500, 2_000, 5_000, 20_000]));
      if (this.#stage.stop()) return;
      await this.#drawChange(i === 0);
      for (const { act, after } of extras) if (after === i && !this.#stage.stop()) await act();
    }
    await this.#wait(5_000);
  }

  #scene(): Scene<Node, Call> {
    return {
      world: this.#world,
      random: this.#random,
      use: this.#use,
      serving: this.#serving,
      members: () => this.#members,
      wait: (ms) => this.#wait(ms),
      begin: (id, draw) => this.#call(id, draw(this.history.length)),
      call: async (id, draw) => {
        const first = this.history.length;
        const calls = draw(first);
        const end = first + calls.length;
        let open = first;
        const haveEnded = (): boolean => {
          while (open < end && this.history[open]!.completedAt !== undefined) open++;
          return open === end;
        };
        this.#call(id, calls);
        await this.#world.until(haveEnded, settleMs);
        return this.history.slice(first, end);
      },
      stop: async (ids) => {
        for (const id of ids) this.#serving.delete(id);
        this.#stopped.push(...ids);
        await this.#close(ids);
      },
      change: (kind, ids) => this.#change(kind, ids),
      drawChange: () => this.#drawChange(false),
    };
  }

  #drawChange(prefersGrowth: boolean): Promise<void> {
    if (this.#program.hasFixedMembers?.(this.#use))
      return this.#change("restart", [this.#pick(this.#members)]);
    const { permanent = 0 } = this.#program;
    const [members, most] = [this.#members, this.#use.members];
    const room = Math.min((most ?? 5) - members.length, this.#unused.length);
    const surplus = members.length - Math.max(1, permanent);
    const kinds: Change["kind"][] = ["restart"];
    if (room > 0) kinds.push("grow");
    if (surplus > 0) kinds.push("shrink");
    const kind = prefersGrowth && (!most || room > 0) ? "grow" : this.#pick(kinds);
    if (kind === "grow") {
      const count = this.#pick(most ? [this.#random.between(1, room), room] : [1, 2, 4]);
      return this.#change(kind, this.#unused.splice(0, count));
    }
    const candidates = members.slice(kind === "shrink" ? permanent : 0);
    const count =
      most && kind === "shrink" ? this.#pick([1, 1, this.#random.between(1, surplus), surplus]) : 1;
    const take = (): string[] => candidates.splice(this.#random.between(0, candidates.length - 1), 1);
    return this.#change(kind, Array.from({ length: count }, take).flat());
  }

  async #restartAll(dimensions: Dimensions): Promise<void> {
    this.#use = redrawOptions(this.#use, dimensions, this.#random);
    for (const id of this.#members) {
      await this.#wait(2_000);
      if (!this.#stage.stop()) await this.#change("restart", [id]);
    }
  }

  async #load(kind: Load["kind"], act: () => unknown): Promise<void> {
    await this.#wait(this.#pick([500, 8_000, 8_000]));
    const fromMs = this.#world.now;
    this.#sample();
    await act();
    await this.#wait(afterLoadMs);
    this.#sample();
    this.#loads.push({ kind, fromMs, untilMs: this.#world.now });
  }

  async #stream({ nodes, perSecond, forMs, bytes }: Stream): Promise<void> {
    const [world, random] = [this.#world, this.#random];
    const callers = nodes === "all" ? this.#members : [this.#pick(this.#members)];
    for (let i = 0; i < (perSecond * forMs) / 1_000; i++)
      world.at(world.now + random.between(0, forMs * 100) / 100, () =>
        this.#call(this.#pick(callers), this.#draw(random, { client: 0, count: 1, bytes })),
      );
    await this.#wait(forMs);
  }

  #burst({ calls, bytes }: Burst): void {
    this.#call(this.#pick(this.#members), this.#draw(this.#random, { client: 0, count: calls, bytes }));
  }

  async #change(kind: Change["kind"], nodes: readonly string[]): Promise<void> {
    const [world, program, before] = [this.#world, this.#program, this.#members];
    const id = nodes[0]!;
    const members =
      kind === "shrink" ? before.filter((one) => !nodes.includes(one)) : [...new Set([...before, ...nodes])];
    const closes = before.includes(id);
    const ofLeader = closes && nodes.some((one) => program.isLeader?.(world.node(one)!) === true);
    const isStaggered = kind === "grow" && !this.#use.starts && this.#pick([false, true]);
    const change = {
      kind,
      nodes,
      members,
      ofLeader,
      isStaggered,
      fromMs: world.now,
      untilMs: Number.POSITIVE_INFINITY,
    };
    this.#changes.push(change);
    // The clients speed up, so that calls are under way at each step.
    await this.#wait(30);
    if (closes) {
      for (const one of nodes) this.#serving.delete(one);
      const running = nodes.filter((one) => world.node(one) !== undefined);
      if (kind === "shrink") for (const one of running) await program.remove?.(world, one);
      if (kind === "shrink") await program.removeAll?.(world, nodes);
      await this.#close(running);
    }
    if (kind === "restart") await this.#wait(this.#pick([10, 300, 2_000]));
    if (kind !== "shrink") {
      if (this.#use.starts && !closes) await this.#startInTurn(nodes, this.#use.starts, kind);
      for (const one of nodes.slice(1)) world.start(one);
      if (isStaggered) await this.#wait(1_000);
      world.start(id);
      for (const one of nodes) await world.call(one, () => {});
      if (kind === "grow") await world.call(this.#pick(before), (node) => program.add?.(node, nodes));
      for (const one of nodes) this.#serving.add(one);
    }
    change.untilMs = world.now;
  }

  /** Closes the nodes at the same time. Each process ends as soon as its node has closed. */
  async #close(ids: readonly string[]): Promise<void> {
    const [world, program] = [this.#world, this.#program];
    this.#sample();
    if (ids.length === 1) {
      await world.call(ids[0]!, (node) => program.close(node));
      return world.crash(ids[0]!, "process");
    }
    for (const id of ids)
      world.on(id, async (node) => {
        await program.close(node);
        world.at(world.now, () => world.crash(id, "process"));
      });
    if (!(await world.until(() => ids.every((id) => world.node(id) === undefined), 60_000)))
      throw new Error(`Not all of ${ids} have closed.`);
  }

  async #startInTurn(ids: readonly string[], gapMs: number, kind: Change["kind"]): Promise<void> {
    // A node that an earlier member must add first gets no calls yet.
    const servesAtOnce = kind === "start" || !this.#program.add;
    for (const id of ids) {
      this.#world.start(id);
      await this.#wait(30);
      for (const one of ids) if (servesAtOnce && this.#world.node(one)) this.#serving.add(one);
      await this.#wait(this.#random.between(0, gapMs));
    }
  }

  #keepSampling(): void {
    this.#sample();
    this.#world.at(this.#world.now + sampleEveryMs, () => this.#keepSampling());
  }

  #sample(): void {
    for (const id of this.#world.ids) {
      const node = this.#world.node(id);
      if (node === undefined) continue;
      if (!this.#processes.some((one) => one.node === node)) this.#processes.push({ id, node, samples: [] });
      const { samples } = this.#processes.find((one) => one.node === node)!;
      samples.push({ atMs: this.#world.now, values: this.#program.measure?.(node) ?? {} });
    }
  }

  /** A sequential client. Its pauses grow with the time since a change has begun or ended, which keeps the history short. */
  #keepCalling(client: number): void {
    const world = this.#world;
    const random = world.random.fork(`client ${client}`);
    let last: number | undefined;
    const turn = (): void => {
      const { fromMs, untilMs } = this.#changes.at(-1)!;
      const pauseMs = Math.min(1_000, (world.now - (untilMs <= world.now ? untilMs : fromMs + 30)) / 2);
      const endedAt = last === undefined ? 0 : this.history[last]!.completedAt;
      if (endedAt !== undefined && world.now >= endedAt + pauseMs && this.#serving.size > 0) {
        last = this.history.length;
        const count = this.#use.overlap && random.between(0, 7) === 0 ? this.#use.overlap : 1;
        const calls = this.#draw(random, { client, count, sharesKey: true });
        this.#call(this.#pick([...this.#serving], random), calls, this.#habitOf(random));
      }
      world.at(
        Math.max(world.now, Math.min(world.now + pauseMs / 2, this.#wakesAtMs)) + random.between(1, 6),
        turn,
      );
    };
    world.at(0, turn);
  }

  #draw(random: Random, { client, count, sharesKey, bytes = this.#use.sizes ?? 0 }: Batch): Call[] {
    const { workload, dimensions } = this.#program;
    let key: Pick<About, "key" | "deletes"> | undefined;
    return Array.from({ length: count }, (_, i) => {
      const index = this.history.length + i;
      if (!dimensions) return workload.draw(random, { client, index });
      if (!key || !sharesKey) key = this.#drawKey(random, index);
      return workload.draw(random, { client, index, bytes, ...key });
    });
  }

  #drawKey(random: Random, index: number): Pick<About, "key" | "deletes"> {
    const { keys } = this.#use;
    if (!keys) return { key: `k${random.between(1, 3)}` };
    if (this.#liveKeys.length >= keys) return { key: this.#liveKeys.shift()!, deletes: true };
    this.#liveKeys.push(`new${index}`);
    return { key: `new${index}` };
  }

  /** A quarter of the clients' calls are given up within a few round trips. */
  #habitOf(random: Random): Impatience | undefined {
    const { habits } = this.#use;
    if (!habits || habits === "listeners" || random.between(0, 3) > 0) return undefined;
    return { habit: habits, afterMs: random.between(1, 4) };
  }

  /** Makes the calls in one turn of the node. */
  #call(id: string, inputs: readonly Call[], impatience?: Impatience): void {
    const first = this.history.length;
    for (const [i, input] of inputs.entries())
      this.history.push({
        process: `${id}.${first + i}`,
        input,
        invokedAt: this.#world.now,
        outcome: "unknown",
      });
    this.#world.on(id, (node) => {
      for (const i of inputs.keys()) void this.#perform(id, node, first + i, impatience);
    });
  }

  async #perform(id: string, node: Node, index: number, impatience?: Impatience): Promise<void> {
    const { workload } = this.#program;
    const call = this.history[index]!;
    try {
      const output = await (impatience
        ? this.#performBriefly(id, node, call.input, impatience)
        : workload.perform(node, call.input, {}));
      this.history[index] = { ...call, completedAt: this.#world.now, outcome: "ok", output };
    } catch (error) {
      const outcome = workload.hadNoEffect?.(error) ? "failed" : "unknown";
      this.history[index] = { ...call, completedAt: this.#world.now, outcome };
      if (error === aborted || (impatience?.habit === "timeouts" && isTimeout(error)))
        this.#stage.except("caller-gave-up");
      else this.#explain(id, this.history[index], error as Error);
    }
  }

  async #performBriefly(
    id: string,
    node: Node,
    call: Call,
    { habit, afterMs }: Impatience,
  ): Promise<unknown> {
    const [world, { workload, retry }] = [this.#world, this.#program];
    if (habit === "aborts") {
      const controller = new AbortController();
      world.at(world.now + afterMs, () => world.on(id, () => controller.abort(aborted)));
      return workload.perform(node, call, { signal: controller.signal });
    }
    try {
      return await workload.perform(node, call, { timeoutMs: afterMs });
    } catch (error) {
      if (habit !== "retries" || !isTimeout(error)) throw error;
      return retry ? retry(node, call, error as Error) : workload.perform(node, call, {});
    }
  }

  #explain(id: string, call: Operation<Call>, error: Error): void {
    const during = changesNear(this.#changes, call);
    const closes =
      !this.#serving.has(id) &&
      (this.#stopped.includes(id) || during.some(({ nodes }) => nodes.includes(id)));
    const others = this.history
      .filter((one) => one !== call && (one.completedAt ?? call.invokedAt) >= call.invokedAt)
      .map(({ input }) => input);
    const cause =
      closes && /stopped|closed/i.test(String(error))
        ? "own-node-closes"
        : this.#program.causeOf?.(error, during, call.input, others);
    if (cause) this.#stage.except(cause);
    else this.#violate("call failed", `${describe(call)}: ${error}`);
  }

  async #finish(): Promise<void> {
    const { workload, judge } = this.#program;
    const { history } = this;
    this.#serving.clear();
    await this.#wait(settleMs);
    const idleFromMs = this.#world.now;
    this.#sample();
    if (this.#program.measure || this.#use.age) await this.#wait(this.#use.age ?? 2 * sampleEveryMs);
    this.#sample();
    const settledAt = this.#world.now;
    for (const id of this.#members) for (const call of workload.final?.calls ?? []) this.#call(id, [call]);
    const findOpen = () => history.findLast(({ completedAt }) => completedAt === undefined);
    await this.#world.until(() => !findOpen(), settleMs);
    const open = findOpen();
    if (open) return this.#violate("no progress", `${describe(open)} has never ended`);
    const wrong =
      workload.judge?.(history, { settledAt }) ??
      judge?.(history, this.#changes, this.#stage.except) ??
      this.#program.judgeEnding?.({
        use: this.#use,
        history,
        changes: this.#changes,
        loads: this.#loads,
        processes: this.#processes,
        running: this.#processes.filter(({ id, node }) => this.#world.node(id) === node),
        warnings: this.#world.warnings,
        idle: { fromMs: idleFromMs, untilMs: settledAt },
        except: this.#stage.except,
      });
    if (wrong !== undefined) this.#violate("history", wrong);
  }

  #violate(kind: string, message: string): void {
    const excuse = this.#program.excuse?.(this.#world.warnings);
    if (excuse) return this.#stage.except(excuse);
    const steps = this.#changes.map(
      (one) => `${one.kind} ${one.nodes}${one.ofLeader ? " (leader)" : ""} at ${Math.round(one.fromMs)} ms`,
    );
    const use = this.#program.dimensions ? `\nThe world's use: ${JSON.stringify(this.#use)}` : "";
    this.#stage.violate(kind, `${message}\nThe operator's steps: ${steps.join("; ")}${use}`);
  }

  #wait(ms: number): Promise<unknown> {
    this.#wakesAtMs = this.#world.now + ms;
    return this.#world.until(() => this.#stage.stop(), ms);
  }

  #pick<Value>(values: readonly Value[], random: Random = this.#random): Value {
    return values[random.between(0, values.length - 1)]!;
  }
}

function describe({ input, process, invokedAt }: Operation<unknown>): string {
  return `the call ${process} ${JSON.stringify(input)} at ${Math.round(invokedAt)} ms`;
}
