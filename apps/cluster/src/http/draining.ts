import { setTimeout as sleep } from "node:timers/promises";
import { Problem } from "@coterie/service-kit/internal/http-api";
import type { FastifyInstance } from "fastify";

/** A write that finds no majority fails after five seconds. Docker kills a process ten seconds after SIGTERM. */
const drainMs = 6_000;

/** Routes that end by themselves. Streams and requests that wait for a lock or a change do not delay the shutdown. */
const shortRoutes = /^\/(kv|keys|txn|members)\b/;

/** When the server closes, it answers the requests under way before it cuts the connections, and refuses new requests. */
export function drainOnClose(server: FastifyInstance): void {
  const drained = Promise.withResolvers<void>();
  let underWay = 0;
  let isClosing = false;

  server.addHook("onRequest", (request, reply, done) => {
    if (isClosing) {
      reply.header("connection", "close");
      const message = "This node is stopping. The request had no effect: send it to another node.";
      return done(new Problem(503, "NODE_STOPPING", message, { mayHaveHappened: false }));
    }
    if (shortRoutes.test(request.routeOptions.url ?? "")) {
      underWay++;
      reply.raw.once("close", () => {
        if (--underWay === 0 && isClosing) drained.resolve();
      });
    }
    done();
  });

  server.addHook("preClose", async () => {
    isClosing = true;
    if (underWay > 0) await Promise.race([drained.promise, sleep(drainMs, undefined, { ref: false })]);
  });
}
