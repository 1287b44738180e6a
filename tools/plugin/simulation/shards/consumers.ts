// Consumers of the change feeds. Each stores its position outside the cluster, and continues on one node after another.
import { type Random, sleep } from "@coterie/host";
import { pick } from "@coterie/simulation";
import { type Event, eventBytesOf, paddingOf } from "./accounts.ts";
import type { Bank, Cluster, ShardNode } from "./cluster.ts";
import type { ShardRecord } from "./shard-record.ts";

export class Consumer {
  /** While set, it takes no further turn. */
  isPaused = false;
  readonly #cluster: Cluster;
  readonly #shard: ShardRecord;
  readonly #random: Random;
  /** The last change that it has seen. */
  #last = "";
  /** How many events of that change it has not seen. */
  #left = 0;
  #position: string | undefined;
  /** The position of each change that it has seen. */
  readonly #seen: Map<string, string> = new Map();
  #isLost = false;
  /** The process of the present turn. */
  #node: ShardNode | undefined;
  /** The changes after which it has lost its position, although the feed had room for all later ones. */
  readonly #doubtful: string[] = [];

  constructor(cluster: Cluster, shard: ShardRecord, random: Random) {
    this.#cluster = cluster;
    this.#shard = shard;
    this.#random = random;
  }

  hasSeen(id: string): boolean {
    return this.#seen.keys().some((name) => name.startsWith(`${id}:`));
  }

  /** Why it has not seen its whole feed, or undefined. */
  get whyBehind(): string | undefined {
    const { name, history } = this.#shard;
    const last = history.at(-1)?.name ?? "";
    if (this.#last === last && this.#left === 0) return undefined;
    return `a consumer of ${name} is ${this.#left} events before the end of "${this.#last}", not at "${last}"`;
  }

  /** Follows the feed on this node for a while, unless it does so elsewhere. */
  async takeTurn(node: ShardNode, bank: Bank): Promise<void> {
    if (this.isPaused || (this.#node && this.#cluster.isAlive(this.#node))) return;
    this.#node = node;
    const { clock } = node.host;
    const turn = new AbortController();
    clock.wake(clock.now() + pick(this.#random, [500, 2_000, 6_000]), () => turn.abort());
    await this.#follow(node, bank, turn.signal).catch((error: Error) => {
      if (!this.#cluster.isAlive(node) || node.isClosing || error === turn.signal.reason) return;
      if (error.name === "PositionLostError") this.#onLost();
      else this.#cluster.stage.violate("unexpected error", `a feed on ${node.host.id}: ${error.stack}`);
    });
    await sleep(clock, pick(this.#random, [0, 0, 3_000]));
    if (this.#node === node) this.#node = undefined;
  }

  async #follow(node: ShardNode, { ledger }: Bank, signal: AbortSignal): Promise<void> {
    const shard = this.#shard.number;
    if (this.#isLost) {
      const { answer, position } = await ledger.readAt({ account: shard }, { shard, signal });
      [this.#last, this.#left, this.#position, this.#isLost] = [answer.name, 0, position, false];
    }
    for await (const { event, position } of ledger.changes({ shard, after: this.#position, signal })) {
      if (!this.#cluster.isAlive(node)) return;
      this.#onEvent(event);
      this.#position = position;
      if (this.#left === 0) this.#seen.set(event.name, position);
    }
  }

  #onEvent({ name, part, padding }: Event): void {
    const violate = (text: string): void =>
      this.#cluster.stage.violate(
        "feed",
        `a consumer of ${this.#shard.name} gets event ${part} of ${name} ${text}`,
      );
    const change = this.#shard.byName.get(name);
    if (change === undefined) return violate("before any replica has applied it");
    const sizes = eventBytesOf(change);
    const isNext =
      this.#left > 0
        ? name === this.#last && part === sizes.length - this.#left
        : change.after === this.#last && part === 0;
    if (!isNext) violate(`after "${this.#last}", of which ${this.#left} events were left`);
    if (padding !== paddingOf(`${part}${name}`, sizes[part])) violate("with other content");
    [this.#last, this.#left] = [name, sizes.length - part - 1];
  }

  /** Returns a consumer that has stopped at the first lost change. The shard has probably given its number to another one. */
  atLostChange(): Consumer[] {
    const lost = this.#seen.entries().find(([name]) => !this.#shard.contains(name));
    if (lost === undefined) return [];
    const late = new Consumer(this.#cluster, this.#shard, this.#random);
    [late.#last, late.#position] = lost;
    return [late];
  }

  #onLost(): void {
    const { stage, lowest } = this.#cluster;
    const later = this.#shard.history.slice(this.#shard.numberOf(this.#last));
    const behind = later.reduce((sum, change) => sum + eventBytesOf(change).length, this.#left);
    stage.count(behind > lowest.eventsMax ? "position dropped" : "position lost");
    if (behind <= lowest.eventsMax) this.#doubtful.push(this.#last);
    this.#isLost = true;
  }

  /** Call it after a write, which shows what a recovery has lost. */
  judge(): void {
    const { name } = this.#shard;
    for (const last of this.#doubtful.splice(0))
      if (this.#shard.contains(last))
        this.#cluster.stage.violate(
          "feed",
          `${name} has reported the position of "${last}" as lost, but has it`,
        );
  }
}
