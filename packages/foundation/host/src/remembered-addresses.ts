import type { Cancel, Clock, NodeId, Transport } from "@coterie/ports";
import type { ClusterGuard } from "./cluster-guard.ts";

/** A node on a copied folder that meets no peer uses the stored addresses after this time. */
const aloneMs = 10_000;
/** After meeting a peer, the node waits this long, because the peer may introduce other peers. */
const introductionMs = 1_000;

/**
 * Delays the use of addresses in a copied folder until the node has met one of its currently configured peers. The stored
 * addresses belong to the original cluster, which must not mistake this node for a member that has moved.
 */
export class RememberedAddresses implements Disposable {
  /** Resolves when the addresses may be used. */
  readonly allowed: Promise<void>;
  readonly isDelayed: boolean;
  readonly #clock: Clock;
  readonly #allow: () => void;
  #cancel: Cancel;
  #hasMet = false;

  constructor(clock: Clock, isDelayed: boolean) {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.allowed = promise;
    this.isDelayed = isDelayed;
    this.#clock = clock;
    this.#allow = resolve;
    this.#cancel = isDelayed ? clock.wake(clock.now() + aloneMs, resolve) : () => {};
    if (!isDelayed) resolve();
  }

  /** The node has met a peer. */
  met(): void {
    if (!this.isDelayed || this.#hasMet) return;
    this.#hasMet = true;
    this.#cancel();
    this.#cancel = this.#clock.wake(this.#clock.now() + introductionMs, this.#allow);
  }

  [Symbol.dispose](): void {
    this.#cancel();
  }
}

/** Tells the guard which nodes the transport expects, keeps the program's own in `peers`, and delays suggested addresses. */
export function watchPeers(
  transport: Transport,
  guard: ClusterGuard,
  remembered: RememberedAddresses,
  peers: Set<NodeId>,
): void {
  const { connect, disconnect, suggest = connect } = transport;
  transport.connect = (peer, address, options) => {
    connect.call(transport, peer, address);
    if (peer === transport.id) return;
    guard.told(peer);
    if (!options?.isDiscovered) peers.add(peer);
  };
  transport.disconnect = (peer, options) => {
    // A protocol only knows that the peer is silent. The peer may still have a group's data.
    if (options?.isDiscovered && peers.has(peer)) return;
    disconnect.call(transport, peer);
    guard.told(peer, false);
    peers.delete(peer);
  };
  if (!remembered.isDelayed) return;
  transport.suggest = (peer: NodeId, address: string) => {
    void remembered.allowed
      .then(() => suggest.call(transport, peer, address))
      // The address is invalid: the peer then stays unreachable.
      .catch(() => {});
  };
}
