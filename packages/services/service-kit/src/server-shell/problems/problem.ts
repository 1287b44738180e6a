/** An entry of a node's list of problems, which the command line, the console and the metrics show. */
export interface ListedProblem {
  /** A label of the metric. Readers must accept kinds that they do not know. */
  readonly kind: string;
  /** What `name` stands for. This decides which tokens may read the entry, and where the console links to. */
  readonly about: "cluster" | "node" | "service" | "worker" | "queue" | "workflow" | "object";
  readonly name?: string;
  /** Says what has happened, and what to do. */
  readonly text: string;
  /** Whether the problem can wait. */
  readonly isMinor?: boolean;
  /** The key prefix of a workflow or a type of objects. */
  readonly prefix?: string;
  /** The one run or queue that the operator should act on. */
  readonly target?: string | undefined;
}

export interface KnownMember {
  readonly id: string;
  readonly state: string;
  readonly votes: boolean;
  readonly version: string;
  readonly isLeaving: boolean;
  readonly zone?: string;
  readonly problems?: readonly string[];
}

export interface KnownDecision {
  readonly at: number;
  readonly leader: string;
  readonly text: string;
  readonly isProblem: boolean;
  readonly kind?: string;
}

/** The parts of `cluster.status()` that show problems. */
export interface KnownStatus {
  readonly id: string;
  readonly members: readonly KnownMember[];
  readonly groups: Readonly<Record<string, { readonly leader: string | null }>>;
  readonly decisions: readonly KnownDecision[];
  readonly zones?: readonly { readonly name: string; readonly isCritical: boolean }[];
  readonly quotas?: readonly {
    readonly service: string;
    readonly usedBytes: number;
    readonly bytesMax: number;
    readonly warning?: string;
  }[];
  readonly backup?: { readonly url: string; readonly ageMs: number; readonly problem?: string };
  readonly problems?: readonly { readonly kind: string; readonly name: string; readonly text: string }[];
}
