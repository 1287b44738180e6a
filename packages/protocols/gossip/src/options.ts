import { type Chosen, chooseOptions, type OptionRule, type OptionTable } from "@coterie/options";
import { type Codec, isNodeId } from "@coterie/ports";
import type { MembershipSettings, Preset } from "./core/membership/settings.ts";
import type { Peers } from "./core/peers.ts";
import { OptionError } from "./errors.ts";

// The options of this package. The tables contain their defaults and limits.

// --- Membership ----------------------------------------------------------------------------------------------------

/** Options of `createMembership`. */
export interface MembershipOptions {
  /**
   * Addresses of existing members through which this node discovers the cluster. The list can include this node's own
   * address. Default: none.
   */
  readonly seeds?: readonly string[];
  /**
   * How many seeds this node contacts when it starts. With more, nodes that start together find each other sooner, and the seeds
   * have more work. Default: 1.
   */
  readonly seedsAtOnce?: number;
  /** The name of the cluster. Nodes with a different cluster name are ignored. Default: `coterie`. */
  readonly cluster?: string;
  /**
   * Selects timeouts that suit a single machine (`local`), a single data center (`lan`) or multiple data centers (`wan`).
   * Default: `lan`.
   */
  readonly preset?: Preset;
  /** Individual settings that override the preset. */
  readonly settings?: Partial<MembershipSettings>;
  /** Key-value pairs that this node publishes about itself, up to 512 bytes in total. */
  readonly metadata?: Readonly<Record<string, string>>;
  /**
   * The failure detector to use. `swim` probes one member at a time and falls back to indirect probes if there is no reply.
   * `phi` (phi accrual) continuously pings a few neighbors and adapts to the timing of their replies. Default: `swim`.
   */
  readonly detector?: "swim" | "phi";
  /**
   * Turns on quick detection of crashes. A member whose address has refused connections for this long is probed, and fails if it
   * does not reply. Default: Infinity, which turns it off.
   */
  readonly crashGraceMs?: number;
}

export const membershipTable: OptionTable<MembershipOptions> = {
  seeds: { default: [], is: [Array.isArray, "be a list of addresses"] },
  seedsAtOnce: { default: 1, min: 1, whole: true },
  cluster: { default: "coterie" },
  preset: { default: "lan", oneOf: ["local", "lan", "wan"] },
  settings: { default: {} },
  metadata: { default: {} },
  detector: { default: "swim", oneOf: ["swim", "phi"] },
  crashGraceMs: { default: Number.POSITIVE_INFINITY, min: 0, max: Number.POSITIVE_INFINITY },
};

const noLimit = Number.POSITIVE_INFINITY;
const count: OptionRule<number> = { min: 1, whole: true };

// --- Rumors, flooding, broadcast trees ---------------------------------------------------------------------------------

/** Options of `createRumors`. */
export interface RumorsOptions<Message> {
  /** The nodes to send rumors to, as a list or a function that returns the current list. */
  readonly peers: Peers;
  /** The codec for messages, such as `jsonCodec()`. */
  readonly codec: Codec<Message>;
  /** Distinguishes multiple instances on the same host. Must be the same on every node. Default: `rumors`. */
  readonly name?: string;
  /**
   * If true, a contact (one transmission of a rumor) counts toward the stopping rule in `loss` only if the peer already has
   * the rumor. Otherwise, every contact counts. Default: true.
   */
  readonly feedback?: boolean;
  /**
   * Determines when a node stops spreading a rumor. With `coin`, the node stops with probability `1/k` after each counted
   * contact. With `counter`, it stops after `k` counted contacts. Default: `coin`.
   */
  readonly loss?: "coin" | "counter";
  /**
   * Controls how long a node keeps spreading a rumor (see `loss`). Higher values reach more nodes at the cost of more
   * messages. Default: 4, and 2 in `createReplicatedMap`.
   */
  readonly k?: number;
  /** Number of peers to contact in each period. Default: 1. */
  readonly fanout?: number;
  /** Interval between rounds of gossip. Default: 200. */
  readonly periodMs?: number;
  /** Maximum size of an application message. Default: 16,384. */
  readonly payloadBytesMax?: number;
  /** Maximum total size of the rumors in one packet. A larger rumor is sent in a packet of its own. Default: 32,768. */
  readonly messageBytesMax?: number;
  /**
   * Maximum number of rumors to spread at once. Beyond this limit, further rumors wait for their turn.
   * Default: 1,024.
   */
  readonly rumorsMax?: number;
  /** Number of recent ids to keep for duplicate detection. Duplicates of older rumors are delivered again. Default: 65,536. */
  readonly rememberMax?: number;
}

