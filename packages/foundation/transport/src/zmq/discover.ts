import { setTimeout as sleep } from "node:timers/promises";
import { systemClock, within } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import { isNodeId } from "@coterie/ports";
import { NobodyAnsweredError, PeerRefusedError } from "../errors.ts";
import { LinkKind, type LinkMessage } from "../gen/link.ts";
import { judge } from "../greeting.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import { question } from "../wire/link-frame.ts";
import { anyNode } from "./keys.ts";
import type { ZmqSettings } from "./options.ts";
import type { Connection, Sockets } from "./sockets.ts";

/** If the node does not respond, the socket is replaced this long after the connect timeout. */
const answerMs = 1_000;

/** A node that stops can cut off one handshake, but not this many in a row. */
const cutOffsMax = 3;
const cutOffReason =
  "it is reachable, but the handshake fails. Check that both nodes have the same secret, or the right keys";

/** An empty Hello only asks for the id of the node. */
const ask = [question, Buffer.alloc(0)];

/**
 * Asks the node at an address for its id. With security a connection works only with the right key, so the question is sent
 * once for each known key, and the answer must contain the id that the key belongs to. Throws `NobodyAnsweredError`, or
 * `PeerRefusedError` if this node does not admit the peer. Handshakes that keep failing are reported as a refusal.
 */
export async function discover(
  sockets: Sockets,
  address: string,
  settings: ZmqSettings,
  { signal, timeoutMs = 5_000 }: Wait,
  refused: RefusedPeers,
): Promise<NodeId> {
  signal?.throwIfAborted();
  const { promise, resolve } = Promise.withResolvers<LinkMessage>();
  const over = new AbortController();
  // With several keys, the handshakes with all but one of them are expected to fail.
  const cutOff = (): void => {
    if ((settings.security?.peers.size ?? 1) === 1)
      refused.refuse({ peer: address, address, reason: cutOffReason, by: "there" });
  };
  try {
    for (const [owner, key] of settings.security?.peers ?? [[undefined, undefined] as const])
      void search(
        sockets,
        address,
        settings,
        { owner: owner === anyNode ? undefined : owner, key },
        over.signal,
        { found: resolve, cutOff },
      );
    const timedOut = (): Error => new NobodyAnsweredError(address, timeoutMs);
    const clock = systemClock({ keepAlive: settings.keepAlive });
    const { node, greeting } = await within(clock, promise, { signal, timeoutMs }, timedOut);
    refused.admit(address, "there");
    const reason = node === settings.id ? undefined : judge(settings.greeting, node, greeting, "found");
    if (reason !== undefined) {
      refused.refuse({ peer: node, address, reason, by: "here" });
      throw new PeerRefusedError(node, address, reason);
    }
    return node;
  } finally {
    over.abort();
  }
}

/** Asks with one socket after another until there is an answer: a peer that refuses now may answer later. */
async function search(
  sockets: Sockets,
  address: string,
  settings: ZmqSettings,
  { owner, key }: { readonly owner: NodeId | undefined; readonly key: string | undefined },
  over: AbortSignal,
  { found, cutOff }: { readonly found: (answer: LinkMessage) => void; readonly cutOff: () => void },
): Promise<void> {
  let cutOffs = 0;
  while (!over.aborted) {
    const answer = await askOnce(sockets, address, key, settings.connectTimeoutMs + answerMs, over);
    cutOffs = answer === "cut off" ? cutOffs + 1 : 0;
    if (cutOffs === cutOffsMax) cutOff();
    const isOne = typeof answer === "object" && answer.kind === LinkKind.ANSWER && isNodeId(answer.node);
    if (isOne && (owner === undefined || answer.node === owner)) return found(answer);
    await sleep(Math.min(settings.link.pauseMs, answerMs), undefined, { ref: false });
  }
}

/** Resolves with the first message of the peer, or "cut off"; with undefined if the connection fails otherwise or the search ends. */
async function askOnce(
  sockets: Sockets,
  address: string,
  serverKey: string | undefined,
  timeoutMs: number,
  over: AbortSignal,
): Promise<LinkMessage | "cut off" | undefined> {
  const { promise, resolve } = Promise.withResolvers<LinkMessage | "cut off" | undefined>();
  const giveUp = (): void => resolve(undefined);
  over.addEventListener("abort", giveUp, { once: true });
  const timer = setTimeout(giveUp, timeoutMs).unref();
  let connection: Connection | undefined;
  try {
    connection = sockets.connect(
      address,
      { serverKey },
      {
        next: () => undefined,
        sent() {},
        returned() {},
        idled: () => connection?.listen(),
        listening: true,
        received: resolve,
        cutOff: () => resolve("cut off"),
        broken: giveUp,
      },
    );
    connection.sendFirst(ask);
    return await promise;
  } catch {
    // The process cannot open a socket now.
    return undefined;
  } finally {
    clearTimeout(timer);
    over.removeEventListener("abort", giveUp);
    connection?.close(0);
  }
}
