import { checkAlwaysOn, checkBoolean, checkCount, checkOptions } from "../arguments.ts";
import { drawId } from "../drawn-ids.ts";
import { InvalidArgumentError } from "../errors.ts";
import { checkReplicaId } from "./replicas.ts";

/** Limits of a sequence, checked before anything is changed. */
export interface SequenceLimits {
  /**
   * Maximum number of elements ever inserted, including removed elements. Even a removed element permanently takes about two
   * bytes. Default 33,554,432.
   */
  readonly elementsMax: number;
  /** Maximum number of replicas that have ever written. Default 8,388,608. */
  readonly replicasMax: number;
  /**
   * Maximum size of pending updates in bytes. An update is pending until the updates it depends on arrive. Each takes about 350
   * bytes of memory beyond its size. Default 4,194,304.
   */
  readonly pendingBytesMax: number;
  /** @deprecated Updates are always short. */
  readonly shortUpdates?: true;
}

/** The options that all texts and lists have. */
export interface SequenceOptions extends Partial<SequenceLimits> {
  /**
   * A label for the writer, such as a user's name. It need not be unique: each instance adds a random part, and has the whole id
   * in its property `replica`. Concurrent insertions at the same position are ordered by these ids. Default: no label.
   */
  readonly replica?: string;
  /**
   * The writer's exact id, in place of a drawn one. If two writers use it, or one that has lost changes in a crash or a restore,
   * the replicas differ permanently.
   */
  readonly unsafeReplicaId?: string;
  /** Keep removed content, for `at` and `diff`. By default, removed content is erased from memory and is not encoded. */
  readonly history?: boolean;
}

/** The default of `replicasMax`. Each writer takes bytes in its update, so an update cannot claim memory out of proportion. */
export const REPLICAS_MAX: number = 1 << 23;

const DEFAULT_LIMITS: SequenceLimits = {
  elementsMax: 1 << 25,
  replicasMax: REPLICAS_MAX,
  pendingBytesMax: 1 << 22,
};

/** The names of these options. They are the same for creating and for decoding. */
export const SEQUENCE_OPTIONS: readonly string[] = [
  "replica",
  "unsafeReplicaId",
  "history",
  "elementsMax",
  "replicasMax",
  "pendingBytesMax",
  "compression",
  "shortUpdates",
];

/** Returns the options with defaults for the limits. Throws InvalidArgumentError. */
export function limitsOf<Options extends Partial<SequenceLimits>>(
  options: Options,
): Options & SequenceLimits {
  const limits = { ...DEFAULT_LIMITS, ...options };
  for (const name of ["elementsMax", "replicasMax", "pendingBytesMax"] as const) {
    if (limits[name] === undefined) Object.assign(limits, { [name]: DEFAULT_LIMITS[name] });
    checkCount(name, limits[name]);
  }
  checkAlwaysOn("shortUpdates", limits.shortUpdates);
  return limits;
}

/** Returns the options with the writer's id as both `replica` and `unsafeReplicaId`, so that they can be passed on to parts. */
export function withId<Options extends SequenceOptions>(
  options: Options,
): Options & { readonly replica: string } {
  const { replica: label, unsafeReplicaId: exact } = options;
  for (const given of [label, exact]) if (given !== undefined) checkReplicaId(given);
  if (exact !== undefined && (label ?? exact) !== exact)
    throw new InvalidArgumentError("Use the option unsafeReplicaId or replica, not both.");
  const id = exact ?? drawId(label);
  return { ...options, replica: id, unsafeReplicaId: id };
}

/** Returns all options of a text or list, with defaults. `more` lists the type's own options. Throws for unknown options. */
export function sequenceOptions<Options extends SequenceOptions>(
  options: Options,
  ...more: readonly string[]
): Options & SequenceLimits & { readonly replica: string } {
  checkOptions(options, [...SEQUENCE_OPTIONS, ...more]);
  checkBoolean("history", options.history);
  return limitsOf(withId(options));
}
