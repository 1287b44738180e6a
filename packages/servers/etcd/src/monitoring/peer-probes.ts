import type { Host } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import { doubling, Histogram } from "@coterie/service-kit/internal/node";
import { repeat } from "../repeat.ts";

const probeMs = 1_000;
/** A member is considered down after this many probes without a response. */
const missedMax = 3;

/** A probe, or the response that repeats its time. */
type Probe = readonly [isResponse: boolean, sentAt: number];

interface Peer {
  readonly roundTripSeconds: Histogram;
  failures: number;
  /** The number of probes since the last response. */
  missed: number;
  /** A member may run the store without this server. So the silence of a member that has never responded means nothing. */
  hasResponded: boolean;
}

/** Measures the round trip to every other member once a second. */
export class PeerProbes implements Disposable {
  readonly peers: Map<string, Peer> = new Map();
  readonly #parts: Disposable[] = [];

  constructor({ id: own, clock, transport }: Host, members: () => readonly string[]) {
    let channel: ReturnType<typeof transport.open<Probe>>;
    try {
      channel = transport.open("etcd/probes", jsonCodec<Probe>());
    } catch {
      // Another server on this host has the channel, and reports the round trips.
      return;
    }
    channel.receive((from, [isResponse, sentAt]) => {
      if (!isResponse) return void channel.send(from, [true, sentAt]);
      const peer = this.peers.get(from);
      if (peer === undefined) return;
      // A probe that has waited for a member to come back says nothing about the network.
      if (clock.now() - sentAt < probeMs * missedMax)
        peer.roundTripSeconds.observe((clock.now() - sentAt) / 1_000);
      peer.missed = 0;
      peer.hasResponded = true;
    });
    const probe = (): void => {
      const others = members().filter((id) => id !== own);
      for (const id of this.peers.keys()) if (!others.includes(id)) this.peers.delete(id);
      for (const id of others) {
        const peer = this.peers.get(id) ?? newPeer();
        this.peers.set(id, peer);
        peer.missed++;
        if (this.isDown(id)) peer.failures++;
        channel.send(id, [false, clock.now()]);
      }
    };
    this.#parts.push(repeat(clock, probeMs, probe), channel);
  }

  readonly isDown = (id: string): boolean => {
    const peer = this.peers.get(id);
    return peer?.hasResponded === true && peer.missed > missedMax;
  };

  [Symbol.dispose](): void {
    for (const part of this.#parts) part[Symbol.dispose]();
  }
}

function newPeer(): Peer {
  return {
    roundTripSeconds: new Histogram(doubling(0.000_1, 16)),
    failures: 0,
    missed: 0,
    hasResponded: false,
  };
}
