import type { Host, NodeId } from "@coterie/host";
import type { Stage, World } from "@coterie/simulation";
import { AwayTooLongError, createDht, type DhtNode } from "../../src/index.ts";
import { type Items, union } from "../calm/workload.ts";
import { itemsInFolder } from "./folders.ts";
import { type Loses, losing } from "./selective-faults.ts";

export interface Settings {
  readonly scenes: "calm" | "wild";
  readonly kind: "plain" | "merge" | "siblings";
  readonly copies: number;
  /** The first members in addition to `copies`. */
  readonly others: number;
  readonly members: "list" | "function";
  readonly tombstones: "by default" | "for an hour" | "in little room";
  readonly whenAwayTooLong: "stop" | "discard";
  readonly clocks: "right" | "one wrong";
}

/** A table that could not be opened is undefined. Only the `reader` has `items`. */
export interface Node {
  readonly table?: DhtNode<Items> & AsyncDisposable;
  readonly items?: readonly number[];
}

/** Ends a world at its first violation. */
export class Violation extends Error {
  readonly kind: string;

  constructor(kind: string, message: string) {
    super(message);
    this.kind = kind;
  }
}

/** The machine that reads copies of the other machines' disks. */
export const reader = "reader";
export const bytesMax: number = 2 ** 16;
export const realDayMs = 86_400_000;
const repairIntervalMs = 1_000;
const membersIntervalMs = 100;

/** The machines of one table, their members and their clocks. */
export class Cluster {
  readonly settings: Settings;
  stage!: Stage<Node>;
  listed: readonly NodeId[];
  /** The members of the nodes that do not see `listed`. */
  readonly views: Map<NodeId, readonly NodeId[]> = new Map();
  /** The nodes whose next start has `whenAwayTooLong: "discard"`. */
  readonly discarding: Set<NodeId> = new Set();
  /** The member that stays listed, but never returns. */
  dead: NodeId | undefined;
  /** Whether links are cut, or so many nodes are omitted that a call may fail although the key's owners run. */
  isDegraded = false;
  /** The selective fault, while there is one. */
  loses: Loses | undefined;
  readonly story: string[] = [];
  /** The error that the clock of n1 gets before the next days pass. */
  nextErrorMs: number | undefined;
  /** When the clock of n1 was last set back, in world time. */
  setBackAt = 0;
  /** When it was last set forward. */
  setForwardAt = 0;
  /** The nodes that have had to copy again what they had acknowledged. */
  readonly hasLostDisk: Set<NodeId> = new Set();
  #errorMs = 0;
  #skippedMs = 0;

  constructor(settings: Settings) {
    this.settings = settings;
    this.listed = Array.from(
      { length: Math.max(2, settings.copies + settings.others) },
      (_, i) => `n${i + 1}`,
    );
  }

  get world(): World<Node> {
    return this.stage.world;
  }

  /** The true time, with the days that have passed. */
  get nowMs(): number {
    return this.world.now + this.#skippedMs;
  }

  /** A tenth of the time for which tombstones are kept. */
  get dayMs(): number {
    return this.settings.tombstones === "for an hour" ? 360_000 : realDayMs;
  }

  get majority(): number {
    return Math.floor(this.settings.copies / 2) + 1;
  }

  get running(): readonly NodeId[] {
    return this.listed.filter((id) => this.world.isUp(id));
  }

  /** Whether the operator can change the members. A dead member would keep `leave()` waiting. */
  get isElastic(): boolean {
    return this.settings.members === "function" && this.dead === undefined;
  }

  async open(host: Host): Promise<Node> {
    const { kind, copies, members, tombstones, whenAwayTooLong } = this.settings;
    if (host.id === reader) return { items: await itemsInFolder(host, kind === "siblings") };
    try {
      const table = await createDht<Items>(
        losing(host, (...sent) => this.loses?.(...sent) ?? false),
        {
          members: members === "list" ? this.listed : () => this.views.get(host.id) ?? this.listed,
          copies,
          bytesMax,
          repairIntervalMs,
          membersIntervalMs,
          requestTimeoutMs: 30,
          whenAwayTooLong: this.discarding.delete(host.id) ? "discard" : whenAwayTooLong,
          ...(kind === "merge" && { merge: union }),
          ...(kind === "siblings" && { siblings: true }),
          ...(tombstones === "for an hour" && { keepDeletedMs: 10 * this.dayMs }),
          ...(tombstones === "in little room" && { keepDeletedMs: Number.POSITIVE_INFINITY }),
        },
      );
      return { table };
    } catch (error) {
      if (error instanceof AwayTooLongError) return {};
      throw error;
    }
  }

