import type { Host, NodeId } from "@coterie/host";
import { createChord, createDht, createKademlia, type Dht, type DhtOptions } from "../src/index.ts";

/** Options that all kinds of tables share. */
export type TableOptions = Pick<
  Partial<DhtOptions<unknown>>,
  | "copies"
  | "repairIntervalMs"
  | "requestTimeoutMs"
  | "timeoutMs"
  | "keepDeletedMs"
  | "merge"
  | "siblings"
  | "valueBytesMax"
  | "bytesMax"
>;

type Start = (
  host: Host,
  ids: readonly NodeId[],
  options: TableOptions,
  members: () => readonly NodeId[],
) => Promise<Dht<unknown>>;

const addressOf = (host: Host, id: NodeId): string => host.transport.address.replace(host.id, id);

/** The three kinds of tables. `ids` are all nodes that will ever exist, `members` those at the moment. */
export const geometries: Readonly<Record<"members" | "ring" | "kademlia", Start>> = {
  members: (host, _, options, members) => createDht(host, { ...options, members }),

  /** The first five nodes are founders; the others have seeds. */
  async ring(host, ids, options) {
    const at = (some: readonly NodeId[]): Record<NodeId, string> =>
      Object.fromEntries(some.map((id) => [id, addressOf(host, id)]));
    const founders = ids.slice(0, 5);
    const seeds = at(ids.filter((id) => id !== host.id));
    const ring = createChord(
      host,
      founders.includes(host.id) ? { founders: at(founders), seeds } : { seeds },
    );
    return createDht(host, { ...options, members: ring });
  },

  /** Each node has one seed, which joined not long before. */
  kademlia(host, ids, options) {
    const at = ids.indexOf(host.id);
    const seeds = at === 0 ? [] : [addressOf(host, ids[at - 1 - (at % Math.min(at, 3))]!)];
    return createKademlia(host, { contacts: 8, ...options, seeds });
  },
};
