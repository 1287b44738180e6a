import { endsWithin, systemClock } from "@coterie/node-kit";
import { admitsKey } from "../zmq/key-check.ts";
import { fromZ85 } from "../zmq/keys.ts";
import type { ZmqSettings } from "../zmq/options.ts";
import type { DealerOptions, Reports, Sockets } from "../zmq/sockets.ts";
import { NetConnection } from "./dealer.ts";
import { type Mechanism, metadataOf, nullMechanism } from "./handshake.ts";
import { NetRouter } from "./router.ts";

/** Opens the sockets of a transport over node:net. They speak ZeroMQ's protocol, and run in the event loop's own thread. */
export async function openNetSockets(settings: ZmqSettings, reports: Reports): Promise<Sockets> {
  const clock = systemClock({ keepAlive: settings.keepAlive });
  const { client, server } = await mechanisms(settings, reports);
  const router = new NetRouter({ settings, clock, counters: reports.counters, mechanism: server });
  const open = new Set<Promise<void>>();
  return {
    kind: "net",
    address: await router.listen(),
    read(receiver) {
      router.receiver = receiver;
    },
    reply: async (route, frame) => router.reply(route, frame),
    connect(address, options, user) {
      const connection = new NetConnection(address, client(options), settings, clock, user);
      const { ended } = connection;
      open.add(ended);
      void ended.then(() => open.delete(ended));
      return connection;
    },
    async close(lingerMs) {
      await router.close();
      // The process may exit next, and no other thread would send what is left.
      await endsWithin(systemClock(), Promise.all(open), { timeoutMs: lingerMs });
    },
  };
}

interface Mechanisms {
  client(options: DealerOptions): Mechanism;
  server(address: string): Mechanism;
}

/** Loads the cipher only if the transport has `security`. */
async function mechanisms({ security }: ZmqSettings, reports: Reports): Promise<Mechanisms> {
  const metadata = metadataOf("ROUTER");
  if (security === undefined)
    return {
      client: ({ routingId }) => nullMechanism(metadataOf("DEALER", routingId)),
      server: () => nullMechanism(metadata),
    };
  const { curveClient, curveServer, permanentKeys } = await import("./curve.ts");
  const own = permanentKeys(security);
  return {
    client: ({ routingId, serverKey }) =>
      curveClient(own, fromZ85(serverKey!), metadataOf("DEALER", routingId)),
    server: (address) => curveServer(own, metadata, (key) => admitsKey(security, reports, key, address)),
  };
}
