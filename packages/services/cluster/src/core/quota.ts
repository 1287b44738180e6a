// How the cluster derives the limits of its groups from what the nodes can take.
import type { NodeId } from "@coterie/ports";
import { type DiskUse, historyOfDisk, type Pressure, quotaOfDisk, type Volume } from "./disk-budget.ts";

/** The services whose data grows with their use. */
export const limitedServices = ["store", "queues"] as const;
export type LimitedService = (typeof limitedServices)[number];

/** The size of each service's data, as its limit counts it. */
export type Sizes = Readonly<Partial<Record<LimitedService, number>>>;

/** Where a node keeps the state of a service, and how large that place is. */
export interface Space {
  readonly kind: "disk" | "heap";
  /** For a disk: the size of the volume. */
  readonly bytes: number;
  /** The part that other programs have left. */
  readonly availableBytes?: number;
}

/** How much data a node can take. */
export interface Capacity extends Readonly<Record<LimitedService, Space>> {
  readonly quotaBytes?: number | undefined;
  /** Missing if the node has no data folder. */
  readonly use?: DiskUse | undefined;
  /** Of the volumes that the node writes to, the one that is closest to its floor. */
  readonly volume?: Volume | undefined;
}

/** What a node tells the others about its capacity. */
export interface Offer extends Pick<Capacity, LimitedService | "quotaBytes"> {
  readonly pressure: Pressure;
}

/** A shard, or a whole service without shards. */
export interface GroupUse {
  readonly usedBytes: number;
  /** The current limit. Undefined if this node does not hold the group. */
  readonly bytesMax: number | undefined;
  readonly voters: readonly NodeId[];
}

/** What a node knows about the cluster. */
export interface Survey {
  readonly groups: Readonly<Partial<Record<LimitedService, readonly GroupUse[]>>>;
  /** A node that is down keeps its last offer, so that a restart changes no limit. */
  readonly offers: ReadonlyMap<NodeId, Offer>;
  readonly up: ReadonlySet<NodeId>;
}

/** The limit of one group, and its reason. */
export interface Limit {
  readonly bytesMax: number;
  /** The nodes that keep the limit from rising. */
  readonly nodes: readonly NodeId[];
  readonly by: Space["kind"] | "quotaBytes" | "full";
  /** The group's part of the service's limit. Shards may borrow from each other, so `bytesMax` can be larger. */
  readonly partBytes: number;
  /** The share of its limit that the service uses on the node that decides. */
  readonly share: number;
}

/** The limit of a service that has never been given one. */
export const initialBytesMax: number = 2 ** 30;
/** The cluster sets only multiples of this prime. So it recognizes a limit that a program has set, even in a restored backup. */
const unit = 1_021;
export const managedLimit = (bytes: number): number => unit * Math.max(1, Math.floor(bytes / unit));

/** The console and the log warn from this share of a limit. */
export const warningShare = 0.8;
/** Until that warning, each shard has room for the largest command. */
const commandBytes = 2 ** 20;

/** The two services share a quota. Each can always use an eighth, so that a full service does not stop the other. */
const shareOf = (quota: number, othersBytes: number): number => Math.max(quota - othersBytes, quota / 8);

/** Every node holds a service without shards, even if it does not vote. */
const heldBy = (node: NodeId, groups: readonly GroupUse[] = []): readonly GroupUse[] =>
  groups.length === 1 ? groups : groups.filter(({ voters }) => voters.includes(node));

export const bytesOf = (groups: readonly GroupUse[]): number =>
  groups.reduce((sum, { usedBytes }) => sum + usedBytes, 0);

/** How much data a node holds. */
export const sizesOn = (node: NodeId, { groups }: Survey): Record<LimitedService, number> => ({
  store: bytesOf(heldBy(node, groups.store)),
  queues: bytesOf(heldBy(node, groups.queues)),
});

/** How much data of a service one node can take. */
export function limitOfNode(
  offer: Offer,
  service: LimitedService,
  sizes: Sizes,
): Pick<Limit, "by" | "bytesMax"> {
  const other = service === "store" ? "queues" : "store";
  const { kind, bytes } = offer[service];
  const limits: Pick<Limit, "by" | "bytesMax">[] = [];
  // A node that installs a snapshot holds two states at once.
  if (kind === "heap") limits.push({ by: kind, bytesMax: bytes / 4 });
  if (offer.quotaBytes !== undefined)
    limits.push({ by: "quotaBytes", bytesMax: shareOf(offer.quotaBytes, sizes[other] ?? 0) });
  else if (kind === "disk")
    limits.push({
      by: kind,
      bytesMax: shareOf(quotaOfDisk(bytes), offer[other].kind === "disk" ? (sizes[other] ?? 0) : 0),
    });
  return limits.sort((a, b) => a.bytesMax - b.bytesMax)[0]!;
}

/** Returns a function for the limit that one node would give to each of its groups. */
function dividerOf(node: NodeId, service: LimitedService, survey: Survey): (group: GroupUse) => Limit {
  const [offer, sizes, nodes] = [survey.offers.get(node)!, sizesOn(node, survey), [node]];
  if (offer.pressure === "full")
    return ({ usedBytes, bytesMax = usedBytes }) => ({
      nodes,
      by: "full",
      share: 1,
      partBytes: usedBytes,
      bytesMax: Math.min(usedBytes, bytesMax),
    });
  const { by, bytesMax: total } = limitOfNode(offer, service, sizes);
  const [used, count] = [sizes[service], heldBy(node, survey.groups[service]).length];
  const [free, share] = [total - used, used / Math.max(1, total)];
  return ({ usedBytes }) => {
    const partBytes = usedBytes + free * (free < 0 ? usedBytes / used : 1 / count);
    // Keys move between shards too slowly to keep them equal. So a large shard gets a large part of what is free.
    const borrowed = Math.max(
      (free * usedBytes) / Math.max(1, used, total / 2),
      Math.min(free, share < warningShare ? commandBytes : 0),
    );
    return {
      nodes,
      by,
      share,
      partBytes,
      bytesMax: free < 0 ? partBytes : Math.max(partBytes, usedBytes + borrowed),
    };
  };
}

