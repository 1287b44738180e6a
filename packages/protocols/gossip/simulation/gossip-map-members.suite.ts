import { type Host, type NodeId, withHost, withTransport } from "@coterie/host";
import { jsonCodec, type Stage, type Suite, type World } from "@coterie/simulation";
import type { Channel, ChannelOptions, Codec } from "@coterie/transport";
import type { MapMessage } from "../src/core/map/map-core.ts";
import {
  createMembership,
  createReplicatedMap,
  type MembershipHandle,
  type ReplicatedMapHandle,
  withSeedLookup,
} from "../src/index.ts";
import { neighborsAmong } from "../src/node/neighbor-offers.ts";

interface Node {
  readonly members: MembershipHandle;
  map: ReplicatedMapHandle<number> | undefined;
}

const settings = {
  /** What happens to the node `n2`, or to its neighbors. */
  story: [
    "idle",
    "cut off",
    "neighbors without map",
    "few maps",
    "full neighbors",
    "deletes",
    "returns",
    "restored",
  ],
  /** Whether every third map draws all its peers at random. */
  isMixed: [false, true],
} as const;
type Drawn = { readonly [Name in keyof typeof settings]: (typeof settings)[Name][number] };

const subject = "n2";
const deletingStories: readonly string[] = ["deletes", "returns", "restored"];

/**
 * A map on a membership that is large enough to have neighbors. All rumors are lost, so that the syncs alone must spread each
 * write.
 */
export const suite: Suite<Node> = {
  name: "gossip-map-members",
  nodes: [20, 20, 30, 40, 60],
  settings,
  faults: "nothing",
  // The script starts the nodes and makes the calls.
  calls: 0,
  workload: { draw: () => null, perform: () => undefined },
  node: (): never => {
    throw new Error("gossip-map-members cannot run without its script.");
  },
  script(plan) {
    const run = new MembersRun(plan.settings as Drawn);
    return {
      machines: [],
      history: [],
      world: { start: (host) => run.start(host) },
      run: (stage) => run.run(stage),
    };
  },
};

class MembersRun {
  readonly #drawn: Drawn;
  #stage!: Stage<Node>;
  /** The neighbors of each node, once all have joined. */
  readonly #neighbors: Map<NodeId, readonly NodeId[]> = new Map();
  #isCut: (from: NodeId, to: NodeId) => boolean = () => false;
  /** Counts the messages of the maps that may prefer neighbors. */
  #counts = { syncs: 0, withNeighbors: 0, notUpkeep: 0 };

  constructor(drawn: Drawn) {
    this.#drawn = drawn;
  }

