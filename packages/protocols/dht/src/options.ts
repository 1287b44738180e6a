import {
  type Chosen,
  chooseOptions,
  OptionError,
  type OptionRule,
  type OptionTable,
  refuseAsync,
} from "@coterie/options";
import { type Codec, isNodeId, type NodeId } from "@coterie/ports";
import { values } from "@coterie/state-machine";
import { checkedCodec } from "./callbacks.ts";
import { defaultKeepDeletedMs } from "./core/storage/replica.ts";
import type { Chord, Ring } from "./node/dht.ts";

/** Options of `createDht`. Durations are in milliseconds and sizes are in bytes. */
export interface DhtOptions<Value> {
  /**
   * The nodes that store the table. Pass a list, or a function that is polled for the current list, such as
   * `() => membership.alive().map(({ id }) => id)`. A node that is not in the list can read and write keys but stores no data.
   * You can also pass a ring created by `createChord`.
   */
  readonly members: readonly NodeId[] | (() => readonly NodeId[]) | Chord;
  /** Distinguishes multiple tables on the same host. Default: `values`. */
  readonly name?: string;
  /**
   * The codec for values. The default codec supports plain values, `Map`, `Set`, `Date` and bytes. For raw bytes, use
   * `bytesCodec`.
   */
  readonly codec?: Codec<Value>;
  /**
   * A function that merges two concurrently written values, for example using the types in `@coterie/crdt`. The function
   * must be commutative, associative and idempotent, and all nodes must use the same function. By default, the later write
   * wins.
   */
  readonly merge?: (one: Value, other: Value) => Value;
  /**
   * Whether to keep concurrently written values as siblings. `get` then returns all siblings along with a `seen` token. To
   * replace the siblings, pass that token to `put`. Must be the same on all nodes. Default: false.
   */
  readonly siblings?: boolean;
  /** Number of nodes that store each value. Must be the same on all nodes. Default: 3. */
  readonly copies?: number;
  /**
   * A function that returns a node's zone, such as its rack or machine. Replicas are spread across as many zones as possible.
   * The function is polled together with `members`, and must return the same result on all nodes, as in
   * `(id) => membership.member(id)?.metadata.zone ?? ""`. By default, each node is its own zone.
   */
  readonly zoneOf?: (id: NodeId) => string;
  /** Default timeout for calls. Default: 10,000. */
  readonly timeoutMs?: number;
  /** How long to wait for a node's reply before asking another node. A long or busy link gets more time. Default: 200. */
  readonly requestTimeoutMs?: number;
  /** How often to poll the `members` function. Default: 200. */
  readonly membersIntervalMs?: number;
  /** How often a node compares its values with the other replicas. Default: 30,000. */
  readonly repairIntervalMs?: number;
  /** Bandwidth limit for copying values between nodes, in bytes per second. Default: 16 MiB. */
  readonly handoffBytesPerSecond?: number;
  /**
   * How long to keep tombstones, and so how long a node can be away and still learn of each deletion. With `Infinity`, a
   * tombstone is dropped only for room. Default: 10 days.
   */
  readonly keepDeletedMs?: number;
  /**
   * What a node does with old values that the others lack and may have deleted while it was away. With `stop`, its table stops
   * with `AwayTooLongError`. With `discard`, it drops them, even if no other node has ever had them. With `auto`, it stops,
   * unless `keepDeletedMs` is `Infinity` or less than 10 days, and the node has not belonged to a second table. Default: `auto`.
   */
  readonly whenAwayTooLong?: "auto" | "stop" | "discard";
  /** Maximum length of a key in characters. Default: 512. */
  readonly keyLengthMax?: number;
  /** Maximum size of an encoded value. Default: 1 MiB. */
  readonly valueBytesMax?: number;
  /**
   * Maximum total size of the values that a node stores in memory and on disk. An entry counts as its key, its value and 64
   * bytes. It takes about 550 bytes more in memory, or 900 with Kademlia, so small values can take 8 to 14 times this size.
   * Default: 256 MiB.
   */
  readonly bytesMax?: number;
}

/** The options of `createKademlia` that it does not share with `createDht`. */
export interface KademliaOwnOptions {
  /**
   * Addresses of existing nodes, or an empty list for the first node. One reachable seed is enough, and nodes can start in
   * any order.
   */
  readonly seeds: readonly string[];
  /**
   * Number of contacts per bucket (Kademlia's `k`), which is also the number of nodes that must reply to a lookup. Default: 20.
   */
  readonly contacts?: number;
  /** Maximum number of concurrent requests per lookup (Kademlia's alpha). Default: 3. */
  readonly parallel?: number;
  /**
   * Number of disjoint lookup paths. A malicious node can misdirect only the lookup path that passes through it. Default: 1.
   */
  readonly paths?: number;
  /** How often a node looks for new neighbors and hands off the values that those neighbors own. Default: 10,000. */
  readonly repairIntervalMs?: number;
  /**
   * What a node does with old values that the others may have deleted while it was away: `stop` with `AwayTooLongError`,
   * `discard` them, or `keep` them. With `auto`, it stops, but with a `keepDeletedMs` of `Infinity` or less than 10 days, it
   * discards those that a neighbor lacks. Default: `auto`.
   */
  readonly whenAwayTooLong?: "auto" | "stop" | "discard" | "keep";
}