/**
 * The probability of forwarding a message to each neighbor. `probability`: the same for all neighbors. `byDegree`: forward to
 * this many neighbors on average. Nodes with fewer neighbors forward to all of them. `byTheirDegree`: this number divided by
 * the neighbor's own number of neighbors. Nodes with few neighbors always get the message, and hubs get it from only some of
 * their neighbors.
 */
export type Forwarding =
  { readonly probability: number } | { readonly byDegree: number } | { readonly byTheirDegree: number };

/** Options of `createFlooding`. */
export interface FloodingOptions<Message> {
  /** The nodes to forward messages to. Use an overlay with only a few links per node, such as `ringNeighbours`. */
  readonly neighbours: Peers;
  /** The codec for messages, such as `jsonCodec()`. */
  readonly codec: Codec<Message>;
  /** Distinguishes multiple instances on the same host. Must be the same on every node. Default: `flooding`. */
  readonly name?: string;
  /**
   * The probability of forwarding a message to each neighbor. `{ probability: 0.7 }` uses a fixed probability. `{ byDegree:
   * 4 }` forwards to 4 neighbors on average. `{ byTheirDegree: 4 }` sets the probability to 4 divided by the recipient's
   * number of links, so that poorly connected nodes always receive the message. Default: `{ probability: 1 }`.
   */
  readonly forwarding?: Forwarding;
  /**
   * Number of initial hops during which a message is forwarded to all neighbors, so that the flood does not die out early.
   * Default: 2.
   */
  readonly certainHops?: number;
  /** Maximum number of hops that a message can travel. Default: 64. */
  readonly hopsMax?: number;
  /** Maximum size of an application message. Default: 16,384. */
  readonly payloadBytesMax?: number;
  /**
   * Number of recent ids to keep for duplicate detection. Older messages are not forwarded, and may be delivered again. Default: 65,536.
   */
  readonly rememberMax?: number;
}

/** Options of `createBroadcast`. Durations are in milliseconds. */
export interface BroadcastOptions<Message> {
  /**
   * The nodes that this node is linked to. Use an overlay with a few bidirectional links per node, such as `ringNeighbours`.
   */
  readonly neighbours: Peers;
  /** The codec for messages, such as `jsonCodec()`. */
  readonly codec: Codec<Message>;
  /** Distinguishes multiple instances on the same host. Must be the same on every node. Default: `broadcast`. */
  readonly name?: string;
  /** How long to batch announcements before sending them to a neighbor. Default: 50. */
  readonly lazyIntervalMs?: number;
  /**
   * How long to wait for an announced message before requesting it from a neighbor, and how long to wait before asking the
   * next neighbor. Both waits grow on slow networks. Default: 500.
   */
  readonly graftTimeoutMs?: number;
  /** Minimum number of hops that a shorter path must save before it replaces the current path in the tree. Default: 3. */
  readonly optimiseHops?: number;
  /** Maximum size of an application message. Default: 1 MiB. */
  readonly payloadBytesMax?: number;
  /**
   * Maximum total size of the recent messages that are cached in case a neighbor requests them. Each counts with 96 bytes beyond its
   * payload, but takes about 600. Default: 16 MiB.
   */
  readonly keepBytesMax?: number;
  /** Maximum number of announced messages to await or request at once. Further ones wait for their turn. Default: 4,096. */
  readonly missingMax?: number;
  /**
   * Number of recent ids to keep for duplicate detection. Duplicates of older messages are delivered again. Default: 65,536.
   */
  readonly rememberMax?: number;
}

/** The validated options that all three protocols share. */
export type ChannelSettings<Message> = Pick<
  Chosen<RumorsOptions<Message>>,
  "codec" | "name" | "payloadBytesMax"
>;

/** The other validated options of a protocol. */
export type ProtocolSettings<Options> = Omit<Chosen<Options>, keyof ChannelSettings<never>>;

