import { type Closable, closable, type Host, requireHost, sleep } from "@coterie/node-kit";
import type { OptionTable } from "@coterie/options";
import { KademliaCore } from "../core/kademlia/kademlia-core.ts";
import type { KademliaMessage } from "../gen/dht.ts";
import { type KademliaOptions, kademliaTable, tableSettings, whenAwayTooLongOf } from "../options.ts";
import { kademliaCodec } from "./codecs.ts";
import type { DhtNode } from "./dht.ts";
import { openTable } from "./open-table.ts";
import { TableNode } from "./table-node.ts";

/**
 * Starts this host's node of a Kademlia table, in which each node knows some of the others. Throws `OptionError`,
 * `ChannelInUseError` if the name is in use, and disk errors.
 */
export async function createKademlia<Value = unknown>(
  host: Host,
  options: KademliaOptions<Value>,
): Promise<DhtNode<Value> & Closable> {
  requireHost("createKademlia", host);
  const table = kademliaTable as OptionTable<KademliaOptions<Value>>;
  const settings = tableSettings("createKademlia", options, table);
  const { channel, journal, forCore, check } = await openTable(host, settings, {
    channel: `kademlia:${settings.name}`,
    codec: (limits) => kademliaCodec({ ...limits, contacts: settings.contacts }),
    // A separate folder, because a host may have tables of both kinds with the same name.
    folder: `${settings.name}.kademlia`,
    hasCopies: settings.copies > 1,
  });
  const { address } = host.transport;
  const seeds = settings.seeds.filter((seed) => seed !== address);
  const core = new KademliaCore({
    ...settings,
    ...forCore,
    address,
    isFirst: seeds.length === 0,
    whenAwayTooLong: whenAwayTooLongOf(settings),
  });
  await check(core.replica);
  const ownSeeds = new Set<string>();
  const parts = { settings, journal, found: forCore.found, core, channel, seeds, ownSeeds };
  const node = new TableNode<Value, KademliaMessage>(host, parts);
  const closing = new AbortController();
  for (const seed of seeds) void contactSeed(host, core, node, seed, ownSeeds, closing.signal);
  const stop = node[Symbol.asyncDispose].bind(node);
  return Object.assign(closable(node), {
    [Symbol.asyncDispose]: async (): Promise<void> => {
      closing.abort();
      await stop();
    },
  });
}

/** Interval at which seeds are contacted again, because others may have removed this node during a long partition. */
const seedsIntervalMs = 60_000;

/** Contacts a seed until the node is closed. Keeps the seed in `ownSeeds` while it leads to this node. */
async function contactSeed(
  host: Host,
  core: KademliaCore,
  node: { touch(): void },
  address: string,
  ownSeeds: Set<string>,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted && !host.failed.aborted) {
    let pauseMs = seedsIntervalMs;
    try {
      const id = await host.transport.discover(address, { signal });
      if (signal.aborted) return;
      if (id === host.id) ownSeeds.add(address);
      else ownSeeds.delete(address);
      core.addContact(id, address, host.clock.now());
      node.touch();
    } catch (error) {
      if ((error as { readonly code?: unknown }).code === "ERR_INVALID_ADDRESS")
        return host.warn(`A seed's address is invalid: ${(error as Error).message}.`);
      // No node listens there at the moment.
      ownSeeds.delete(address);
      pauseMs = 100;
    }
    await sleep(host.clock, pauseMs, signal).catch(() => {});
  }
}