/** Options of `createKademlia`. */
export interface KademliaOptions<Value>
  extends KademliaOwnOptions,
    Pick<
      DhtOptions<Value>,
      "name" | "merge" | "siblings" | "copies" | "timeoutMs" | "keyLengthMax" | "valueBytesMax" | "bytesMax"
    > {
  /** The codec for values. The default codec supports plain values. */
  readonly codec?: Codec<Value>;
  /** How long to wait for a node's reply before retrying. Default: 200. */
  readonly requestTimeoutMs?: number;
  /**
   * Minimum time to keep tombstones. A node that has been offline for longer than this period verifies its values with other
   * nodes. With `Infinity`, tombstones do not count against `bytesMax`, and are dropped only for room. Default: 10 days.
   */
  readonly keepDeletedMs?: number;
}

/** Options of `createChord`. */
export interface ChordOptions {
  /**
   * The ids and addresses of the nodes that bootstrap the ring. Every founder must use the same list, which must have more
   * than `successors` entries. The ring forms once all founders are running, and other nodes can then join through a
   * founder. Default: none.
   */
  readonly founders?: Readonly<Record<NodeId, string>>;
  /** The ids and addresses of existing members through which this node joins the ring. Default: none. */
  readonly seeds?: Readonly<Record<NodeId, string>>;
  /**
   * Length of each node's successor list. The ring tolerates up to `successors - 1` simultaneous failures. Must be the same on
   * all nodes. Default: 4.
   */
  readonly successors?: number;
  /** Distinguishes multiple rings on the same host. Default: `ring`. */
  readonly name?: string;
  /** How often a node checks its neighbors. Default: 1,000. */
  readonly stabilizeIntervalMs?: number;
  /** How long to wait for a reply. A node is considered dead after two unanswered requests. Default: 500. */
  readonly requestTimeoutMs?: number;
  /** Default timeout for lookups. Default: 10,000. */
  readonly timeoutMs?: number;
}

/** Options of `createMulticast`. */
export interface MulticastOptions<Message> {
  /** All the nodes that can receive or forward messages, as a list or a function that is called on each refresh. */
  readonly members: readonly NodeId[] | (() => readonly NodeId[]);
  /** Distinguishes multiple instances on the same host. Default: `groups`. */
  readonly name?: string;
  /** The codec for messages. The default codec supports plain values. */
  readonly codec?: Codec<Message>;
  /**
   * A function that returns the distance to a node, such as the round-trip time, in any unit. Messages are then routed through
   * nearby nodes where possible. By default, all nodes are considered equally close.
   */
  readonly delay?: (id: NodeId) => number;
  /** How often a node renews its subscription with its parent and checks for membership changes. Default: 1,000. */
  readonly refreshIntervalMs?: number;
  /** Maximum size of an encoded message. Default: 1 MiB. */
  readonly messageBytesMax?: number;
}

const isMembers = (value: unknown): boolean =>
  typeof value === "function" || (Array.isArray(value) && value.length > 0 && value.every(isNodeId));

export function isRing(value: unknown): value is Ring {
  return typeof (value as Ring | null)?.walk === "function";
}

const isCodec = (value: unknown): boolean => typeof (value as Codec<unknown> | null)?.decode === "function";

/** The default codec, for JSON values, `Map`, `Set`, `Date`, `bigint` and bytes. */
const plainValues: Codec<never> = {
  encode(value) {
    const bytes = values().encode(value);
    return { finish: () => bytes };
  },
  decode: (bytes) => values<never>().decode(bytes),
};

/** The default of `merge`. */
export const laterWins = <Value>(_one: Value, other: Value): Value => other;

const isFunction = (value: unknown): boolean => typeof value === "function";

/** Validates the options of a table. Throws `OptionError`. */
export function tableSettings<
  Options extends { readonly codec?: unknown; readonly merge?: unknown; readonly siblings?: boolean },
>(call: string, options: Options, table: OptionTable<Options>): Chosen<Options> {
  // Anything that is not an object is left for `chooseOptions` to reject.
  const isObject = typeof options === "object" && options !== null;
  const given = isObject ? { codec: plainValues, merge: laterWins, ...options } : options;
  const chosen = chooseOptions(call, given, table);
  if (chosen.siblings && chosen.merge !== laterWins)
    throw new OptionError("merge and siblings exclude each other. Omit one of the two.");
  refuseAsync("merge", chosen.merge);
  return { ...chosen, codec: checkedCodec(chosen.codec as Codec<unknown>) };
}

