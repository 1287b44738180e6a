import { randomBytes, timingSafeEqual } from "node:crypto";
import { LinkKind, type LinkMessage } from "../gen/link.ts";
import type { Counters } from "../metrics.ts";
import { linkFrame } from "../wire/link-frame.ts";
import type { Identity } from "./routing-id.ts";

/** A link of this node that can prove the node's id. */
export interface Provable {
  /** Sends the token over the link. Records may be sent after it. */
  prove(token: string): void;
}

/** A connection whose node id has not been proven yet. */
interface Unproven {
  readonly identity: Identity & { readonly nonce: string };
  readonly token: string;
  /** The number of challenges so far. */
  asked: number;
}

const unprovenMax = 10_000;
/** The number of ticks for which an unanswered challenge is repeated. */
const askedMax = 30;

/**
 * How nodes with version 1 of the wire format (commit c4da70b, before release 0.1.0) prove their ids. CURVE assures a client of the
 * server's key, but tells the server only that some admitted key has connected. The server therefore sends a challenge to the node
 * that the connection claims to come from. It uses its own link to that node, because this link is bound to that node's key:
 *
 *     A -> B   over A's link, bound to B's key:  HELLO, from a routing id with a nonce that only B can see
 *     B -> A   over B's link, bound to A's key:  CHALLENGE, that nonce and a token that only A can see
 *     A -> B   over A's link:                    PROOF, the token
 */
export class Challenges {
  readonly #unproven = new Map<string, Unproven>();
  readonly #own = new Map<string, Provable>();
  readonly #counters: Counters;
  readonly #send: (identity: Identity, challenge: Buffer) => void;

  /** `send` sends a challenge to the node that an identity claims to be. */
  constructor(counters: Counters, send: (identity: Identity, challenge: Buffer) => void) {
    this.#counters = counters;
    this.#send = send;
  }

  /** Answers challenges for a link of this node with that nonce, until the returned function is called. */
  expect(nonce: string, link: Provable): () => void {
    this.#own.set(nonce, link);
    return () => void this.#own.delete(nonce);
  }

  /** A peer has opened a connection and asks for a challenge. */
  hello(route: string, identity: Identity | undefined): void {
    if (identity?.nonce === undefined || this.#unproven.size >= unprovenMax) return;
    const { nonce } = identity;
    const token = randomBytes(16).toString("base64url");
    this.#unproven.set(route, { identity: { ...identity, nonce }, token, asked: 0 });
    this.#ask(this.#unproven.get(route)!);
  }

  /** A peer has sent a challenge for the link with that nonce. */
  answer({ nonce, token }: LinkMessage): void {
    const link = this.#own.get(nonce);
    // If there is no such link, another process claims to be this node.
    if (link === undefined) this.#counters.strangeChallenges++;
    else link.prove(token);
  }

  /** Whether the token matches the challenge for this connection. Each token is valid once. */
  check(route: string, token: string): boolean {
    const wanted = this.#unproven.get(route)?.token;
    const right =
      wanted !== undefined &&
      Buffer.byteLength(token) === wanted.length &&
      timingSafeEqual(Buffer.from(token), Buffer.from(wanted));
    if (right) this.#unproven.delete(route);
    else this.#counters.unproven++;
    return right;
  }

  /** Repeats challenges, because a challenge or its answer may have been lost with a connection. */
  tick(): void {
    for (const [route, unproven] of this.#unproven)
      if (unproven.asked >= askedMax) this.#unproven.delete(route);
      else this.#ask(unproven);
  }

  #ask(unproven: Unproven): void {
    unproven.asked++;
    const { identity, token } = unproven;
    this.#send(identity, linkFrame({ kind: LinkKind.CHALLENGE, nonce: identity.nonce, token }));
  }
}