  note(text: string): void {
    this.story.push(`${Math.round(this.world.now)} ms: ${text}`);
  }

  crash(ids: readonly NodeId[]): void {
    if (ids.length > 0) this.note(`${ids} down`);
    for (const id of ids) {
      this.world.crash(id);
      this.stage.count("crash");
    }
  }

  async start(ids: readonly NodeId[]): Promise<void> {
    if (ids.length > 0) this.note(`${ids} up`);
    for (const id of ids) this.world.start(id);
    await this.world.until(() => ids.every((id) => this.world.node(id)), 10_000);
    if (this.stage.stop()) throw new Violation("node failed", `${ids} did not start`);
  }

  /** Changes the members, and waits until all nodes have seen that. Until then, reads may be old. */
  async list(listed: readonly NodeId[], sides: readonly (readonly NodeId[])[] = []): Promise<void> {
    this.note(`the members are ${(sides.length > 0 ? sides : [listed]).join(" | ")}`);
    this.listed = listed;
    this.views.clear();
    for (const side of sides) for (const id of side) this.views.set(id, side);
    await this.world.runFor(membersIntervalMs + 10);
  }

  /** A round that waits for a silent node takes longer. */
  async rounds(count: number): Promise<void> {
    const isSlow = this.isDegraded || this.running.length < this.listed.length;
    await this.world.runFor(count * repairIntervalMs + (isSlow ? 800 : 200));
  }

  /** Only the clock of n1 is ever wrong, because an expiry keeps the error of the clock that has stored it. */
  setClockError(ms: number): void {
    if (ms !== this.#errorMs) this.note(`the clock of n1 is off by ${ms / realDayMs} real days`);
    if (ms !== 0) this.stage.count("wrong clock");
    if (ms < this.#errorMs) this.setBackAt = this.world.now;
    if (ms > this.#errorMs) this.setForwardAt = this.world.now;
    this.world.jump("n1", ms - this.#errorMs);
    [this.#errorMs, this.nextErrorMs] = [ms, undefined];
  }

  get isClockSlow(): boolean {
    return this.#errorMs < 0;
  }

  /** Moves all wall clocks forward. */
  skip(ms: number): void {
    this.note(`${(ms / this.dayMs).toFixed(1)} days pass`);
    this.#skippedMs += ms;
    for (const id of this.world.ids) this.world.jump(id, ms);
  }

  async passDays(days: number): Promise<void> {
    await this.rounds(1);
    if (this.nextErrorMs !== undefined) {
      this.setClockError(this.nextErrorMs);
      await this.rounds(1);
    }
    this.skip(days * this.dayMs);
    await this.rounds(2);
  }

  /** The running nodes whose tables have stopped, with the keys that their errors name. */
  async stopped(): Promise<ReadonlyMap<NodeId, string>> {
    const stopped: Map<NodeId, string> = new Map();
    for (const id of this.running)
      await this.world.call(id, async ({ table }) => {
        try {
          await (table ? table.owners("any") : stopped.set(id, ""));
        } catch (error) {
          if (!(error instanceof AwayTooLongError)) throw error;
          stopped.set(id, /value of "(\w+)"/.exec(error.message)?.[1] ?? "");
        }
      });
    return stopped;
  }

  /** Waits until the running nodes are complete or one has stopped, and then for a round. */
  async settle(): Promise<void> {
    const isComplete = (id: NodeId): boolean => this.world.node(id)?.table?.metrics().complete === 1;
    for (let i = 0; i < 25 && !this.running.every(isComplete) && (await this.stopped()).size === 0; i++)
      await this.world.runFor(200);
    await this.rounds(1);
  }

  owners(key: string): Promise<readonly NodeId[]> {
    const id = this.running.find((one) => !this.views.has(one))!;
    return this.world.call(id, ({ table }) => table!.owners(key));
  }

  /** The items in a node's folder. */
  async itemsOf(id: NodeId): Promise<readonly number[]> {
    this.world.restore(reader, this.world.backUp(id));
    this.world.start(reader);
    const items = await this.world.call(reader, (node) => node.items!);
    this.world.crash(reader);
    return items;
  }
}