  get #world(): World<Node> {
    return this.#stage.world;
  }

  start(host: Host): Node {
    const wrapped = withSeedLookup(host, () => {});
    return { members: createMembership(wrapped, { seeds: ["sim://n1"] }), map: undefined };
  }

  async run(stage: Stage<Node>): Promise<void> {
    this.#stage = stage;
    const { world } = stage;
    const { story } = this.#drawn;
    const neighborsOf = (id: NodeId) => neighborsAmong(world.host(id)!, world.ids);
    await this.#expect("all members have neighbors", 60_000, (id) => neighborsOf(id).length > 0);
    for (const id of world.ids) this.#neighbors.set(id, neighborsOf(id));
    const near = this.#neighbors.get(subject)!;
    const far = world.ids.filter((id) => id !== subject && !near.includes(id));
    const holders =
      story === "few maps"
        ? [subject, ...far.slice(0, 3)]
        : story === "neighbors without map"
          ? [subject, ...far]
          : world.ids;
    const isFull = (id: NodeId): boolean => story === "full neighbors" && near.includes(id);
    for (const id of holders) await this.#open(id, isFull(id));
    const roomy = holders.filter((id) => !isFull(id));
    // With few maps, nearly every sync is with a member that does not answer.
    const spreadMs = story === "few maps" ? 4_000 * world.ids.length : 20_000;
    const spread = async (writer: NodeId, key: string, among: readonly NodeId[] = roomy): Promise<void> => {
      await world.call(writer, ({ map }) => map!.set(key, 1));
      await this.#expect(`${key} arrives`, spreadMs, (_, map) => map?.has(key) === true, among);
    };
    await spread(subject, "first", holders);
    if (story === "cut off")
      this.#isCut = (from, to) => [from, to].includes(subject) && (near.includes(from) || near.includes(to));
    await spread(far[0]!, "inward");
    await spread(subject, "outward");
    if (story === "idle") await this.#idle();
    if (deletingStories.includes(story)) await this.#delete(far[0]!);
  }

  async #idle(): Promise<void> {
    await this.#world.runFor(2_000);
    this.#counts = { syncs: 0, withNeighbors: 0, notUpkeep: 0 };
    await this.#world.runFor(33_000);
    const { syncs, withNeighbors, notUpkeep } = this.#counts;
    if (!(withNeighbors > 0.9 * syncs && withNeighbors < syncs) || notUpkeep > 0)
      this.#stage.violate("invariant", `The idle maps have sent ${JSON.stringify(this.#counts)}`);
  }

  /** Every node must drop the tombstone. A node that was away or is restored must not bring the value back. */
  async #delete(writer: NodeId): Promise<void> {
    const world = this.#world;
    const { story } = this.#drawn;
    const backup = story === "restored" ? world.backUp(subject) : undefined;
    if (story === "returns") world.crash(subject);
    await world.call(writer, ({ map }) => map!.delete("first"));
    const present = world.ids.filter((id) => world.isUp(id));
    const isCollected = (_: NodeId, map: Node["map"]): boolean => {
      const { values, certificates, dormant } = map!.metrics();
      return values === 2 && certificates === 0 && dormant === 0;
    };
    await this.#expect("the tombstone is dropped", 30_000, isCollected, present);
    if (story !== "deletes") {
      world.crash(subject);
      if (backup) world.restore(subject, backup);
      world.start(subject);
      await this.#open(subject, false);
      await this.#expect("the deleted value is gone", 20_000, isCollected);
    }
    await world.runFor(5_000);
    await this.#idle();
    await this.#expect("the other values stay", 0, isCollected);
  }

  #open(id: NodeId, isFull: boolean): Promise<void> {
    const isEarlier = this.#drawn.isMixed && Number(id.slice(1)) % 3 === 0;
    const certificateMs = deletingStories.includes(this.#drawn.story) ? 8_000 : 3_600_000;
    return this.#world.call(id, async (node) => {
      const host = this.#world.host(id)!;
      const open = <Message>(name: string, codec: Codec<Message>, options?: ChannelOptions) =>
        this.#tapped(id, isEarlier, host.transport.open(name, codec, options));
      const transport = withTransport(host.transport, { open });
      // With another random stream, the map does not find the membership.
      const random = isEarlier ? host.random.fork("earlier") : host.random;
      node.map = await createReplicatedMap(withHost(host, { transport, random }), {
        peers: () => node.members.alive().map((member) => member.id),
        codec: jsonCodec<number>(),
        certificateMs,
        dormantMs: certificateMs,
        treeDepth: 1,
        ...(isFull && { entriesMax: 1 }),
      });
    });
  }

  #tapped<Message>(from: NodeId, isEarlier: boolean, channel: Channel<Message>): Channel<Message> {
    return {
      name: channel.name,
      send: (to, sent, options) => {
        const message = sent as MapMessage;
        if (options?.upkeep && (isEarlier || hasEntries(message)))
          this.#stage.violate("invariant", `${from} has marked ${JSON.stringify(message)} as upkeep`);
        if (message.$case === "rumors") return true;
        if (!isEarlier && !options?.upkeep) this.#counts.notUpkeep++;
        if (!isEarlier && message.$case === "request" && message.value.step === 0) {
          this.#counts.syncs++;
          if (this.#neighbors.get(from)!.includes(to)) this.#counts.withNeighbors++;
        }
        return this.#isCut(from, to) || channel.send(to, sent, options);
      },
      receive: (receiver) => channel.receive(receiver),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  }

  async #expect(
    what: string,
    withinMs: number,
    holds: (id: NodeId, map: Node["map"]) => boolean,
    among: readonly NodeId[] = this.#world.ids,
  ): Promise<void> {
    const world = this.#world;
    const until = world.now + withinMs;
    while (!this.#stage.stop()) {
      const late = among.filter((id) => !holds(id, world.node(id)?.map));
      if (late.length === 0) return;
      if (world.now >= until)
        return this.#stage.violate(
          "liveness",
          `After ${withinMs} ms, it is not true on ${late} that ${what}`,
        );
      await world.runFor(500);
    }
  }
}

function hasEntries({ $case, value }: MapMessage): boolean {
  return $case === "rumors" || ($case === "request" ? value.give : value.entries).length > 0;
}
