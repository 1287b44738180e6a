import type { Clock, Disk, NodeId, StateDisk, Transport } from "@coterie/ports";
import type { Health } from "../monitoring/health.ts";
import type { LogFields } from "../monitoring/log.ts";
import type { MeasuredPart, MetricsDescription, MetricsSource } from "../monitoring/metrics.ts";
import type { Random } from "../random.ts";
import type { GroupRegister } from "./group-register.ts";

/**
 * Everything that a protocol may use on its machine. The real host provides ZeroMQ, files and the monotonic clock. A simulated
 * host provides virtual time, a faulty network and a faulty disk, all from one seed. Protocols cannot tell the difference.
 *
 * Wrap a host with `withHost`, which passes on every member that it does not replace.
 */
export interface Host extends AsyncDisposable {
  readonly id: NodeId;
  /** The number of times this node has started with its current disk, up to 2^21. */
  readonly epoch: number;
  /**
   * The epoch in which this node's folder was last found to be a copy: restored from a backup, or moved to another disk. A copy
   * lacks everything that the node wrote after the copy was made. 0 or undefined: the folder is the original.
   */
  readonly restoredAt?: number;
  /** Whether `adoptFolder` has led to `restoredAt`. The operator then accepts the loss of what the folder lacks. */
  readonly isAdopted?: boolean;
  /** The environment variable `COTERIE_ACCEPT_REPLAY`, which is the default of each log's option `acceptReplay`. */
  readonly acceptsReplay?: string | undefined;
  /** For protocols with voters. Without it, a group asks no peers, and each new group needs all its voters. */
  readonly register?: GroupRegister;
  readonly clock: Clock;
  readonly random: Random;
  readonly transport: Transport;
  readonly disk: Disk;
  /** Where services with the option `folder` keep their SQLite files. Default: the machine's file system. */
  readonly stateDisk?: StateDisk;
  /**
   * Aborted when the node must stop, with the error as its reason: after a failed sync, a broken invariant or a corrupt
   * journal. Everything on the host stops, and the application should exit.
   */
  readonly failed: AbortSignal;
  /** Stops the node permanently. Only the first error is reported. */
  fail(error: Error): void;
  /**
   * Consensus protocols call this when a majority of `electors` has committed a decision together with this node. From then on,
   * the cluster refuses connections from any other cluster that has committed a decision. Until then, any cluster admits a node
   * with a new folder. Repeated calls are harmless. `leader` is the node from which this one has the decision.
   */
  settle?(electors: readonly NodeId[], leader?: NodeId): void;
  /**
   * Consensus protocols call this when a group goes on from this folder alone. On a copied folder, new nodes then join this node's
   * cluster, and refuse others. Repeated calls are harmless.
   * @internal
   */
  goOnAlone?(how: "recovered" | "adopted-itself"): void;
  /**
   * Call this on a node that bootstraps a cluster. It fixes the cluster's identity at once, so that the node still admits new
   * nodes but refuses every other cluster. Resolves with true once the identity is on disk, and with false if the node has
   * already become part of a cluster with other founders, or has a `foundingObstacle`. Throws the disk's errors. Simulated hosts
   * do not have this method.
   */
  beginCluster?(): Promise<boolean>;
  /**
   * Binds several new nodes to each other before their first decision, so that no other cluster admits one of them. Call it until
   * it returns true. The logs do not need it. Simulated hosts do not have this method.
   */
  foundCluster?(founders: readonly NodeId[]): boolean;
  /**
   * Why this node must neither found nor restore a cluster now, or undefined if it may. A refused node of Coterie 1.x looks
   * silent, but may hold the cluster's data. Simulated hosts do not have this method.
   */
  foundingObstacle?(): string | undefined;
  /** @internal A waiting group names functions and options. This replaces them with what the node's operator can do. */
  inOperatorWords?(advice: string): string;
  /**
   * The random marks of the folders that founded this node's cluster. Nodes of one cluster have a mark in common. A cluster that
   * was restored or recovered has none in common with the original. Simulated hosts do not have this method.
   */
  founderMarks?(): readonly string[];
  /**
   * Resolves when the addresses stored on this node's disk may be used. This happens at once, unless the folder is a copy. The
   * stored addresses may then belong to another cluster, so the configured addresses are tried first.
   */
  recall?(): Promise<void>;
  /** Shows a warning to the operator. Only a logger gets `fields`. A simulation lists the warnings in its report. */
  warn(text: string, fields?: LogFields): void;
  /**
   * Tells the operator of a change, such as a new leader. The field `event` names the kind of change. The real host has this
   * method only if it has a logger, and sums up the same event of many groups.
   */
  info?(text: string, fields?: LogFields): void;
  /** The problems of a node that still runs, and the background checks of its stored data. Simulated hosts have it on request. */
  readonly health?: Health;
  /** Marks a point at which a crash may be critical, such as `raft:after-persist`. A simulated host can crash exactly there. */
  reach(point: string): void;
  /** @internal Reports new large buffers that stay in use for a while, so that the real host can space out garbage collections. */
  noteLargeBuffers?(bytes: number): void;
  /**
   * The metrics of everything that runs on the host, in snake_case and prefixed with the name of their source:
   * `transport_dropped_outbox_full`.
   */
  metrics(): Readonly<Record<string, number>>;
  /**
   * Adds a source to `metrics`, under a unique name. Returns a function that removes it. `description` gives the values their
   * types, help texts and labels in `prometheusMetrics`.
   */
  measure(name: string, source: MetricsSource, description?: MetricsDescription): () => void;
  /** What `measure` has added. */
  measured(): readonly MeasuredPart[];
}