const peers: OptionRule<Peers> = {
  is: [
    (value) => Array.isArray(value) || typeof value === "function",
    "be a list of node ids or a function that returns one",
  ],
};
const codec: OptionRule<Codec<never>> = {
  is: [
    (value) => typeof (value as Codec<never> | null)?.encode === "function",
    "be a codec, such as a ts-proto message or jsonCodec()",
  ],
};
/** The `name` option, which allows the same characters as node ids. */
const name = (usual: string): OptionRule<string> => {
  return { default: usual, is: [isNodeId, "have 1 to 64 characters of A-Z a-z 0-9 . _ -"] };
};
const fanout: OptionRule<number> = { ...count, default: 1 };
const periodMs: OptionRule<number> = { default: 200 };
const rememberMax: OptionRule<number> = { ...count, default: 65_536 };

export const rumorsTable: OptionTable<RumorsOptions<never>> = {
  peers,
  codec,
  name: name("rumors"),
  feedback: { default: true },
  loss: { default: "coin", oneOf: ["coin", "counter"] },
  k: { default: 4, min: 1 },
  fanout,
  periodMs,
  payloadBytesMax: { ...count, default: 16_384 },
  messageBytesMax: { ...count, default: 32_768 },
  rumorsMax: { ...count, default: 1_024 },
  rememberMax,
};

export const floodingTable: OptionTable<FloodingOptions<never>> = {
  neighbours: peers,
  codec,
  name: name("flooding"),
  forwarding: {
    default: { probability: 1 },
    is: [
      isForwarding,
      "be { probability: 0 to 1 }, or { byDegree } or { byTheirDegree } with a number above 0",
    ],
  },
  certainHops: { default: 2, min: 0, max: noLimit },
  hopsMax: { ...count, default: 64 },
  payloadBytesMax: { ...count, default: 16_384 },
  rememberMax,
};

export const broadcastTable: OptionTable<BroadcastOptions<never>> = {
  neighbours: peers,
  codec,
  name: name("broadcast"),
  lazyIntervalMs: { default: 50 },
  graftTimeoutMs: { default: 500 },
  optimiseHops: { ...count, default: 3 },
  payloadBytesMax: { ...count, default: 2 ** 20 },
  keepBytesMax: { ...count, default: 2 ** 24 },
  missingMax: { ...count, default: 4_096 },
  rememberMax,
};

function isForwarding(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const { probability, byDegree, byTheirDegree } = value as Readonly<Record<string, number | undefined>>;
  if (probability !== undefined) return probability >= 0 && probability <= 1;
  return Number(byDegree ?? byTheirDegree) > 0;
}

/** With `loss: "counter"`, `k` must be an integer. Throws `OptionError`. */
export function checkLoss({ loss, k }: Pick<Chosen<MapRumors>, "loss" | "k">): void {
  if (loss === "counter" && !Number.isInteger(k))
    throw new OptionError(`k must be an integer if loss is "counter", not ${k}.`);
}

// --- The replicated map ----------------------------------------------------------------------------------------------

