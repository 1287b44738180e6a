// The protocols with default settings, on long and thin links.
import { type Host, withHost, withTransport } from "@coterie/host";
import { calmNetwork, type NetworkModel, simulatedAddress, World } from "@coterie/simulation";
import { bytesCodec } from "@coterie/transport";
import * as gossip from "../../src/index.ts";

export interface Setup {
  readonly nodes?: number;
  readonly roundTripMs?: number;
  /** The uplink of each node. */
  readonly mbit?: number;
  /** Whether the transport lacks `link`, as one that a user has written may. */
  readonly isPlain?: boolean;
}

export function networkOf({ roundTripMs = 1, mbit = 0 }: Setup): NetworkModel {
  const delay = { minMs: roundTripMs / 2, meanMs: roundTripMs / 50 };
  return { ...calmNetwork, delay, uplinkBytesPerMs: 125 * mbit, openingRoundTrips: 4 };
}

function worldOf<Node>(setup: Setup, start: (host: Host, ids: readonly string[]) => Node | Promise<Node>) {
  const plain = (host: Host) =>
    withHost(host, { transport: withTransport(host.transport, { link: undefined }) });
  return new World({
    seed: 1,
    nodes: setup.nodes ?? 3,
    network: networkOf(setup),
    start: (host, ids) => start(setup.isPlain ? plain(host) : host, ids),
  });
}

/** Members, and the ids of those that they have reported. */
export function members(setup: Setup, options: gossip.MembershipOptions = {}) {
  const reported = { failed: [] as string[], suspected: [] as string[] };
  const world = worldOf(setup, (host) => {
    const membership = gossip.createMembership(host, { seeds: [simulatedAddress("n1")], ...options });
    for (const change of ["failed", "suspected"] as const)
      membership.on(change, ({ id }) => reported[change].push(id));
    return membership;
  });
  const allSee = (count: number) =>
    world.ids.every((id) => (world.node(id)?.alive().length ?? count) === count);
  return { world, allSee, ...reported };
}

/** Runs until a condition holds, and returns the seconds that this took, or Infinity. */
export async function secondsUntil(
  world: World<unknown>,
  holds: () => boolean,
  secondsMax = 300,
): Promise<number> {
  for (let seconds = 0; seconds <= secondsMax; seconds++) {
    if (holds()) return seconds;
    await world.runFor(1_000);
  }
  return Number.POSITIVE_INFINITY;
}

/** n2 returns after the other nodes have received new keys. */
export async function catchUp(setup: Setup, keys: number, bytes: number) {
  const world = worldOf({ ...setup, roundTripMs: 1, mbit: 0 }, (host, peers) =>
    gossip.createReplicatedMap(host, {
      peers,
      codec: bytesCodec,
      durable: false,
      rumorsMax: 1,
      rumors: { feedback: false },
    }),
  );
  await world.runFor(10);
  world.crash("n2");
  await world.call("n1", (map) =>
    Promise.all(Array.from({ length: keys }, (_, i) => map.set(`k${i}`, new Uint8Array(bytes)))),
  );
  await world.runFor(10_000);
  world.network.remodel(world.ids, networkOf(setup));
  world.start("n2");
  const seconds = await secondsUntil(world, () => world.node("n2")?.size === keys);
  const { transport } = world.host("n2")!;
  const received = world.ids.reduce((sum, id) => sum + (transport.link!(id)?.receivedBytes ?? 0), 0);
  return { seconds, copies: received / keys / bytes };
}

const protocols = {
  events(host: Host) {
    const membership = gossip.createMembership(host, { seeds: [simulatedAddress("n1")] });
    return {
      tell: (payload: Uint8Array) => membership.broadcast("e", payload),
      receive: (heard: () => void) => membership.on("event", ({ from }) => from !== host.id && heard()),
    };
  },
  rumors: (host: Host, peers) => gossip.createRumors(host, { peers, codec: bytesCodec }),
  flooding: (host: Host, neighbours) => gossip.createFlooding(host, { neighbours, codec: bytesCodec }),
  broadcast: (host: Host, neighbours) => gossip.createBroadcast(host, { neighbours, codec: bytesCodec }),
};

/** Some nodes each send up to `count` messages at once. `share` is the part of the accepted ones that has arrived. */
export async function burst(
  setup: Setup,
  protocol: keyof typeof protocols,
  { senders = 1, count = 1, bytes = 8 },
) {
  let [accepted, heard] = [0, 0];
  const world = worldOf(setup, (host, ids) => {
    const channel = protocols[protocol](host, ids);
    channel.receive(() => void heard++);
    return channel;
  });
  await world.runFor(5_000 + 60 * (setup.roundTripMs ?? 0));
  for (const id of world.ids.slice(0, senders))
    world.on(id, (channel) => {
      try {
        for (let i = 0; i < count; i++, accepted++) channel.tell(new Uint8Array(bytes));
      } catch (error) {
        if (!(error instanceof gossip.BusyError)) throw error;
      }
    });
  const share = () => heard / accepted / (world.ids.length - 1);
  const seconds = await secondsUntil(world, () => share() >= 1);
  const queued = world.ids.reduce(
    (sum, id) => sum + (world.host("n1")!.transport.link!(id)?.queuedBytes ?? 0),
    0,
  );
  return { accepted, share: share(), seconds, queued };
}
