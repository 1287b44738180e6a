import type { Host, Random } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { FaultKind, Plan, Settings } from "./plan/plan.ts";
import type { World, WorldOptions } from "./world/world.ts";

/** One call of a client, in the form that `@coterie/checker` checks. */
export interface Operation<Call = unknown> {
  /** A sequential client. After giving up a call, the client continues under another name. */
  readonly process: string;
  readonly input: Call;
  /** Virtual milliseconds. */
  readonly invokedAt: number;
  readonly completedAt?: number | undefined;
  /** `ok`: answered. `failed`: had no effect. `unknown`: may take effect at any time, or never. */
  readonly outcome: "ok" | "failed" | "unknown";
  readonly output?: unknown;
}

/** The clients' calls, and the check of their history. */
export interface Workload<Node, Call> {
  /** Draws one call. It must be plain JSON, which is saved with the plan. */
  readonly draw: (random: Random, about: { readonly client: number; readonly index: number }) => Call;
  /** Makes the call on a node. */
  readonly perform: (node: Node, call: Call, wait: Wait) => unknown;
  /** Whether the error proves that the call had no effect. Default: never. */
  readonly hadNoEffect?: (error: unknown) => boolean;
  /**
   * Checks the whole history. Returns what is wrong, or undefined. `healedAt` is the time at which the faults ended for the
   * healthy nodes, or undefined if the run had no healthy phase. `settledAt` is the time at which the `final` calls began.
   * `except` counts one of the suite's `exceptions`.
   */
  readonly judge?: (
    history: readonly Operation<Call>[],
    run?: {
      readonly healedAt: number | undefined;
      readonly settledAt?: number | undefined;
      readonly except?: (name: string) => void;
    },
  ) => string | undefined;
  /**
   * The kind of a call, for counting answers. At least one call of each kind must be answered, at the latest once a quorum is
   * healthy. Default: the call's `op` or `type`.
   */
  kind?(call: Call): string;
  /** Whether the call may fail even in a healthy cluster. Default: never. */
  mayGoUnanswered?(call: Call): boolean;
  /** The call that must succeed once a quorum is healthy again. Default: a call returned by `draw`. */
  readonly probe?: Call;
  /**
   * Calls that must succeed on every healthy node at the end of the run, such as a read of each key. They begin `afterMs` after
   * all other calls have ended.
   */
  readonly final?: { readonly calls: readonly Call[]; readonly afterMs?: number };
}

/** A condition that must hold after every event, whatever the faults. */
export interface Invariant<Node> {
  readonly name: string;
  /**
   * Called after each event of a node. Returns what is wrong, or undefined. It must be fast, so check only what has changed.
   * `except` counts one of the suite's `exceptions`. `nowMs` is the world's time.
   */
  readonly check: (
    node: Node,
    id: NodeId,
    except?: (name: string) => void,
    nowMs?: number,
  ) => string | undefined;
}

/** How nodes join and leave. Each function is called on another member, and is repeated until it succeeds. */
export interface MemberChanges<Node> {
  /** How many nodes begin as members. `node` gets only these as its `nodes`. The others start when they are added. Default: 3. */
  readonly first?: number;
  /** Resolves once the node `id`, which has been started, is a member. */
  add(member: Node, id: NodeId, wait: Wait): unknown;
  /** Resolves once the others can do without the node `id`. It then stops for good. */
  remove(member: Node, id: NodeId, wait: Wait): unknown;
}

