import type { NodeId } from "@coterie/host";

/** The services whose data grows with their use. */
export const limitedServices = ["store", "queues"] as const;
export type LimitedService = (typeof limitedServices)[number];

/** The size of each service's data, as its limit counts it. */
export type Sizes = Readonly<Partial<Record<LimitedService, number>>>;

/** Where a node keeps the state of a service, and how large that place is. */
export interface Space {
  readonly kind: "disk" | "heap";
  /** For a disk: its free space, and the files that hold the state now. */
  readonly bytes: number;
}

/** How much data a node can take. */
export interface Capacity extends Readonly<Record<LimitedService, Space>> {
  readonly quotaBytes?: number | undefined;
}

/** The limit of one service, and its reason. */
export interface Limit {
  readonly bytesMax: number;
  readonly node: NodeId;
  readonly by: Space["kind"] | "quotaBytes";
}

/** A disk also holds the logs. */
const logBytes = 2 ** 29;
/** The limit of a service that has never been given one. */
export const initialBytesMax: number = 2 ** 30;
/** The cluster sets only multiples of this prime. So it recognizes a limit that a program has set, even in a restored backup. */
const unit = 1_021;

/** Files are larger than their data, and a node needs room for a second copy while it receives or repairs one. */
const quotaOfDisk = (bytes: number): number => Math.max((bytes - logBytes) / 3, bytes / 8);

/** The two services share a quota. Each can always use an eighth, so that a full service does not stop the other. */
const shareOf = (quota: number, othersBytes: number): number => Math.max(quota - othersBytes, quota / 8);

function limitsOfNode(node: NodeId, capacity: Capacity, service: LimitedService, sizes: Sizes): Limit[] {
  const other = service === "store" ? "queues" : "store";
  const { kind, bytes } = capacity[service];
  const limits: Limit[] = [];
  // A node that installs a snapshot holds two states at once.
  if (kind === "heap") limits.push({ node, by: kind, bytesMax: bytes / 4 });
  if (capacity.quotaBytes !== undefined)
    limits.push({ node, by: "quotaBytes", bytesMax: shareOf(capacity.quotaBytes, sizes[other] ?? 0) });
  else if (kind === "disk") {
    const othersBytes = capacity[other].kind === "disk" ? (sizes[other] ?? 0) : 0;
    limits.push({ node, by: kind, bytesMax: shareOf(quotaOfDisk(bytes), othersBytes) });
  }
  return limits;
}

/** The limit for each group of a service that suits the smallest of these nodes. Undefined if there are none. */
export function limitOf(
  service: LimitedService,
  capacities: ReadonlyMap<NodeId, Capacity>,
  sizes: Sizes,
  groupsPerNode = 1,
): Limit | undefined {
  const [smallest] = [...capacities]
    .flatMap(([node, capacity]) => limitsOfNode(node, capacity, service, sizes))
    .sort((a, b) => a.bytesMax - b.bytesMax || (a.node < b.node ? -1 : 1));
  return (
    smallest && {
      ...smallest,
      bytesMax: unit * Math.max(1, Math.floor(smallest.bytesMax / groupsPerNode / unit)),
    }
  );
}

/** Whether a program has set this limit itself. The cluster leaves such a limit alone. */
export const isSetByProgram = (bytesMax: number): boolean =>
  bytesMax !== initialBytesMax && bytesMax % unit !== 0;

/** Whether the cluster should replace a limit. Small differences are not worth a log entry. */
export function isOutdated(bytesMax: number, wanted: number): boolean {
  return !isSetByProgram(bytesMax) && Math.abs(bytesMax - wanted) > wanted / 100;
}

/** The place in which a node could not hold this data at all, with the size that the place must have. */
export function shortageOf(capacity: Capacity, sizes: Sizes): (Space & { neededBytes: number }) | undefined {
  for (const service of limitedServices) {
    const space = capacity[service];
    const together = limitedServices.filter((one) => capacity[one].kind === space.kind);
    const neededBytes = Math.ceil(1.5 * together.reduce((sum, one) => sum + (sizes[one] ?? 0), 0));
    if (neededBytes > space.bytes) return { ...space, neededBytes };
  }
  return undefined;
}