/** Options of `createReplicatedMap`. Durations are in milliseconds. */
export interface ReplicatedMapOptions<Value> {
  /** The other nodes that replicate the map, as a list or a function that returns the current list. */
  readonly peers: Peers;
  /** The codec for values. Must be the same on every node. */
  readonly codec: Codec<Value>;
  /** Distinguishes multiple maps on the same host. Must be the same on every node. Default: `map`. */
  readonly name?: string;
  /** Whether to persist writes to disk before acknowledging them, so that they survive a restart. Default: true. */
  readonly durable?: boolean;
  /**
   * Whether a sync sends the entries that the peer is missing (`push`), fetches the entries that this node is missing
   * (`pull`), or does both. Default: `push-pull`.
   */
  readonly mode?: "push" | "pull" | "push-pull";
  /**
   * What this node does with a value from 1.x that a peer may have deleted. `stop` refuses calls while the doubt lasts. `keep`
   * restores the value on all nodes, and `discard` drops it on all nodes. Default: `stop`.
   */
  readonly whenAwayTooLong?: "stop" | "keep" | "discard";
  /** How often this node starts a sync, unless the previous one is still running. Default: 1,000. */
  readonly intervalMs?: number;
  /** The shortest wait for a peer's reply during a sync. It grows on slow networks. Default: 1,000. */
  readonly answerTimeoutMs?: number;
  /**
   * Overrides the `createRumors` options that are used to spread writes. For a map, `k` defaults to 2. Default: feedback and
   * coin, k = 2.
   */
  readonly rumors?: Pick<RumorsOptions<Value>, "feedback" | "loss" | "k" | "fanout" | "periodMs">;
  /** How long the tombstone of a deleted key is gossiped. Must be the same on every node. Default: one day. */
  readonly certificateMs?: number;
  /**
   * How long a tombstone is kept after `certificateMs`, in case the deleted value reappears. Must be the same on every node.
   * Default: 30 days.
   */
  readonly dormantMs?: number;
  /** Number of nodes that keep each tombstone during `dormantMs`. Must be the same on every node. Default: all. */
  readonly dormantCopies?: number;
  /** How far another node's clock may be ahead of this node's before the other node's writes are delayed. Default: 60,000. */
  readonly driftMaxMs?: number;
  /** Depth of the Merkle tree, which has `16^treeDepth` leaves. Must be the same on every node. Default: 3. */
  readonly treeDepth?: number;
  /**
   * Maximum number of keys, including tombstones during `certificateMs`. Dormant tombstones do not count, but a node warns
   * once if they take it beyond this limit. Default: 1,000,000.
   */
  readonly entriesMax?: number;
  /** Maximum length of a key in UTF-16 code units. A node refuses longer keys of its peers. Default: 256. */
  readonly keyLengthMax?: number;
  /** Maximum size of an encoded value. A node refuses larger values of its peers. Default: 65,536. */
  readonly valueBytesMax?: number;
  /** Maximum total size of the entries in one packet. A larger entry is sent in a packet of its own. Default: 65,536. */
  readonly messageBytesMax?: number;
  /** Maximum number of writes to spread as rumors at once. Default: 1,024. */
  readonly rumorsMax?: number;
  /** Maximum size of a journal segment file. Default: 4 MiB. */
  readonly journalSegmentBytes?: number;
}

type MapRumors = NonNullable<ReplicatedMapOptions<never>["rumors"]>;

const dayMs = 86_400_000;

export const mapTable: OptionTable<ReplicatedMapOptions<never>> = {
  peers,
  codec,
  name: name("map"),
  durable: { default: true },
  mode: { default: "push-pull", oneOf: ["push", "pull", "push-pull"] },
  whenAwayTooLong: { default: "stop", oneOf: ["stop", "keep", "discard"] },
  intervalMs: { default: 1_000 },
  answerTimeoutMs: { default: 1_000 },
  rumors: { default: {} },
  certificateMs: { default: dayMs },
  dormantMs: { default: 30 * dayMs, min: 0 },
  dormantCopies: { default: noLimit, min: 0 },
  driftMaxMs: { default: 60_000 },
  treeDepth: { default: 3, min: 1, max: 4, whole: true },
  entriesMax: { ...count, default: 1_000_000 },
  keyLengthMax: { ...count, default: 256 },
  valueBytesMax: { ...count, default: 65_536 },
  messageBytesMax: { ...count, default: 65_536 },
  rumorsMax: { ...count, default: 1_024 },
  journalSegmentBytes: { ...count, default: 4 * 2 ** 20 },
};

const mapRumorsTable: OptionTable<MapRumors> = {
  feedback: { default: true },
  loss: { default: "coin", oneOf: ["coin", "counter"] },
  k: { default: 2, min: 1 },
  fanout,
  periodMs,
};

export interface MapSettings<Value> extends Omit<Chosen<ReplicatedMapOptions<Value>>, "rumors"> {
  readonly rumors: Chosen<MapRumors>;
}

/** Throws `OptionError`. */
export function mapSettings<Value>(options: ReplicatedMapOptions<Value>): MapSettings<Value> {
  const chosen = chooseOptions("createReplicatedMap", options, mapTable, OptionError);
  const rumors = chooseOptions("createReplicatedMap's rumors", chosen.rumors, mapRumorsTable, OptionError);
  checkLoss(rumors);
  return { ...chosen, rumors };
}
