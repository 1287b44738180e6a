// Clients on simulated hosts. Their connections suffer the world's crashes, pauses and partitions. The first frame is the token.
import { type Host, processIdOf, requireHost } from "@coterie/node-kit";
import { OptionError, refuseUnknown } from "@coterie/options";
import type { NodeId } from "@coterie/ports";
import type { Carrier } from "../client-protocol/carrier.ts";
import { Link } from "../client-protocol/client/link.ts";
import { Access } from "../client-protocol/gateway/access.ts";
import { acceptSimulated, simulatedDialer } from "../client-protocol/testing.ts";
import type { ClientServer } from "./api.ts";
import { type Client, clientOf } from "./client/client.ts";
import { type Listener, listenerKey, type SimulatedListener } from "./server/options.ts";

const listen: Listener = async (gateway, accessOf) => {
  const admit = (secret: Uint8Array): Access => {
    try {
      return accessOf(new TextDecoder().decode(secret));
    } catch (error) {
      // The gateway closes this connection at once, and tells the client the reason.
      return new Access("", [], AbortSignal.abort(error));
    }
  };
  const stop = acceptSimulated(gateway.host, (carrier, from) =>
    carrier.listen({ frame: (secret) => gateway.accept(carrier, admit(secret), from), closed() {} }),
  );
  return { url: `simulated://${gateway.host.id}`, [Symbol.asyncDispose]: async () => stop() };
};

/** Pass it as `listen` to `serveClients` on a simulated host. */
export const simulatedListener: SimulatedListener = {
  isSimulated: true,
  [listenerKey]: listen,
} as SimulatedListener;

export interface ConnectSimulatedOptions {
  /** The nodes that serve clients. The client tries them in this order. */
  readonly nodes: readonly NodeId[];
  readonly token: string;
}

/** Like `connect`, on a simulated host. A host can have one client at a time. Throws `OptionError`. */
export function connectSimulated<Server extends ClientServer = ClientServer>(
  host: Host,
  options: ConnectSimulatedOptions,
): Client<Server> {
  requireHost("connectSimulated", host);
  refuseUnknown("connectSimulated", options, ["nodes", "token"]);
  const { nodes, token } = options;
  if (!Array.isArray(nodes) || nodes.length === 0)
    throw new OptionError("nodes must list at least one node id.");
  const dialer = simulatedDialer(host);
  let turn = 0;
  const dial = async (): Promise<Carrier> => {
    const carrier = dialer.connect(nodes[turn++ % nodes.length]!);
    carrier.send(new TextEncoder().encode(token));
    return carrier;
  };
  const random = host.random.fork(`client/${processIdOf(host)}`);
  const link = new Link({
    clock: host.clock,
    random,
    dial,
    addresses: nodes.length,
    warn: (text) => host.warn(text),
  });
  link.stopped.addEventListener("abort", () => queueMicrotask(() => dialer[Symbol.dispose]()));
  return clientOf(link);
}
