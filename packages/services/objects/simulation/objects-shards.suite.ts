import type { Host, NodeId } from "@coterie/host";
import type { Settings, Suite } from "@coterie/simulation";
import type { Call } from "./calls.ts";
import { Member } from "./member.ts";
import { suite as objects } from "./objects.suite.ts";
import { nowAndThen } from "./objects-clients.suite.ts";
import { observerOf } from "./observer.ts";
import { clientPlace, migrate, serveClients, shardedPlace } from "./places.ts";

/** They separate objects from each other, from the index of alarms, and from their own entries. */
const cuts: readonly string[] = [
  "data/",
  "data/cell/",
  "data/cell/a\0b",
  "data/cell/a\0i",
  "data/cell/b\0",
  "data/order/",
  "data/reminders/",
  "due/",
  "due/reminders/",
  "nodes/",
  "removed/",
  "z",
].map((cut) => `$objects/${cut}`);

/** Four nodes hold the shards and are gateways. The others are clients that run objects. */
async function start(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  const servers = nodes.slice(0, 4);
  if (!servers.includes(host.id)) {
    const place = clientPlace(host, servers);
    nowAndThen(host, 3_000, place.cut);
    return new Member(place, observerOf(nodes), settings);
  }
  const place = await shardedPlace(host, servers, settings.nodesRun === 1);
  nowAndThen(host, 8_000, serveClients(place, servers));
  const random = host.random.fork("migrations");
  nowAndThen(host, 1_500, () => {
    const at = random.between(0, cuts.length - 2);
    migrate(place.store, { from: cuts[at]!, to: cuts[at + 1]! }, random.between(0, 2)).catch(() => {});
  });
  return new Member(place, observerOf(nodes), settings);
}

/** The suite `objects` on a sharded store whose keys migrate, with nodes that lack replicas and with clients. */
export const suite: Suite<Member, Call> = {
  ...objects,
  name: "objects-shards",
  nodes: [5, 6],
  settings: { ...objects.settings, nodesRun: [1, 0] },
  node: start,
  heals: "all",
};
