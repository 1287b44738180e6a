import { endsWithin, systemClock } from "@coterie/node-kit";
import type { ZmqSettings } from "../options.ts";
import { admitsKey } from "../security/key-check.ts";
import { fromZ85, sharedKeysOf } from "../security/keys.ts";
import type { DealerOptions, Reports, Sockets } from "../sockets.ts";
import { type Attempt, NetConnection } from "./dealer.ts";
import { type Mechanism, metadataOf, nullMechanism, nullServer, refusingMechanism } from "./handshake.ts";
import { NetRouter } from "./router.ts";

/** Opens the sockets of a transport over node:net. They speak ZeroMQ's protocol, and run in the event loop's own thread. */
export async function openNetSockets(
  settings: ZmqSettings,
  reports: Reports,
  usesTls: boolean,
): Promise<Sockets> {
  const clock = systemClock({ keepAlive: settings.keepAlive });
  const { clients, server } = await mechanisms(settings, reports);
  const tls = usesTls
    ? await (await import("../security/tls-links.ts")).TlsLinks.open(settings, reports.refused, clock)
    : undefined;
  const router = new NetRouter({ settings, clock, ...reports, mechanism: server, tls });
  const address = await router.listen().catch((error: unknown) => {
    tls?.close();
    throw error;
  });
  /** Every connection tries TLS first, so it returns to TLS as soon as the peer has been upgraded. */
  const attempts = (to: string, options: DealerOptions): Attempt[] => [
    ...(tls?.dialers(to, options.serverKey === settings.security?.publicKey) ?? []).map((dialer) => ({
      tls: dialer,
      mechanism: nullMechanism(metadataOf("DEALER", options.routingId)),
    })),
    ...clients(options).map((mechanism) => ({ mechanism })),
  ];
  const open = new Set<Promise<void>>();
  return {
    kind: "net",
    address,
    read(receiver, arriving) {
      router.arriving = arriving;
      router.receiver = receiver;
    },
    reply: async (route, frame, rest) => router.reply(route, frame, rest),
    isCertified: (route) => router.isCertified(route),
    metrics: () => tls?.metrics() ?? {},
    connect(to, options, user) {
      const connection = new NetConnection(to, attempts(to, options), settings, clock, user, options);
      const { ended } = connection;
      open.add(ended);
      void ended.then(() => open.delete(ended));
      return connection;
    },
    async close(lingerMs) {
      tls?.close();
      await router.close();
      // The process may exit next, and no other thread would send what is left.
      await endsWithin(systemClock(), Promise.all(open), { timeoutMs: lingerMs });
    },
  };
}

/** The mechanisms for connections without TLS. */
interface Mechanisms {
  /** To be tried in turn. */
  clients(options: DealerOptions): Mechanism[];
  server(address: string): Mechanism;
}

const tlsOnlyReason = "it has another secret or does not use TLS, and this node accepts only TLS";

/** Loads the cipher only if the transport uses CURVE. */
async function mechanisms(settings: ZmqSettings, reports: Reports): Promise<Mechanisms> {
  const { security, certificates, curve } = settings;
  const metadata = metadataOf("ROUTER");
  if (security === undefined && certificates === undefined)
    return {
      clients: ({ routingId }) => [nullMechanism(metadataOf("DEALER", routingId))],
      server: () => nullServer(metadata),
    };
  if (security === undefined || !curve)
    return {
      clients: () => [],
      server(address) {
        reports.refused.refuse({ peer: address, address, reason: tlsOnlyReason, by: "here" });
        return refusingMechanism;
      },
    };
  const { curveClient, curveServer, permanentKeys } = await import("./curve.ts");
  const keys = [security, ...sharedKeysOf(security).slice(1)].map(permanentKeys);
  return {
    clients({ routingId, serverKey }) {
      const ofDealer = metadataOf("DEALER", routingId);
      if (serverKey !== security.publicKey) return [curveClient(keys[0]!, fromZ85(serverKey!), ofDealer)];
      return keys.map((own) => curveClient(own, own.publicKey, ofDealer));
    },
    server: (address) => curveServer(keys, metadata, (key) => admitsKey(security, reports, key, address)),
  };
}
