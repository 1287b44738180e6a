// What a protocol supplies for its calm worlds. The simulator's tests depend on this project, so the parts of the simulator's
// types that calm worlds use are repeated here.
import type { Dimensions, Random, Use } from "./use.ts";

export interface Operation<Call> {
  readonly process: string;
  readonly input: Call;
  readonly invokedAt: number;
  readonly completedAt?: number | undefined;
  readonly outcome: "ok" | "failed" | "unknown";
  readonly output?: unknown;
}

export interface World<Node> {
  readonly ids: readonly string[];
  readonly now: number;
  readonly random: { fork(name: string): Random };
  readonly warnings: readonly { readonly text: string; readonly nodes: readonly string[] }[];
  node(id: string): Node | undefined;
  start(id: string): void;
  crash(id: string, kind: "process"): void;
  jump(id: string, byMs: number): void;
  pause(id: string): void;
  resume(id: string): void;
  partition(...groups: readonly (readonly string[])[]): () => void;
  at(atMs: number, act: () => void): void;
  on(id: string, act: (node: Node) => void): void;
  call(id: string, act: (node: Node) => unknown): Promise<unknown>;
  until(condition: () => boolean, withinMs: number): Promise<boolean>;
}

export interface Links {
  readonly duplicate?: number;
  readonly bytesPerMs?: number;
}

export interface Stage<Node> {
  readonly world: World<Node>;
  stop(): boolean;
  violate(kind: string, message: string): void;
  except(name: string): void;
}

/** One step of the operator. */
export interface Change {
  readonly kind: "start" | "grow" | "shrink" | "restart";
  readonly nodes: readonly string[];
  /** The members after the step. */
  readonly members: readonly string[];
  readonly ofLeader: boolean;
  /** Whether the first of the new nodes starts a second after the others. */
  readonly isStaggered: boolean;
  readonly fromMs: number;
  untilMs: number;
}

/** The changes that were under way during a call, or ended at most `beforeMs` before it. */
export function changesNear(changes: readonly Change[], call: Operation<unknown>, beforeMs = 0): Change[] {
  return changes.filter(
    ({ fromMs, untilMs }) => fromMs <= call.completedAt! && call.invokedAt <= untilMs + beforeMs,
  );
}

/** What the world asks of a call. Only a suite with `dimensions` gets more than `client` and `index`. */
export interface About {
  readonly client: number;
  /** The call's place in the history. */
  readonly index: number;
  readonly key?: string;
  /** Whether the call should delete `key`, which the world will not use again. */
  readonly deletes?: boolean;
  readonly bytes?: number;
}

/** The result of the program's `measure` at one time. */
export interface Sample {
  readonly atMs: number;
  readonly values: Readonly<Record<string, number>>;
}

/** A node from one start to the next stop. */
export interface Process<Node> {
  readonly id: string;
  readonly node: Node;
  /** Taken every five seconds, before and after each load, and before the node closes. */
  readonly samples: Sample[];
}

/** A stream or a burst, with the quiet time after it. */
export interface Load {
  readonly kind: "stream" | "burst";
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A world that has ended. */
export interface Ending<Node, Call> {
  readonly use: Use;
  readonly history: readonly Operation<Call>[];
  readonly changes: readonly Change[];
  readonly loads: readonly Load[];
  readonly processes: readonly Process<Node>[];
  /** The processes that still run. */
  readonly running: readonly Process<Node>[];
  readonly warnings: World<Node>["warnings"];
  /** From when the world should have been idle, and when the final calls began. */
  readonly idle: { readonly fromMs: number; readonly untilMs: number };
  except(name: string): void;
}

/** What an episode can do between two changes. The clients keep calling. */
export interface Scene<Node, Call> {
  readonly world: World<Node>;
  readonly random: Random;
  readonly use: Use;
  /** The nodes that get new calls. */
  readonly serving: Set<string>;
  members(): readonly string[];
  wait(ms: number): Promise<unknown>;
  /** Makes calls in one turn of a node, and does not wait for them. */
  begin(id: string, calls: (firstIndex: number) => readonly Call[]): void;
  /** Makes calls in one turn of a node, and waits until they have ended. */
  call(id: string, calls: (firstIndex: number) => readonly Call[]): Promise<readonly Operation<Call>[]>;
  /** Closes nodes. They stay members, until a `restart` or a `shrink` names them. */
  stop(ids: readonly string[]): Promise<void>;
  change(kind: "shrink" | "restart", ids: readonly string[]): Promise<void>;
  drawChange(): Promise<void>;
}

/** A longer step of the operator that a suite defines. */
export type Episode<Node, Call> = (scene: Scene<Node, Call>) => Promise<void>;

export interface Workload<Node, Call> {
  draw(random: Random, about: About): Call;
  perform(node: Node, call: Call, wait: object): unknown;
  hadNoEffect?(error: unknown): boolean;
  judge?(
    history: readonly Operation<Call>[],
    run?: { readonly settledAt?: number | undefined },
  ): string | undefined;
  /** Calls that each member must answer at the end. */
  readonly final?: { readonly calls: readonly Call[] };
}

export interface Program<Host, Node, Call> {
  readonly name: string;
  /** How many nodes are members from the start to the end. Default: 0. */
  readonly permanent?: number;
  /** The ways in which worlds may be wider. Each world draws a few of them. Default: none. */
  readonly dimensions?: Dimensions;
  /** Machines that never become members. Only an episode starts them. */
  readonly outsiders?: readonly string[];
  /** How a link differs from the simulator's default. */
  network?(use: Use, from: string, to: string): Links;
  /** Whether all members start together, and the operator's own changes are only restarts. */
  hasFixedMembers?(use: Use): boolean;
  /** The episodes of a world, in their order. Each follows a drawn change. */
  episodes?(use: Use): readonly Episode<Node, Call>[];
  /** Starts a node as the README does. `change` is the reason, and `members` returns the operator's current list. */
  open(host: Host, change: Change, members: () => readonly string[], use: Use): Node | Promise<Node>;
  close(node: Node): unknown;
  /** Runs on an earlier member, once the new nodes have started. */
  add?(member: Node, ids: readonly string[]): unknown;
  /** Runs before a node closes for good. */
  remove?(world: World<Node>, id: string): Promise<unknown>;
  /** Like `remove`, for all nodes of a change at once. */
  removeAll?(world: World<Node>, ids: readonly string[]): Promise<unknown>;
  isLeader?(node: Node): boolean;
  readonly workload: Workload<Node, Call>;
  /** Names the exception that explains a failed call. `during` and `others` are the changes and calls that overlap it. */
  causeOf?(error: Error, during: readonly Change[], call: Call, others: readonly Call[]): string | undefined;
  /** A check of the history that depends on the changes. Returns what is wrong. */
  judge?(
    history: readonly Operation<Call>[],
    changes: readonly Change[],
    except: (name: string) => void,
  ): string | undefined;
  /** What the manual tells a caller to do after a timeout, for the habit `retries`. Default: the same call again. */
  retry?(node: Node, call: Call, error: Error): unknown;
  /** A node's counters and gauges, for `judgeEnding`. */
  measure?(node: Node): Readonly<Record<string, number>>;
  /** A check of what the nodes have seen, dropped and spent. Returns what is wrong. */
  judgeEnding?(ending: Ending<Node, Call>): string | undefined;
  /** Names the exception under which the manual promises nothing for this world, such as a warning about its options. */
  excuse?(warnings: World<Node>["warnings"]): string | undefined;
  readonly exceptions?: Readonly<Record<string, string>>;
}