/** Describes a protocol to the simulator: how a node starts, which calls clients make, and what must hold. */
export interface Suite<Node, Call = unknown> {
  readonly name: string;
  /** The number of nodes, or several numbers to draw from. */
  readonly nodes: number | readonly number[];
  /** Starts a node. Its disk is empty the first time. After a crash, the disk has the data that survived. */
  readonly node: (host: Host, nodes: readonly NodeId[], settings: Settings) => Node | Promise<Node>;
  /**
   * Starts a node with the second release of the program, in place of `node`. If defined, each plan upgrades nodes, and most
   * plans also roll them back, whatever `faults` says.
   */
  // biome-ignore lint/suspicious/noExplicitAny: a suite can be spread into one with another type of nodes.
  readonly nextRelease?: (host: Host, nodes: readonly NodeId[], settings: Settings) => any;
  /** If defined, each plan adds or removes up to four nodes, one at a time. All members then become healthy at the end. */
  readonly members?: MemberChanges<Node>;
  /** Settings that differ between runs. Each seed draws a value for every setting. Shrinking a plan tries the first value. */
  readonly settings?: Readonly<Record<string, readonly Settings[string][]>>;
  readonly workload: Workload<Node, Call>;
  /** Creates the invariants of one run. They may keep state. */
  readonly invariants?: () => readonly Invariant<Node>[];
  /**
   * The kinds of faults that occur: `everything` (the default), `nothing`, or a list. `everything` means all faults that a
   * protocol with a disk must tolerate. Bit rot and wiped disks occur only if a list names them, because few protocols tolerate
   * them.
   */
  readonly faults?: "everything" | "nothing" | readonly FaultKind[];
  /** Whether half of the runs have hints about crashed processes (`onUnreachable`), also false and late ones. Default: false. */
  readonly hints?: boolean;
  /** Whether a node may stop itself with this error. Default: only with the error of an injected disk fault. */
  readonly mayStop?: (error: unknown, id: NodeId) => boolean;
  /** What the suite's checks tolerate: a reason for each name. The report counts how often each exception was used. */
  readonly exceptions?: Readonly<Record<string, string>>;
  /** Replaces the simulator's clients and phases, for a suite with its own machines and procedures. Called once for each run. */
  // biome-ignore lint/suspicious/noExplicitAny: a suite can be spread into one with other types of nodes and calls.
  readonly script?: (plan: Plan<any>) => Script<any, any>;
  /** Whether the healthy nodes agree. Called until it returns true. */
  readonly converged?: (nodes: readonly Node[]) => boolean;
  /**
   * Whether the node has an important role now, such as leader or coordinator. Half of the faults that affect one node then
   * target such a node.
   */
  readonly isChief?: (node: Node) => boolean;
  /**
   * If defined, the fault `wipe` restores the disk of any node to an earlier state, instead of emptying some disks. Returns
   * whether such a node has caught up again. Until then no other disk is restored.
   */
  readonly hasCaughtUp?: (node: Node) => boolean;
  /** Multiplies the number of faults. Default: 1, which is a few dozen in a run. */
  readonly intensity?: number;
  /** Virtual time in which faults occur. Default: 20,000 ms. */
  readonly durationMs?: number;
  /** Delays all drawn steps and the end of the first phase, so that a slow start is over by then. Default: 0. */
  readonly startMs?: (settings: Settings) => number;
  /**
   * Which nodes become healthy at the end: a majority (the default) or all. Use `all` for protocols that may also need a node
   * outside that majority.
   */
  readonly heals?: "majority" | "all";
  /**
   * With `heals: "all"`: whether the cluster must also recover after a minority has lost data through `wipe` or `rot`. Default:
   * never, and such a run skips the check of progress.
   */
  readonly healsLostDisks?: (lost: ReadonlySet<NodeId>, nodes: readonly NodeId[]) => boolean;
  /** Virtual time in which the healthy nodes must make progress. Default: 30,000 ms. */
  readonly livenessMs?: number;
  /** How long a client waits for an answer. Default: 5,000 ms. */
  readonly callTimeoutMs?: number;
  /** Number of calls of all clients together. Default: 200. */
  readonly calls?: number;
  /** Number of clients. Each makes one call at a time, so long timeouts need more clients. Default: each seed draws 1 to 6. */
  readonly clients?: number;
  /** Describes a message for the trace. Default: its JSON. */
  readonly describe?: (channel: string, message: unknown) => string;
}

/** Leads one run, in place of the simulator's clients and phases. The simulator still injects the plan's faults. */
export interface Script<Node, Call> {
  /** Machines in addition to the plan's nodes, such as clients. */
  readonly machines: readonly NodeId[];
  /** Overrides options of the world. */
  readonly world?: Partial<WorldOptions<Node>>;
  /** The calls that the script has made, for the report. */
  readonly history: readonly Operation<Call>[];
  /** Runs the world, makes the plan's calls, and checks the results. */
  run(stage: Stage<Node>): Promise<void>;
}

/** What the simulator offers to a script. */
export interface Stage<Node> {
  readonly world: World<Node>;
  /** Checks why nodes have stopped, and returns true after a violation. Call it after each event, through `world.run`. */
  stop(): boolean;
  /** Reports a violation. Only the first one counts. */
  violate(kind: string, message: string): void;
  /** Counts one of the suite's `exceptions`. */
  except(name: string): void;
  /** Like `except`, and also reports that this run has skipped a check of progress. */
  skipProgress(name: string): void;
  /** Counts a fault that the script has injected. */
  count(fault: string): void;
  /**
   * Makes these machines and the links between them healthy. No further fault of the plan begins. The faults of all other
   * machines and links last until a later call heals them.
   */
  heal(nodes: readonly NodeId[]): void;
}
