import { setImmediate as nextTurn } from "node:timers/promises";
import type { Router } from "zeromq";
import type { Counters } from "../metrics.ts";
import type { ZmqSettings } from "../options.ts";
import { type Connection, endingMax, type Reports, type RouterReceiver, type Sockets } from "../sockets.ts";
import { LibzmqConnection } from "./connection.ts";
import { returnContext, takeContext } from "./contexts.ts";
import { openDealer } from "./dealer.ts";
import { listen } from "./router.ts";
import { closeWithThread } from "./worker-thread.ts";

/** A DEALER, and the two sockets that its events pass through. */
const socketsPerLink = 3;

/**
 * The maximum number of sockets in the ZeroMQ context. The context must never run out of sockets. If a DEALER got only one of
 * its two event sockets, closing the DEALER would block ZeroMQ's thread forever, because ZeroMQ waits until the last event is
 * read (measured). The limit therefore includes closing links that still hold an event socket, and the few sockets that do not
 * belong to links.
 */
function socketsMax({ linksMax, security }: ZmqSettings): number {
  // `discover` opens a connection for each known key.
  const others = 256 + 4 * socketsPerLink * (security?.peers.size ?? 0);
  return (socketsPerLink + 1) * (linksMax + endingMax) + others;
}

/** Opens the sockets of a transport with zeromq.js. libzmq reads, writes and encrypts in a thread of its own. */
export async function openLibzmqSockets(settings: ZmqSettings, reports: Reports): Promise<Sockets> {
  const context = takeContext(socketsMax(settings));
  const { router, stop } = await listen(context, settings, reports).catch((error: unknown) => {
    returnContext(context);
    throw error;
  });
  const connections = new Set<Connection>();
  const endThread = closeWithThread(() => {
    void stop();
    for (const connection of connections) connection.close(0);
  });
  return {
    kind: "libzmq",
    address: router.lastEndpoint ?? settings.listen,
    read: (receiver) => void read(router, receiver, reports.counters),
    async reply(route, frame, rest) {
      try {
        await router.send([Buffer.from(route, "latin1"), frame, ...(rest ?? noParts)]);
        return true;
      } catch (error) {
        return rest === undefined && (error as NodeJS.ErrnoException).code !== "EHOSTUNREACH";
      }
    },
    connect(address, options, user) {
      const connection = new LibzmqConnection(
        openDealer(context, settings, options),
        address,
        user,
        options.failures,
      );
      connections.add(connection);
      void connection.ended.then(() => connections.delete(connection));
      return connection;
    },
    async close(lingerMs) {
      await stop();
      void Promise.all([...connections].map(({ ended }) => ended)).then(() => returnContext(context));
      await endThread(lingerMs);
    },
  };
}

/** The time limit for reading in one turn of the event loop, so that timers and other sockets get their turn. */
const turnMs = 5;

const noParts: readonly Buffer[] = [];

/** Reads until the ROUTER is closed. No message can stop this loop. */
async function read(router: Router, receiver: RouterReceiver, counters: Counters): Promise<void> {
  let turnEnds = performance.now() + turnMs;
  while (!router.closed) {
    let parts: Buffer[];
    try {
      parts = await router.receive();
    } catch {
      // The pending receive fails when the socket is closed, which then ends the loop.
      await nextTurn();
      continue;
    }
    const [routingId, frame] = parts;
    if (routingId === undefined || frame === undefined) {
      counters.malformed++;
      continue;
    }
    const handled = receiver(
      routingId.toString("latin1"),
      frame,
      parts.length === 2 ? noParts : parts.slice(2),
    );
    if (handled !== undefined) await handled;
    if (performance.now() >= turnEnds) {
      await nextTurn();
      turnEnds = performance.now() + turnMs;
    }
  }
}
