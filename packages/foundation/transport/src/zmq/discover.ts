import { setTimeout as sleep } from "node:timers/promises";
import { systemClock, within } from "@coterie/node-kit";
import { type Cancel, isNodeId, type NodeId, type Wait } from "@coterie/ports";
import { NobodyAnsweredError, PeerRefusedError } from "../errors.ts";
import { LinkKind, type LinkMessage } from "../gen/link.ts";
import { judge } from "../greeting.ts";
import { CutOffs, cutOffReason } from "../link/cut-offs.ts";
import { Opening } from "../link/opening.ts";
import type { ZmqSettings } from "../options.ts";
import type { RefusedPeers } from "../refused-peers.ts";
import { anyNode } from "../security/keys.ts";
import type { Connection, Sockets } from "../sockets.ts";
import { question } from "../wire/link-frame.ts";
import { refusalOfVersion } from "../wire/version.ts";

/** If the node does not respond, the socket is replaced this long after the connect timeout. */
const answerMs = 1_000;
/** How long a search waits for the next call, after its caller has run out of time. */
const parkedMs = 15_000;

/** An empty Hello only asks for the id of the node. */
const ask = [question, Buffer.alloc(0)];

/** Finds out the ids of the nodes at addresses. */
export class Discovery {
  readonly #parts: SearchParts;
  /** A caller's time may end in the middle of a slow lookup or handshake. Its next call then continues the same attempt. */
  readonly #parked = new Map<string, { readonly search: Search; readonly cancel: Cancel }>();

  constructor(sockets: Sockets, settings: ZmqSettings, refused: RefusedPeers) {
    this.#parts = { sockets, settings, refused };
  }

  /** Throws `NobodyAnsweredError`, or `PeerRefusedError` if this node does not admit the peer. */
  async find(address: string, { signal, timeoutMs = 5_000 }: Wait): Promise<NodeId> {
    signal?.throwIfAborted();
    const { settings, refused } = this.#parts;
    const search = this.#unpark(address) ?? new Search(address, this.#parts);
    const timedOut = (): Error => new NobodyAnsweredError(address, timeoutMs);
    const clock = systemClock({ keepAlive: settings.keepAlive });
    const { node, greeting, wire } = await within(
      clock,
      search.answer,
      { signal, timeoutMs },
      timedOut,
    ).catch((error: unknown) => {
      if (signal?.aborted || search.attempts === 0 || this.#parked.has(address)) search.end();
      else this.#park(address, search);
      throw error;
    });
    refused.admit(address, "there");
    const outdated = refusalOfVersion(wire, node, address);
    if (outdated !== undefined) {
      refused.refuse(outdated);
      throw new PeerRefusedError(node, address, outdated.reason);
    }
    const reason =
      node === settings.id ? undefined : judge(settings.greeting, node, greeting, "found", address);
    if (reason === undefined) return node;
    refused.refuse({ peer: node, address, reason, by: "here" });
    throw new PeerRefusedError(node, address, reason);
  }

  close(): void {
    for (const address of this.#parked.keys()) this.#unpark(address)?.end();
  }

  #park(address: string, search: Search): void {
    const timer = setTimeout(() => this.#unpark(address)?.end(), parkedMs).unref();
    search.isParked = true;
    this.#parked.set(address, { search, cancel: () => clearTimeout(timer) });
  }

  #unpark(address: string): Search | undefined {
    const parked = this.#parked.get(address);
    if (parked === undefined) return undefined;
    this.#parked.delete(address);
    parked.cancel();
    parked.search.isParked = false;
    return parked.search;
  }
}

interface SearchParts {
  readonly sockets: Sockets;
  readonly settings: ZmqSettings;
  readonly refused: RefusedPeers;
}

/**
 * Asks the node at an address for its id. With security a connection works only with the right key, so the question is sent
 * once for each known key, and the answer must contain the id that the key belongs to. Handshakes that keep failing are
 * reported as a refusal.
 */
class Search {
  readonly #found = Promise.withResolvers<LinkMessage>();
  readonly #over = new AbortController();
  readonly answer: Promise<LinkMessage> = this.#found.promise;
  /** The number of running attempts. A parked search begins no new ones. */
  attempts = 0;
  isParked = false;
  /** One for each key. */
  readonly #cutOffs: CutOffs[] = [];

  constructor(address: string, parts: SearchParts) {
    for (const [owner, key] of parts.settings.security?.peers ?? [[anyNode, undefined] as const])
      void this.#ask(address, owner, key, parts);
  }

  end(): void {
    this.#over.abort();
  }

  /** Asks with one socket after another until there is an answer: a peer that refuses now may answer later. */
  async #ask(
    address: string,
    owner: NodeId,
    key: string | undefined,
    { sockets, settings, refused }: SearchParts,
  ): Promise<void> {
    const over = this.#over.signal;
    const { connectMs, pauseMs } = settings.link;
    const opening = new Opening({ connectMs, openingMs: connectMs + answerMs });
    const pause = (): Promise<void> =>
      sleep(Math.min(pauseMs, answerMs), undefined, { ref: false, signal: over }).catch(() => {});
    const cutOffs = new CutOffs();
    this.#cutOffs.push(cutOffs);
    for (; !over.aborted; await pause()) {
      if (this.isParked) continue;
      this.attempts++;
      const answer = await askOnce(sockets, address, key, opening, over);
      this.attempts--;
      if (answer === "cut off") cutOffs.note();
      cutOffs.ended();
      // With several keys, the handshakes with all but one of them are expected to fail.
      if (this.#cutOffs.every(({ areMany }) => areMany))
        refused.refuse({ peer: address, address, reason: cutOffReason, by: "there" });
      const isOne = typeof answer === "object" && answer.kind === LinkKind.ANSWER && isNodeId(answer.node);
      if (isOne && (owner === anyNode || answer.node === owner)) {
        this.#found.resolve(answer);
        return this.end();
      }
      opening.failed(performance.now());
    }
  }
}

/** Resolves with the first message of the peer, or "cut off"; with undefined if the connection fails otherwise or the search ends. */
async function askOnce(
  sockets: Sockets,
  address: string,
  serverKey: string | undefined,
  opening: Opening,
  over: AbortSignal,
): Promise<LinkMessage | "cut off" | undefined> {
  const { promise, resolve } = Promise.withResolvers<LinkMessage | "cut off" | undefined>();
  const giveUp = (): void => resolve(undefined);
  over.addEventListener("abort", giveUp, { once: true });
  opening.begin(performance.now());
  const limit = (): NodeJS.Timeout =>
    setTimeout(giveUp, Math.max(0, opening.deadline - performance.now())).unref();
  let timer = limit();
  let connection: Connection | undefined;
  try {
    connection = sockets.connect(
      address,
      { serverKey, connectMs: opening.connectMs, failures: opening.failures },
      {
        next: () => undefined,
        sent() {},
        returned() {},
        idled: () => connection?.listen(),
        listening: true,
        received: resolve,
        progressed(progress) {
          opening.progressed(performance.now(), progress);
          clearTimeout(timer);
          timer = limit();
        },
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
