import { type Host, type NodeId, sleep } from "@coterie/host";
import type { Settings, Suite } from "@coterie/simulation";
import type { Call } from "./calls.ts";
import { durationMs, Member } from "./member.ts";
import { suite as objects } from "./objects.suite.ts";
import { observerOf } from "./observer.ts";
import { clientPlace, nodePlace, serveClients, votersMax } from "./places.ts";

/** Calls `act` at random times while faults occur. */
export function nowAndThen({ clock, random: own }: Host, gapMsMax: number, act: () => void): void {
  const random = own.fork("now and then");
  for (let ms = random.between(0, gapMsMax); ms < durationMs; ms += random.between(1, gapMsMax))
    clock.wake(clock.now() + ms, act);
}

/** Three nodes are gateways, and the first may run objects too. Of the clients, the last only calls. */
async function start(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  const servers = nodes.slice(0, votersMax);
  if (servers.includes(host.id)) {
    const place = await nodePlace(host, servers, settings.nodeRuns === 1 && host.id === servers[0]);
    nowAndThen(host, 8_000, serveClients(place, servers));
    return new Member(place, observerOf(nodes), settings);
  }
  const isWorker = host.id !== nodes.at(-1);
  if (isWorker) await sleep(host.clock, Number(settings.workersLateMs));
  const place = clientPlace(host, servers, isWorker);
  nowAndThen(host, 3_000, place.cut);
  return new Member(place, observerOf(nodes), settings);
}

/** The suite `objects` with workers that are clients. Gateways are also killed, and connections are cut. */
export const suite: Suite<Member, Call> = {
  ...objects,
  name: "objects-clients",
  nodes: [6, 5],
  settings: { ...objects.settings, nodeRuns: [0, 0, 1], workersLateMs: [0, 5_000] },
  node: start,
  heals: "all",
};
