import { type Context, Router } from "zeromq";
import { admitsKey, unknownKeyStatus } from "../security/key-check.ts";
import type { SecurityOptions } from "../security/keys.ts";
import type { Reports } from "../sockets.ts";

export const zapDomain = "coterie";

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
  await router.bind("inproc://zeromq.zap.01");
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
