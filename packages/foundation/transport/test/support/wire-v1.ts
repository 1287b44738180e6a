import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { KeyPair } from "@coterie/transport";
import type { ExecutionContext } from "ava";
import { Dealer, Router } from "zeromq";
import { LinkKind } from "../../src/gen/link.ts";
import { formatIdentity, parseIdentity } from "../../src/legacy/routing-id.ts";
import { linkFrame, linkMagic, question, readLinkFrame } from "../../src/wire/link-frame.ts";
import { textFrame, textsIn } from "./frames.ts";

export interface WireV1Options {
  readonly id: string;
  readonly epoch?: number;
  /** With security: the node's own keys, and the public key of each node. */
  readonly keys?: KeyPair & { readonly peers: ReadonlyMap<string, string> };
}

/**
 * Behaves like a node of the first release with one peer: its links identify themselves in their routing ids, which they keep,
 * never read, and send heartbeats. With security each link must return a token that it gets over the link in the other
 * direction.
 */
export class WireV1Node {
  readonly heard: string[] = [];
  readonly #options: WireV1Options;
  readonly #router: Router;
  readonly #nonce = randomBytes(16).toString("base64url");
  /** Issued tokens, by the routing id that must return them; undefined once it has. */
  readonly #tokens = new Map<string, string | undefined>();
  #dealer: Dealer | undefined;
  #peer: { readonly id: string; readonly address: string } | undefined;
  /** Whether the peer accepts records. */
  #proved: boolean;
  #sending: Promise<unknown> = Promise.resolve();

  constructor(options: WireV1Options) {
    this.#options = options;
    this.#proved = options.keys === undefined;
    this.#router = new Router({
      linger: 0,
      handover: true,
      mandatory: true,
      sendTimeout: 0,
      receiveHighWaterMark: 128,
      heartbeatInterval: 1_000,
      heartbeatTimeout: 3_000,
      heartbeatTimeToLive: 3_000,
      ...(options.keys && { curveServer: true, curveSecretKey: options.keys.secretKey }),
    });
  }

  get address(): string {
    return this.#router.lastEndpoint!;
  }

  static async listen(t: ExecutionContext, options: WireV1Options): Promise<WireV1Node> {
    const node = new WireV1Node(options);
    await node.#router.bind("tcp://127.0.0.1:*");
    // The loop ends when the socket is closed.
    node.#read().catch(() => {});
    t.teardown(() => node.close());
    return node;
  }

  connect(peer: string, address: string): void {
    const { id, epoch = 1, keys } = this.#options;
    const identity = { lane: "control", from: id, epoch, to: peer, address: this.address } as const;
    this.#peer = { id: peer, address };
    this.#dealer = new Dealer({
      routingId: formatIdentity({ ...identity, nonce: keys && this.#nonce }),
      linger: 0,
      immediate: true,
      receiveHighWaterMark: 1,
      heartbeatInterval: 1_000,
      heartbeatTimeout: 3_000,
      heartbeatTimeToLive: 3_000,
      reconnectInterval: 100,
      ...(keys && {
        curveServerKey: keys.peers.get(peer)!,
        curvePublicKey: keys.publicKey,
        curveSecretKey: keys.secretKey,
      }),
    });
    this.#dealer.connect(address);
    if (keys !== undefined) this.#say(linkFrame({ kind: LinkKind.HELLO }));
  }

  /** False until the peer has requested a proof. */
  send(message: string): boolean {
    if (this.#proved) this.#say(textFrame("text", message));
    return this.#proved;
  }

  async close(): Promise<void> {
    this.#dealer?.close();
    this.#router.close();
    await sleep(0);
  }

  #say(frame: Buffer): void {
    this.#sending = this.#sending.then(() => this.#dealer?.send(frame)).catch(() => {});
  }

  async #read(): Promise<void> {
    for await (const [route, frame] of this.#router) {
      const identity = parseIdentity(route!.toString());
      if (question.equals(frame!))
        await this.#router.send([route!, linkFrame({ kind: LinkKind.ANSWER, node: this.#options.id })]);
      else if (frame![0] === linkMagic) this.#hear(route!.toString(), frame!);
      else if (identity?.to !== this.#options.id) this.heard.push("for another node");
      else if (this.#options.keys !== undefined && !this.#hasProved(route!.toString()))
        this.heard.push("unproven");
      else this.heard.push(...textsIn(frame!).map((one) => `${identity.from}: ${one}`));
    }
  }

  #hasProved(route: string): boolean {
    return this.#tokens.has(route) && this.#tokens.get(route) === undefined;
  }

  #hear(route: string, frame: Buffer): void {
    const { kind, nonce, token } = readLinkFrame(frame)!;
    if (kind === LinkKind.HELLO) {
      const identity = parseIdentity(route)!;
      this.#tokens.set(route, randomBytes(16).toString("base64url"));
      if (this.#peer === undefined) this.connect(identity.from, identity.address);
      this.#say(
        linkFrame({ kind: LinkKind.CHALLENGE, nonce: identity.nonce!, token: this.#tokens.get(route)! }),
      );
    } else if (kind === LinkKind.CHALLENGE && nonce === this.#nonce) {
      this.#say(linkFrame({ kind: LinkKind.PROOF, token }));
      this.#proved = true;
    } else if (kind === LinkKind.PROOF && this.#tokens.get(route) === token)
      this.#tokens.set(route, undefined);
  }
}
