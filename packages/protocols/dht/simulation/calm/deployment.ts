import { createMembership, type Membership } from "@coterie/gossip";
import type { Host } from "@coterie/host";
import { simulatedAddress } from "@coterie/simulation";
import type { Change, World } from "@coterie/test-support/calm/program";
import type { Use } from "@coterie/test-support/calm/use";
import { createDht, type DhtOptions } from "../../src/index.ts";
import { type Items, type TableNode, union } from "./workload.ts";

export interface Node extends TableNode {
  readonly membership: Membership | undefined;
}

export interface Span {
  readonly fromMs: number;
  untilMs: number;
}

type Options = Partial<DhtOptions<Items>>;

/** The node that calls the table, but is no member. */
export const client = "client";

/** Where `members` comes from: gossip as in the README, a function that returns the operator's list, or a fixed list. */
export const sourceOf = ({ traits }: Use): unknown => traits?.members ?? "gossip";

/** The nodes of one table with a member list, and what the operator has done to them. */
export class Deployment {
  use: Use = { options: {} };
  /** The zone that each node has announced at its last start. */
  readonly zones: Map<string, string> = new Map();
  /** Nodes stay listed until their `leave()` has resolved. */
  readonly #listed: Set<string> = new Set();
  /** The restarts at which a node got another zone or another fixed list. */
  readonly moves: Set<Change> = new Set();
  readonly #settings: Map<string, string> = new Map();
  /** How many members the client knows so far. */
  knownToClient = 0;
  full: Span | undefined;
  wrongClock: (Span & { readonly id: string }) | undefined;

  /** The options of a node that starts now. An old world outlives its tombstones several times. */
  get options(): Options & Required<Pick<Options, "copies" | "keepDeletedMs" | "repairIntervalMs">> {
    const { age, options, traits } = this.use;
    const { zones: _, merge, siblings, ...others } = options;
    return {
      copies: 3,
      keepDeletedMs: age ? age / 4 : Number.POSITIVE_INFINITY,
      // Only an outage in an old world outlasts the tombstones. Elsewhere, a stop fails the node's next call.
      whenAwayTooLong: age && traits?.outage ? "discard" : "stop",
      repairIntervalMs: age ? age / 48 : 30_000,
      ...(traits?.limit === "bytesMax" && { bytesMax: 400_000 }),
      ...(traits?.limit === "valueBytesMax" && { valueBytesMax: 100_000 }),
      ...((merge ? { merge: union } : siblings ? { siblings } : {}) as Options),
      ...others,
    };
  }

  async open(host: Host, change: Change, members: () => readonly string[], use: Use): Promise<Node> {
    this.use = use;
    const zones = use.options.zones as number | undefined;
    const plannedZone = (id: string): string => (zones ? `zone ${Number(id.slice(1)) % zones}` : id);
    const listed = (): string[] => [...new Set([...this.#listed, ...members()])];
    const zoneOf = (id: string): string => this.zones.get(id) ?? plannedZone(id);
    const open = async (
      view: Pick<DhtOptions<Items>, "members" | "zoneOf">,
      membership?: Membership,
    ): Promise<Node> => ({
      table: await createDht<Items>(host, { ...this.options, ...view }),
      membership,
    });
    if (host.id === client) return open({ members: () => listed().slice(0, this.knownToClient), zoneOf });
    this.#listed.add(host.id);
    this.zones.set(host.id, plannedZone(host.id));
    const setting = `${zoneOf(host.id)} ${sourceOf(use) === "list" && listed()}`;
    if (setting !== this.#settings.get(host.id)) this.moves.add(change);
    this.#settings.set(host.id, setting);
    if (sourceOf(use) !== "gossip")
      return open({ members: sourceOf(use) === "list" ? listed() : listed, zoneOf });
    // The early nodes know only each other, so they begin a second table. It must merge with the first when the late node starts.
    const seeds = change.isStaggered && host.id !== change.nodes[0] ? change.nodes.slice(1) : change.members;
    const membership = createMembership(host, {
      seeds: seeds.map(simulatedAddress),
      metadata: { zone: zoneOf(host.id) },
    });
    await membership.ready();
    return open(
      {
        members: () => membership.alive().map(({ id }) => id),
        zoneOf: (id) => membership.member(id)?.metadata.zone ?? "",
      },
      membership,
    );
  }

  /** All nodes call `leave()` at once. None of them stops before the last call has resolved. */
  async removeAll(world: World<Node>, ids: readonly string[]): Promise<void> {
    const running = ids.filter((id) => world.node(id));
    const errors: Map<string, unknown> = new Map();
    for (const id of running)
      world.on(id, async ({ table }) => errors.set(id, await table.leave().catch((error) => error)));
    await world.until(() => errors.size === running.length, 120_000);
    for (const id of running)
      if (!errors.has(id) || errors.get(id)) throw new Error(`leave() failed on ${id}: ${errors.get(id)}`);
    for (const id of ids) this.#listed.delete(id);
    for (const id of running) await world.call(id, ({ membership }) => membership?.leave());
  }

  async close({ table, membership }: Node): Promise<void> {
    await table[Symbol.asyncDispose]();
    await membership?.[Symbol.asyncDispose]();
  }
}
