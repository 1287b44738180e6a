// Steady callers. Each repeats its call through the nodes that serve, as the manual says, and must get an outcome in time.
import { pick } from "@coterie/simulation";
import type { Order } from "../calls.ts";
import { type CallError, type Leg, outcomeOf } from "../clients.ts";
import type { ShardNode } from "../cluster.ts";
import type { Run } from "../run.ts";

type Node = Required<ShardNode>;

interface Pending {
  readonly what: string;
  readonly beganMs: number;
  /** Each release refuses input that it does not know, so only some nodes can take the call. */
  readonly knows: (node: Node) => boolean;
  readonly attempt: (node: Node) => Promise<CallError | undefined>;
  /** The process of the open attempt. */
  node?: Node | undefined;
  error?: CallError;
}

/** A call may meet the elections of a few restarts in a row, and a transaction that a killed node has left. */
const patienceMs = 15_000;
const attemptMs = 3_000;
const pauseMs = 250;

export class Callers {
  /** The newest kind of command that the callers use. */
  newestCommand = 0;
  readonly #run: Run;
  readonly #pending: Set<Pending> = new Set();
  /** Until this time, the operator has stopped more nodes than the cluster can spare. */
  #outageUntilMs = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  get whyBusy(): string | undefined {
    const [first] = this.#pending;
    return first && `${first.what} has no outcome: ${first.error}`;
  }

  start(everyMs: number): void {
    const { world } = this.#run.cluster.stage;
    this.#run.load((node) => node.hasJoined && this.#begin(node as Node), everyMs);
    const tick = (): void => {
      for (const pending of this.#pending) this.#continue(pending);
      world.at(world.now + pauseMs, tick);
    };
    tick();
  }

  /** Calls may wait during `work`. They must end in time after it. */
  async duringOutage(work: () => Promise<void>): Promise<void> {
    this.#outageUntilMs = Number.POSITIVE_INFINITY;
    await work();
    this.#outageUntilMs = this.#run.cluster.stage.world.now;
  }

  #begin(node: Node): void {
    const { clients, random } = this.#run;
    const { newestCommand, newestQuery, mistake } = node.release.code;
    const kind = pick(random, [
      "read",
      "read",
      "change",
      "change",
      "transfer",
      "transfer",
      "repeat",
    ] as const);
    const isNew = random.float() < 0.5;
    const earlier = clients.drawEarlier();
    if (kind === "read") this.#read(clients.drawAccount(), isNew ? newestQuery : 0);
    else if (kind === "repeat" && earlier) this.place(earlier);
    else {
      const since =
        mistake?.is === "forgottenVersion" ? newestCommand : Math.min(newestCommand, this.newestCommand);
      const legs = clients.drawLegs(kind === "transfer" && node.bank.coordinator !== undefined);
      const asNew = (leg: Leg): Leg => (isNew && since > 0 ? { ...leg, since } : leg);
      this.place(clients.order(legs.map(asNew), clients.newKey()));
    }
  }

  /** Reads each shard, with the newest query of the current release. */
  readAll(): void {
    const { cluster, operator } = this.#run;
    for (const { number } of cluster.shards) this.#read(number, operator.release.code.newestQuery);
  }

  #read(account: number, since: number): void {
    const query = { account, ...(since > 0 && { since }) };
    const knows = ({ release }: Node): boolean => release.code.newestQuery >= since;
    const attempt = (node: Node): Promise<CallError | undefined> =>
      this.#run.clients.read(node, node.bank, query, attemptMs);
    this.#add(`the read ${JSON.stringify(query)}`, knows, attempt);
  }

  /** Repeats an order until it has an outcome. A new command is given up if no node knows it any more. */
  place(order: Order): void {
    const { clients } = this.#run;
    const { since = 0 } = order.commands[0]!;
    const knows = ({ release }: Node): boolean => release.code.newestCommand >= since;
    this.#add(order.id, knows, (node) => clients.send(node, node.bank, order, attemptMs));
  }

  #add(what: string, knows: Pending["knows"], attempt: Pending["attempt"]): void {
    const pending = { what, knows, attempt, beganMs: this.#run.cluster.stage.world.now };
    this.#pending.add(pending);
    this.#continue(pending);
  }

  #continue(pending: Pending): void {
    const { cluster, random, operator } = this.#run;
    const { stage } = cluster;
    const { world } = stage;
    if (world.now > Math.max(pending.beganMs, this.#outageUntilMs) + patienceMs)
      stage.violate(
        "repeated call fails",
        `${pending.what} has no outcome after ${patienceMs} ms: ${pending.error}`,
      );
    if (pending.node && cluster.isAlive(pending.node)) return;
    const able = cluster.serving.filter(pending.knows);
    if (able.length === 0) {
      if (!pending.knows({ release: operator.release } as Node)) this.#pending.delete(pending);
      return;
    }
    const node = pick(random, able);
    pending.node = node;
    world.on(node.host.id, async () => {
      const error = await pending.attempt(node);
      if (!cluster.isAlive(node)) return;
      pending.node = undefined;
      // The manual lets a new command fail until all replicas know it.
      if (error === undefined || outcomeOf(error) === "refused" || error.name === "MembersBehindError")
        this.#pending.delete(pending);
      else pending.error = error;
    });
  }
}
