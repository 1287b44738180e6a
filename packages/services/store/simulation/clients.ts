import { type Host, type NodeId, sleep } from "@coterie/host";
import { Gateway } from "@coterie/service-kit/internal/gateway";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import type { Invariant, Settings, Suite } from "@coterie/simulation";
import type { StoreNode } from "../src/node/store-node.ts";
import { remoteStore, storeMethods } from "../src/remote.ts";
import { type Member, startMember, watchAll } from "./member.ts";

/** How often a call is followed by a cut, which may come before or after the call takes effect. */
const cutChance = 0.4;

const clientCount = 3;

/** The last three nodes are clients. The others are members and gateways. */
async function startNode(host: Host, nodes: readonly NodeId[], settings: Settings): Promise<Member> {
  const gateways = nodes.slice(0, -clientCount);
  if (gateways.includes(host.id)) {
    const member = await startMember(host, gateways, settings);
    const store = async (gateway: Gateway) => storeMethods(gateway, member.store);
    serveSimulated(new Gateway(host, { services: { store } }));
    return member;
  }
  const { clock } = host;
  const { link, cut } = simulatedLink(host, gateways);
  const random = host.random.fork("cuts");
  const call = link.call.bind(link);
  link.call = (method, argument, options) => {
    if (random.float() < cutChance) clock.wake(clock.now() + random.float() ** 2 * 40, cut);
    return call(method, argument, options);
  };
  const store = remoteStore(host, link) as StoreNode;
  const client: Member = { store, states: () => [], pause: (ms) => sleep(clock, ms), told: [] };
  watchAll(client).catch(() => {});
  return client;
}

function revisionsRise(): Invariant<Member> {
  const latest = new WeakMap<Member, number>();
  return {
    name: "a client's revision never goes back",
    check(member, id) {
      const [before = 0, now] = [latest.get(member), member.store.revision];
      latest.set(member, now);
      return now < before ? `${id} went from revision ${before} to ${now}` : undefined;
    },
  };
}

/** The same suite, with about half of its calls made by clients. With four gateways, each lacks the replicas of some shards. */
export function withClients<Call>(
  name: string,
  suite: Suite<Member, Call>,
  gateways: number = 3,
): Suite<Member, Call> {
  return {
    ...suite,
    name,
    nodes: gateways + clientCount,
    node: startNode,
    heals: "all",
    invariants: () => [...(suite.invariants?.() ?? []), revisionsRise()],
  };
}