/** The largest of these limits that a majority of the voters can take, or the smallest if too few are known. */
function ofMajority<One extends { readonly bytesMax: number }>(
  limits: readonly One[],
  voters: number,
): One | undefined {
  return limits.toSorted((a, b) => b.bytesMax - a.bytesMax)[
    Math.min(Math.floor(voters / 2), limits.length - 1)
  ];
}

/** The limit of each group of a service: what a majority of its voters can take. Undefined if the limit should stay. */
export function limitsOf(service: LimitedService, survey: Survey): (Limit | undefined)[] {
  const { groups, offers, up } = survey;
  const dividers = new Map([...offers.keys()].map((node) => [node, dividerOf(node, service, survey)]));
  return (groups[service] ?? []).map((group) => {
    const { voters, bytesMax: current } = group;
    // If the group needs the vote of a full node, that node must stay able to write.
    const hasFull = voters.some((node) => up.has(node) && offers.get(node)?.pressure === "full");
    const counted = hasFull ? voters.filter((node) => up.has(node)) : voters;
    const known = counted.flatMap((node) => dividers.get(node)?.(group) ?? []);
    const unknown = counted.flatMap((node) =>
      offers.has(node) || current === undefined ? [] : { bytesMax: current },
    );
    const chosen = ofMajority([...known, ...unknown], voters.length);
    const limit = known.find((one) => one === chosen);
    if (limit === undefined) return undefined;
    // More space on one node changes little while the others are about as small.
    const small = known.filter(({ by, bytesMax }) => by === limit.by && bytesMax <= 1.1 * limit.bytesMax);
    const nodes = small.flatMap((one) => one.nodes).sort();
    return { ...limit, nodes, bytesMax: managedLimit(limit.bytesMax) };
  });
}

/** The limit that a node gives to a service, whatever space is free. Infinite while it is unknown. */
export function steadyQuotaOf(
  node: NodeId,
  service: LimitedService,
  { offers }: Survey,
  sizes: Sizes = {},
): number {
  const offer = offers.get(node);
  return offer ? Math.ceil(limitOfNode(offer, service, sizes).bytesMax) : Number.POSITIVE_INFINITY;
}

/** The share of its limit that the store uses in its fullest shard. As in `limitsOf`, a majority of the voters decides. */
export function steadyShareOf(survey: Survey): number {
  const shareOn = (node: NodeId): number => {
    const sizes = sizesOn(node, survey);
    return sizes.store / steadyQuotaOf(node, "store", survey, sizes);
  };
  return Math.max(
    ...survey.groups.store!.map(
      ({ voters }) => voters.map(shareOn).sort((a, b) => a - b)[Math.floor(voters.length / 2)] ?? 0,
    ),
  );
}

/** How much history one node can keep for each of its shards. Without `quotaBytes`, only its disk or heap counts. */
export function historyOfNode(
  node: NodeId,
  { offers, groups }: Survey,
  quotaBytes: number = Number.POSITIVE_INFINITY,
): number {
  const offer = offers.get(node);
  if (!offer) return Number.POSITIVE_INFINITY;
  const { kind, bytes } = offer.store;
  const total = Math.min(kind === "heap" ? bytes / 8 : historyOfDisk(bytes), quotaBytes / 4);
  return total / Math.max(1, heldBy(node, groups.store).length);
}

/** How much history a majority of a shard's voters can keep. */
export function historyOfGroup({ voters }: GroupUse, survey: Survey): number {
  const limits = voters.map((node) => ({
    bytesMax: historyOfNode(node, survey, survey.offers.get(node)?.quotaBytes),
  }));
  return ofMajority(limits, voters.length)?.bytesMax ?? Number.POSITIVE_INFINITY;
}

/** Whether a program has set this limit itself. The cluster leaves such a limit alone. */
export const isSetByProgram = (bytesMax: number): boolean =>
  bytesMax !== initialBytesMax && bytesMax % unit !== 0;

/** Whether the cluster should replace a limit. Small differences are not worth a log entry. */
export function isOutdated({ usedBytes, bytesMax }: GroupUse, wanted: Limit, isShard: boolean): boolean {
  if (bytesMax === undefined || bytesMax === wanted.bytesMax || isSetByProgram(bytesMax)) return false;
  if (wanted.by === "full") return bytesMax > usedBytes || wanted.bytesMax > bytesMax + unit;
  // The limit of a shard follows its size. A full shard would get a new reserve with each new limit.
  if (isShard && usedBytes >= Math.max(bytesMax, wanted.bytesMax)) return false;
  const slack = isShard ? (wanted.bytesMax - usedBytes) / 4 : 0;
  return Math.abs(bytesMax - wanted.bytesMax) > Math.max(slack, wanted.bytesMax / 100);
}

/** The place in which a node could not hold this data at all, with the size that the place must have. */
export function shortageOf(capacity: Capacity, sizes: Sizes): (Space & { neededBytes: number }) | undefined {
  for (const service of limitedServices) {
    const { kind, bytes, availableBytes = bytes } = capacity[service];
    const together = limitedServices.filter((one) => capacity[one].kind === kind);
    const neededBytes = Math.ceil(1.5 * together.reduce((sum, one) => sum + (sizes[one] ?? 0), 0));
    if (neededBytes > availableBytes) return { kind, bytes: availableBytes, neededBytes };
  }
  return undefined;
}