const name = (usual: string): OptionRule<string> => {
  return { default: usual, is: [isNodeId, "have 1 to 64 characters of A-Z a-z 0-9 . _ -"] };
};

const common = {
  name: name("values"),
  codec: { is: [isCodec, "have encode() and decode()"] },
  merge: { is: [isFunction, "be a function"] },
  siblings: { default: false },
  copies: { default: 3, whole: true, min: 1, max: 16 },
  timeoutMs: { default: 10_000 },
  requestTimeoutMs: { default: 200 },
  keepDeletedMs: { default: defaultKeepDeletedMs, max: Number.POSITIVE_INFINITY },
  keyLengthMax: { default: 512, whole: true, min: 1, max: 4_096 },
  valueBytesMax: { default: 2 ** 20, whole: true, min: 1, max: 16 * 2 ** 20 },
  bytesMax: { default: 256 * 2 ** 20, whole: true },
} as const;

/** Defaults and limits of the options of `createDht`. */
export const optionTable: OptionTable<DhtOptions<unknown>> = {
  members: {
    is: [
      (value) => isRing(value) || isMembers(value),
      "be a list of node ids, a function that returns one, or a ring",
    ],
  },
  ...common,
  whenAwayTooLong: { default: "auto", oneOf: ["auto", "stop", "discard"] },
  zoneOf: { default: (id) => id, is: [isFunction, "be a function"] },
  membersIntervalMs: { default: 200 },
  repairIntervalMs: { default: 30_000 },
  handoffBytesPerSecond: { default: 16 * 2 ** 20 },
};

/** Turns `auto` into `stop`, unless tombstones can go within minutes. A longer restart would then stop a node. */
export function whenAwayTooLongOf<Choice extends string>(settings: {
  readonly keepDeletedMs: number;
  readonly whenAwayTooLong: Choice;
}): Choice | "stop" {
  const { keepDeletedMs, whenAwayTooLong } = settings;
  const keepsLong = Number.isFinite(keepDeletedMs) && keepDeletedMs >= defaultKeepDeletedMs;
  return whenAwayTooLong === "auto" && keepsLong ? "stop" : whenAwayTooLong;
}

/** Rejects arrays, such as Kademlia's list of seeds, because their indexes would be accepted as node ids. */
const isNodes = (value: unknown): boolean =>
  typeof value === "object" &&
  value !== null &&
  !(Array.isArray(value) && value.length > 0) &&
  Object.entries(value).every(([id, address]) => isNodeId(id) && typeof address === "string");

const nodes = {
  default: {},
  is: [isNodes, 'map node ids to addresses: { b: "tcp://10.0.0.2:7101" }'],
} as const;

/** Defaults and limits of the options of `createChord`. */
export const chordTable: OptionTable<ChordOptions> = {
  founders: nodes,
  seeds: nodes,
  successors: { default: 4, whole: true, min: 1, max: 64 },
  name: name("ring"),
  stabilizeIntervalMs: { default: 1_000 },
  requestTimeoutMs: { default: 500 },
  timeoutMs: { default: 10_000 },
};

const isAddresses = (value: unknown): boolean =>
  Array.isArray(value) && value.every((address) => typeof address === "string");

/** A table of its own, so that the page on Kademlia need not repeat the shared options. */
export const kademliaOwnTable: OptionTable<KademliaOwnOptions> = {
  seeds: { is: [isAddresses, "be a list of addresses such as tcp://10.0.0.1:7101"] },
  contacts: { default: 20, whole: true, min: 1, max: 256 },
  parallel: { default: 3, whole: true, min: 1, max: 64 },
  paths: { default: 1, whole: true, min: 1, max: 16 },
  repairIntervalMs: { default: 10_000 },
  whenAwayTooLong: { default: "auto", oneOf: ["auto", "stop", "discard", "keep"] },
};

/** Defaults and limits of the options of `createKademlia`. */
export const kademliaTable: OptionTable<KademliaOptions<unknown>> = { ...kademliaOwnTable, ...common };

/** Defaults and limits of the options of `createMulticast`. */
export const multicastTable: OptionTable<MulticastOptions<unknown>> = {
  members: { is: [isMembers, "be a list of node ids or a function that returns one"] },
  name: name("groups"),
  codec: common.codec,
  delay: { default: () => 0, is: [isFunction, "be a function"] },
  refreshIntervalMs: { default: 1_000 },
  messageBytesMax: { default: 2 ** 20, whole: true, min: 1, max: 16 * 2 ** 20 },
};

/** Throws `OptionError`. */
export function multicastSettingsOf<Message>(
  options: MulticastOptions<Message>,
): Chosen<MulticastOptions<Message>> {
  const given = typeof options === "object" && options ? { codec: plainValues, ...options } : options;
  const chosen = chooseOptions(
    "createMulticast",
    given,
    multicastTable as OptionTable<MulticastOptions<Message>>,
  );
  refuseAsync("delay", chosen.delay);
  return { ...chosen, codec: checkedCodec(chosen.codec) };
}
