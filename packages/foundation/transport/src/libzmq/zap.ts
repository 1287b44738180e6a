import { setTimeout as sleep } from "node:timers/promises";
import { type Context, Router } from "zeromq";
import { admitsKey, unknownKeyStatus } from "../security/key-check.ts";
import type { SecurityOptions } from "../security/keys.ts";
import type { Reports } from "../sockets.ts";

export const zapDomain = "coterie";

/** Attempts are a millisecond apart. */
const bindAttemptsMax = 5_000;

/** The context's previous transport may still hold the address, because ZeroMQ frees it in its own thread. */
async function bind(router: Router): Promise<void> {
  for (let attempts = 1; ; attempts++) {
    try {
      return await router.bind("inproc://zeromq.zap.01");
    } catch (error) {
      if (attempts < bindAttemptsMax) await sleep(1);
      else {
        router.close();
        throw error;
      }
    }
  }
}

/**
 * Tells ZeroMQ which keys may connect (ZAP, RFC 27), until the returned function is called. Without security, every peer may.
 * The question then only delays this node's READY. A socket of the wrong type would otherwise often close before it names its
 * type, and look like a health check.
 */
export async function answerZap(
  context: Context,
  security: SecurityOptions | undefined,
  reports: Reports,
): Promise<() => void> {
  const router = new Router({ context, linger: 0 });
  await bind(router);
  void (async () => {
    for await (const [route, empty, version, request, , address, , mechanism, key] of router) {
      const curveKey = mechanism?.toString() === "CURVE" ? key : undefined;
      const admitted =
        security === undefined || admitsKey(security, reports, curveKey, address?.toString() ?? "");
      const verdict = admitted ? ["200", "OK"] : [unknownKeyStatus, "unknown key"];
      try {
        await router.send([route!, empty!, version!, request!, ...verdict, "", ""]);
      } catch {
        // The connection is gone, or this socket was closed in the meantime. In the second case, the loop ends.
      }
    }
  })();
  return () => router.close();
}
