import { setTimeout as sleep } from "node:timers/promises";
import type { NodeId, Wait } from "@coterie/ports";
import { isNodeId } from "@coterie/ports";
import type { Context } from "zeromq";
import { NobodyAnsweredError, PeerRefusedError } from "../errors.ts";
import { LinkKind, type LinkMessage } from "../gen/link.ts";
import { judge } from "../greeting.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import { question, readLinkFrame } from "../wire/link-frame.ts";
import { openDealer } from "./dealer.ts";
import { anyNode } from "./keys.ts";
import type { ZmqSettings } from "./options.ts";

/** If the node does not respond, the socket is replaced this long after the connect timeout. */
const answerMs = 1_000;
const retryMs = 10;

/** An empty Hello only asks for the id of the node. */
const ask = [question, Buffer.alloc(0)];

/**
 * Asks the node at an address for its id. With security a connection works only with the right key, so the question is sent
 * once for each known key, and the answer must contain the id that the key belongs to. Throws `NobodyAnsweredError`, or
 * `PeerRefusedError` if this node does not admit the peer.
 */
export async function discover(
  context: Context,
  address: string,
  settings: ZmqSettings,
  { signal, timeoutMs = 5_000 }: Wait,
  refused: RefusedPeers,
): Promise<NodeId> {
  signal?.throwIfAborted();
  const { promise, resolve, reject } = Promise.withResolvers<LinkMessage>();
  const timer = setTimeout(() => reject(new NobodyAnsweredError(address, timeoutMs)), timeoutMs);
  const abort = (): void => reject(signal?.reason);
  signal?.addEventListener("abort", abort, { once: true });
  const over = new AbortController();
  try {
    for (const [owner, key] of settings.security?.peers ?? [[undefined, undefined] as const])
      void search(
        context,
        address,
        settings,
        { owner: owner === anyNode ? undefined : owner, key },
        over.signal,
        resolve,
      );
    const { node, greeting } = await promise;
    const reason = node === settings.id ? undefined : judge(settings.greeting, node, greeting, "found");
    if (reason !== undefined) {
      refused.refuse({ peer: node, address, reason, by: "here" });
      throw new PeerRefusedError(node, address, reason);
    }
    return node;
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener("abort", abort);
    over.abort();
  }
}

/** Asks with one socket after another until there is an answer: a peer that refuses now may answer later. */
async function search(
  context: Context,
  address: string,
  settings: ZmqSettings,
  { owner, key }: { readonly owner: NodeId | undefined; readonly key: string | undefined },
  over: AbortSignal,
  found: (answer: LinkMessage) => void,
): Promise<void> {
  while (!over.aborted) {
    try {
      const dealer = openDealer(context, settings, { serverKey: key, reconnectMs: settings.link.pauseMs });
      const close = (): void => dealer.close();
      over.addEventListener("abort", close, { once: true });
      const timer = setTimeout(close, settings.connectTimeoutMs + answerMs);
      try {
        dealer.connect(address);
        await dealer.send(ask);
        const answer = readLinkFrame((await dealer.receive())[0]);
        const isOne = answer?.kind === LinkKind.ANSWER && isNodeId(answer.node);
        if (isOne && (owner === undefined || answer.node === owner)) return found(answer);
      } finally {
        clearTimeout(timer);
        over.removeEventListener("abort", close);
        dealer.close();
      }
    } catch {
      // There was no answer, or the search has ended.
    }
    // Without a pause, a process that cannot open a socket would spin.
    await sleep(retryMs, undefined, { ref: false });
  }
}
