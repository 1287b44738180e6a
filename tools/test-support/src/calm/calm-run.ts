import {
  type Change,
  changesNear,
  type Operation,
  type Program,
  type Random,
  type Stage,
  type World,
} from "./program.ts";

const clients = 3;
const changesPerWorld = 8;
/** Longer than the default timeouts, and than data needs to spread. */
const settleMs = 35_000;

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
  /** When the operator acts next. The clients do not sleep beyond it. */
  #wakesAtMs = 0;

  constructor(program: Program<Host, Node, Call>) {
    this.#program = program;
  }

  get #members(): readonly string[] {
    return this.#changes.at(-1)?.members ?? [];
  }

  open(host: Host): Node | Promise<Node> {
    return this.#program.open(host, this.#changes.at(-1)!, () => this.#members);
  }

  async run(stage: Stage<Node>): Promise<void> {
    this.#stage = stage;
    this.#world = stage.world;
    this.#random = stage.world.random.fork("operator");
    this.#unused = [...stage.world.ids];
    // No node has run yet.
    for (const id of this.#unused) stage.world.crash(id, "process");
    for (let client = 1; client <= clients; client++) this.#keepCalling(client);
    try {
      await this.#operate();
    } catch (error) {
      this.#violate("change failed", String(error));
    }
    if (!stage.stop()) await this.#finish();
  }

  async #operate(): Promise<void> {
    const { permanent = 0 } = this.#program;
    await this.#change("start", this.#unused.splice(0, permanent || this.#pick([1, 1, 3])));
    for (let i = 0; i < changesPerWorld; i++) {
      await this.#wait(this.#pick(i === 0 ? [500, 70_000] : [500, 2_000, 5_000, 20_000]));
      if (this.#stage.stop()) return;
      const members = this.#members;
      const kinds: Change["kind"][] = ["restart"];
      if (members.length < 5 && this.#unused.length > 0) kinds.push("grow");
      if (members.length > Math.max(1, permanent)) kinds.push("shrink");
      const kind = i === 0 ? "grow" : this.#pick(kinds);
      if (kind === "grow") await this.#change(kind, this.#unused.splice(0, this.#pick([1, 2, 4])));
      else await this.#change(kind, [this.#pick(members.slice(kind === "shrink" ? permanent : 0))]);
    }
    await this.#wait(5_000);
  }

  async #change(kind: Change["kind"], nodes: readonly string[]): Promise<void> {
    const [world, program, before] = [this.#world, this.#program, this.#members];
    const id = nodes[0]!;
    const members =
      kind === "shrink" ? before.filter((one) => one !== id) : [...new Set([...before, ...nodes])];
    const closes = before.includes(id);
    const ofLeader = closes && program.isLeader?.(world.node(id)!) === true;
    const isStaggered = kind === "grow" && this.#pick([false, true]);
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
      this.#serving.delete(id);
      if (kind === "shrink") await program.remove?.(world, id);
      await world.call(id, (node) => program.close(node));
      world.crash(id, "process");
    }
    if (kind === "restart") await this.#wait(this.#pick([10, 300, 2_000]));
    if (kind !== "shrink") {
      for (const one of nodes.slice(1)) world.start(one);
      if (isStaggered) await this.#wait(1_000);
      world.start(id);
      for (const one of nodes) await world.call(one, () => {});
      if (kind === "grow") await world.call(this.#pick(before), (node) => program.add?.(node, nodes));
      for (const one of nodes) this.#serving.add(one);
    }
    change.untilMs = world.now;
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
        const call = this.#program.workload.draw(random, { client, index: last });
        this.#call(this.#pick([...this.#serving], random), call);
      }
      world.at(
        Math.max(world.now, Math.min(world.now + pauseMs / 2, this.#wakesAtMs)) + random.between(1, 6),
        turn,
      );
    };
    world.at(0, turn);
  }

  #call(id: string, input: Call): void {
    const { workload } = this.#program;
    const index = this.history.length;
    const call = { process: `${id}.${index}`, input, invokedAt: this.#world.now };
    this.history.push({ ...call, outcome: "unknown" });
    this.#world.on(id, async (node) => {
      try {
        const output = await workload.perform(node, input, {});
        this.history[index] = { ...call, completedAt: this.#world.now, outcome: "ok", output };
      } catch (error) {
        const outcome = workload.hadNoEffect?.(error) ? "failed" : "unknown";
        this.history[index] = { ...call, completedAt: this.#world.now, outcome };
        this.#explain(id, this.history[index], error as Error);
      }
    });
  }

  #explain(id: string, call: Operation<Call>, error: Error): void {
    const during = changesNear(this.#changes, call);
    const closes = !this.#serving.has(id) && during.some(({ nodes }) => nodes.includes(id));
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
    const settledAt = this.#world.now;
    for (const id of this.#members) for (const call of workload.final?.calls ?? []) this.#call(id, call);
    const findOpen = () => history.findLast(({ completedAt }) => completedAt === undefined);
    await this.#world.until(() => !findOpen(), settleMs);
    const open = findOpen();
    if (open) return this.#violate("no progress", `${describe(open)} has never ended`);
    const wrong =
      workload.judge?.(history, { settledAt }) ?? judge?.(history, this.#changes, this.#stage.except);
    if (wrong !== undefined) this.#violate("history", wrong);
  }

  #violate(kind: string, message: string): void {
    const steps = this.#changes.map(
      (one) => `${one.kind} ${one.nodes}${one.ofLeader ? " (leader)" : ""} at ${Math.round(one.fromMs)} ms`,
    );
    this.#stage.violate(kind, `${message}\nThe operator's steps: ${steps.join("; ")}`);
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
