import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type {
  NodeFailure,
  Operation,
  Plan,
  RegisterCall,
  Release,
  Settings,
  Stage,
} from "@coterie/simulation";
import type { RegistersHandle } from "../calls.ts";
import { small, type Tried, workload } from "../consensus-suites.ts";
import { founder, Operator } from "./operator.ts";
import { type FeeCommand, registersOf } from "./program.ts";

/** `new-disk` hits the node of the call, or the founder. */
export type LifecycleCall = RegisterCall | { readonly op: "new-disk"; readonly ofFounder: boolean };

const wait = { timeoutMs: 5_000 };

/** One run of `lifecycleSuite`: starts the members, makes the calls, and checks the results. */
export class LifecycleRun {
  readonly #stage: Stage<RegistersHandle>;
  readonly #plan: Plan<LifecycleCall>;
  readonly #history: Operation<RegisterCall>[];
  readonly #operator: Operator;
  /** The state after each command, from the first member that has applied it. */
  readonly #states = new Map<number, { readonly id: NodeId; readonly state: string }>();
  #hasProposedFee = false;
  #failuresSeen = 0;

  constructor(stage: Stage<RegistersHandle>, plan: Plan<LifecycleCall>, history: Operation<RegisterCall>[]) {
    this.#stage = stage;
    this.#plan = plan;
    this.#history = history;
    this.#operator = new Operator(stage, plan.settings!);
  }

  async start(
    { create }: Tried<RegistersHandle>,
    host: Host,
    release: Release,
    settings: Settings,
  ): Promise<RegistersHandle> {
    const member = await create(host, {
      ...small,
      group: "registers",
      voters: this.#operator.votersOf(host.id),
      stateMachine: registersOf(host, release, settings, (index, state) => this.#compare(host, index, state)),
      snapshotEntries: Number(settings.snapshotEntries),
      digestEntries: 8,
    });
    member.on("diverged", ({ index, members }) =>
      this.#stage.violate(
        "diverged",
        `${host.id} reports that ${members.join(", ")} differ at entry ${index}`,
      ),
    );
    // Without these listeners, the member would print the errors.
    member.on("lost-disk", () => {});
    member.on("failed", ({ error }) => host.fail(error));
    member.propose({ key: "started", value: host.random.between(1, 1_000_000) }, wait).catch(() => {});
    return member;
  }

  async run(): Promise<void> {
    const { world } = this.#stage;
    for (const step of this.#plan.steps) {
      if (step.do !== "call") continue;
      const { atMs, node, call } = step;
      world.at(atMs, () => {
        if (call.op === "new-disk") this.#operator.newDisks.push(call.ofFounder ? founder : node);
        else this.#call(node, call);
      });
    }
    await world.run(this.#plan.durationMs, () => this.#stop());
    if (this.#plan.livenessMs === 0) this.#stage.skipProgress("no-second-phase");
    else if (!this.#stop()) await this.#recover();
    const wrong = this.#stop() ? undefined : workload.judge!(this.#history);
    if (wrong !== undefined) this.#stage.violate("history", wrong);
  }

  /** Once the faults end, each node must vote, write and read. */
  async #recover(): Promise<void> {
    const { world } = this.#stage;
    const operator = this.#operator;
    const endMs = world.now + this.#plan.livenessMs;
    operator.newDisks.length = 0;
    this.#stage.heal(world.ids);
    const calls: RegisterCall[] = [workload.probe!, { op: "get", key: "k2" }];
    const open = new Set(world.ids.flatMap((id) => calls.map((call) => ({ id, call }))));
    while (open.size > 0 && world.now < endMs && !this.#stop()) {
      if (operator.isWhole) for (const each of open) this.#call(each.id, each.call, () => open.delete(each));
      await world.run(world.now + 1_000, () => this.#stop());
    }
    if (open.size === 0) return;
    const what = operator.isWhole
      ? "not all nodes answer"
      : `not all nodes vote (addVoter: ${operator.lastError ?? "no error"})`;
    const nodes = world.ids.map((id) => JSON.stringify(world.node(id)?.status()) ?? `${id} is down`);
    this.#stage.violate("no progress", [what, ...nodes].join("\n"));
  }

  #call(id: NodeId, input: RegisterCall, onAnswer?: () => void): void {
    const { world } = this.#stage;
    world.on(id, async (member) => {
      const index = this.#history.length;
      const begun = { process: String(index), input, invokedAt: world.now };
      this.#history.push({ ...begun, outcome: "unknown" });
      world.trace?.add({ what: "invoked", node: id, text: `client ${index}: ${JSON.stringify(input)}` });
      try {
        const output = await this.#perform(member, world.releaseOf(id), input);
        if (world.node(id) !== member) return;
        this.#history[index] = { ...begun, completedAt: world.now, outcome: "ok", output };
        world.trace?.add({ what: "answered", node: id, text: `client ${index}: ok ${output}` });
        onAnswer?.();
      } catch (error) {
        if (workload.hadNoEffect!(error))
          this.#history[index] = { ...begun, completedAt: world.now, outcome: "failed" };
      }
    });
  }

  #perform(member: RegistersHandle, release: Release, call: RegisterCall): unknown {
    if (release === 1 || !this.#plan.settings!.usesNewCommand || call.op !== "put" || call.value % 2 !== 1)
      return workload.perform(member, call, wait);
    this.#hasProposedFee = true;
    const command: FeeCommand = { key: call.key as string, value: call.value, fee: 5 };
    return member.propose(command, wait);
  }

  #compare({ id }: Host, index: number, state: string): void {
    const first = this.#states.get(index) ?? { id, state };
    this.#states.set(index, first);
    if (first.state !== state)
      this.#stage.violate(
        "different states",
        `after entry ${index}, ${id} has ${state}, but ${first.id} had ${first.state}`,
      );
  }

  #stop(): boolean {
    const { failures } = this.#stage.world;
    if (this.#stage.stop()) return true;
    while (this.#failuresSeen < failures.length) this.#onStopped(failures[this.#failuresSeen++]!);
    return this.#stage.stop();
  }

  #onStopped({ node, error }: NodeFailure): void {
    const { name } = error as Error;
    if (name === "NewerDataError" && !this.#hasProposedFee)
      this.#stage.violate(
        "refused rollback",
        `${node} has stopped, although no new command was used: ${error}`,
      );
  }
}
