import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { OptionError, type OptionTable, refuseAsync, syncResult } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import { DhtCore, type DhtCoreOptions } from "../core/dht-core.ts";
import type { Identifier } from "../core/identifiers.ts";
import { placementByMembers } from "../core/placement/member-placement.ts";
import { placementByNeighbours } from "../core/placement/ring-placement.ts";
import type { DhtMessage } from "../gen/dht.ts";
import { type DhtOptions, isRing, optionTable, tableSettings, whenAwayTooLongOf } from "../options.ts";
import { dhtCodec } from "./codecs.ts";
import type { Chord, DhtNode, Ring } from "./dht.ts";
import { openTable } from "./open-table.ts";
import { TableNode } from "./table-node.ts";
import { membersOf } from "./validate-members.ts";

/** Pause before another round of rebalancing, after one that changed something or did not reach all nodes. */
const retryIntervalMs = 250;

/**
 * Starts this host's node of a table and loads its values from disk. Throws `OptionError`, `ChannelInUseError` if the name is
 * in use, `AwayTooLongError` if the table has stopped with it in this folder, and disk errors.
 */
export async function createDht<Value = unknown>(
  host: Host,
  options: DhtOptions<Value>,
): Promise<DhtNode<Value> & Closable> {
  requireHost("createDht", host);
  const settings = tableSettings("createDht", options, optionTable as OptionTable<DhtOptions<Value>>);
  const members = settings.members as Ring | Exclude<typeof settings.members, Chord>;
  const ring = isRing(members) ? members : undefined;
  if (ring) checkRing(ring, options, settings.copies);
  refuseAsync("zoneOf", settings.zoneOf);
  let failed: ((error: unknown) => void) | undefined;
  const zoneOf = (id: NodeId, last: string): string => {
    try {
      return syncResult("zoneOf", settings.zoneOf(id));
    } catch (error) {
      // An error fails the start. Later, it would stop all nodes at once.
      if (failed === undefined) throw error;
      failed(error);
      return last;
    }
  };
  const about = { ...settings, zoneOf, self: host.id };
  const currentPlacement: DhtCoreOptions["currentPlacement"] = isRing(members)
    ? placementByNeighbours(about, () => members.neighbours)
    : placementByMembers(about, membersOf(members));
  const { channel, journal, forCore, warnings, check } = await openTable(host, settings, {
    channel: `dht:${settings.name}`,
    codec: dhtCodec,
    folder: settings.name,
    hasCopies: settings.copies > 1 && !(Array.isArray(members) && members.every((id) => id === host.id)),
  });
  const canBeReplaced = !Array.isArray(members);
  const whenAwayTooLong = whenAwayTooLongOf(settings);
  const core = new DhtCore({
    ...settings,
    ...forCore,
    currentPlacement,
    retryIntervalMs,
    canBeReplaced,
    whenAwayTooLong,
  });
  await check(core.replica);
  ring?.departures.set(channel.name, (id) => core.hasLeft(id));
  failed = (error) => warnings.zoneFailed(error);
  const node: TableNode<Value, DhtMessage> = new TableNode(host, {
    settings,
    journal,
    found: forCore.found,
    core,
    channel,
    stopped: () => ring?.departures.delete(channel.name),
    seek: async (number: number, id: Identifier) => {
      const route = await ring?.walk(id, { timeoutMs: settings.timeoutMs }).catch(() => undefined);
      core.routeFound(number, route, host.clock.now());
      node.touch();
    },
  });
  return closable(node);
}

function checkRing(
  { successors }: Ring,
  { zoneOf }: Pick<DhtOptions<unknown>, "zoneOf">,
  copies: number,
): void {
  if (copies >= successors)
    throw new OptionError(
      `With ${successors} successors, a ring supports at most ${successors - 1} copies. Raise successors or lower copies.`,
    );
  if (zoneOf !== undefined)
    throw new OptionError(
      "On a ring, copies are stored on neighbours in any zone. Omit zoneOf, or pass a list of members.",
    );
}
