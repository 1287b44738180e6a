import type { NodeId } from "@coterie/ports";
import type { Operation, Workload } from "../suite.ts";
import { hashText } from "../time/digest.ts";
import type { World } from "../world/world.ts";
import { isAmbientUse } from "./causes.ts";
import type { Step } from "./plan.ts";

interface Pending {
  readonly index: number;
  open: boolean;
}

/** A sequential client, which makes one call at a time and queues the others. */
interface Client<Call> {
  readonly number: number;
  /**
   * Counts the calls that the client gave up. After each of them it continues as another process in the history, because the
   * old call may still take effect.
   */
  incarnation: number;
  readonly queue: { readonly node: NodeId; readonly call: Call }[];
  pending: Pending | undefined;
}

/** Makes the calls of a plan and records their results. */
export class Clients<Node, Call> {
  readonly history: Operation<Call>[] = [];
  /** The first call that an `AmbientUseError` has ended, even if its client had given up by then. */
  ambientUse: { readonly node: NodeId; readonly call: Call; readonly error: unknown } | undefined;
  readonly #world: World<Node>;
  readonly #workload: Workload<Node, Call>;
  #timeoutMs: number;
  readonly #clients = new Map<number, Client<Call>>();
  readonly #answered = new Set<number>();
  readonly #errors = new Map<number, string>();

  constructor(world: World<Node>, workload: Workload<Node, Call>, timeoutMs: number) {
    this.#world = world;
    this.#workload = workload;
    this.#timeoutMs = timeoutMs;
  }

  /** `nodeOf` chooses the node once the call is due. */
  plan(
    step: Extract<Step<Call>, { do: "call" }>,
    salt: number,
    nodeOf: () => NodeId = () => step.node,
  ): void {
    this.#world.at(step.atMs, () => this.call(step.client, nodeOf(), step.call), salt);
  }

  /** Makes a call now, or once the client's earlier calls have ended. */
  call(number: number, node: NodeId, call: Call): void {
    let client = this.#clients.get(number);
    if (client === undefined) {
      client = { number, incarnation: 0, queue: [], pending: undefined };
      this.#clients.set(number, client);
    }
    client.queue.push({ node, call });
    this.#next(client);
  }

  /** Gives later calls this much time. Returns false if they already have it. */
  extendTimeout(timeoutMs: number): boolean {
    if (timeoutMs <= this.#timeoutMs) return false;
    this.#timeoutMs = timeoutMs;
    return true;
  }

  /** Drops the calls that have not begun. */
  dropQueued(): void {
    for (const { queue } of this.#clients.values()) queue.length = 0;
  }

  get isIdle(): boolean {
    return [...this.#clients.values()].every(({ pending }) => pending === undefined);
  }

  /** The error of a client's last call, if it failed. */
  lastErrorOf(number: number): string | undefined {
    return this.#errors.get(number);
  }

  /** Whether any call of a client was answered. */
  succeeded(number: number): boolean {
    return this.#answered.has(number);
  }

  #next(client: Client<Call>): void {
    while (client.pending === undefined) {
      const next = client.queue.shift();
      if (next === undefined) return;
      // A node that is down refuses the connection, so the call is not recorded.
      if (this.#world.node(next.node) !== undefined) this.#invoke(client, next.node, next.call);
    }
  }

  #invoke(client: Client<Call>, node: NodeId, call: Call): void {
    const world = this.#world;
    const process = `${client.number}.${client.incarnation}`;
    const index = this.history.push({ process, input: call, invokedAt: world.now, outcome: "unknown" }) - 1;
    const pending = { index, open: true };
    client.pending = pending;
    world.trace?.add({ what: "invoked", node, text: `client ${process}: ${JSON.stringify(call)}` });
    const incarnation = world.incarnationOf(node);
    const end = (outcome: Operation["outcome"], output?: unknown): void => {
      if (
        !pending.open ||
        (outcome !== "unknown" && !(world.isUp(node) && world.incarnationOf(node) === incarnation))
      )
        return;
      this.#end(client, pending, node, outcome, output);
    };
    const salt = hashText(JSON.stringify(call));
    world.on(node, (running) => void this.#perform(node, running, call, end), "client", salt);
    world.at(world.now + this.#timeoutMs, () => end("unknown"));
  }

  async #perform(
    id: NodeId,
    node: Node,
    call: Call,
    end: (outcome: Operation["outcome"], output?: unknown) => void,
  ): Promise<void> {
    try {
      end("ok", await this.#workload.perform(node, call, { timeoutMs: this.#timeoutMs }));
    } catch (error) {
      if (isAmbientUse(error)) this.ambientUse ??= { node: id, call, error };
      end(this.#workload.hadNoEffect?.(error) ? "failed" : "unknown", String(error));
    }
  }

  #end(
    client: Client<Call>,
    pending: Pending,
    node: NodeId,
    outcome: Operation["outcome"],
    output: unknown,
  ): void {
    const world = this.#world;
    pending.open = false;
    client.pending = undefined;
    const { process, input, invokedAt } = this.history[pending.index]!;
    const seen = outcome === "ok" ? { output } : {};
    this.history[pending.index] = { process, input, invokedAt, completedAt: world.now, outcome, ...seen };
    const result = JSON.stringify(output);
    world.mix(`${outcome} ${result}`);
    world.trace?.add({ what: "answered", node, text: `client ${process}: ${outcome} ${result ?? ""}` });
    if (outcome === "ok") this.#answered.add(client.number);
    else if (output !== undefined) this.#errors.set(client.number, String(output));
    if (outcome === "unknown") client.incarnation++;
    // Starts in a later event, because a client needs a moment before its next call.
    if (client.queue.length > 0) world.at(world.now, () => this.#next(client));
  }
}
