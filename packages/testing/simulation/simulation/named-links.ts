// Links between nodes with names and addresses of their own, as in the real transport: a greeting decides
// which nodes may connect. If two processes use the same name, the one that connected first is heard until it
// is silent.
import type { Host, NodeId } from "@coterie/host";
import { type Channel, type Greeting, jsonCodec } from "@coterie/transport";

type Frame =
  | { readonly kind: "hello"; readonly to: NodeId; readonly from: NodeId; readonly said: string }
  | { readonly kind: "welcome"; readonly from: NodeId; readonly said: string }
  | { readonly kind: "refusal"; readonly from: NodeId }
  | { readonly kind: "word"; readonly from: NodeId; readonly text: string };

interface Sent {
  readonly life: string;
  readonly frame: Frame;
}

/** A node that is silent for this long has stopped. */
const silentMs = 2_000;

interface Peer {
  /** The machine of the node, as this one was told or has learned. */
  address: NodeId;
  open: boolean;
}

interface Speaker {
  readonly life: string;
  heardAt: number;
}

export class NamedLinks {
  readonly #host: Host;
  readonly #id: NodeId;
  readonly #greeting: Greeting;
  readonly #channel: Channel<Sent>;
  readonly #life: string;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #speakers = new Map<NodeId, Speaker>();
  readonly #hear: (from: NodeId, text: string) => void;

  constructor(host: Host, id: NodeId, greeting: Greeting, hear: (from: NodeId, text: string) => void) {
    this.#host = host;
    this.#id = id;
    this.#greeting = greeting;
    this.#hear = hear;
    this.#life = `${host.id}/${host.epoch}`;
    this.#channel = host.transport.open("named", jsonCodec<Sent>());
    this.#channel.receive((machine, { life, frame }) => this.#take(machine, life, frame));
  }

  /** Sets the machine of a node. */
  connect(peer: NodeId, address: NodeId): void {
    if (this.#peers.get(peer)?.address !== address) this.#peers.set(peer, { address, open: false });
  }

  /** Sends a text to a node. Until the node has accepted this one, it sends a greeting instead. */
  send(to: NodeId, text: string): void {
    const peer = this.#peers.get(to);
    if (peer === undefined) return;
    const from = this.#id;
    if (peer.open) this.#say(peer.address, { kind: "word", from, text });
    else this.#say(peer.address, { kind: "hello", to, from, said: this.#greet() });
  }

  #say(machine: NodeId, frame: Frame): void {
    this.#channel.send(machine, { life: this.#life, frame });
  }

  #greet(): string {
    return Buffer.from(this.#greeting.say()).toString("latin1");
  }

  #take(machine: NodeId, life: string, frame: Frame): void {
    const { from } = frame;
    const peer = this.#peers.get(from);
    const speaker = this.#speakers.get(from);
    const now = this.#host.clock.now();
    if (frame.kind === "hello") {
      const isRival = speaker !== undefined && speaker.life !== life && now - speaker.heardAt < silentMs;
      const said = Buffer.from(frame.said, "latin1");
      const isRefused =
        frame.to !== this.#id || this.#greeting.judge(from, said, "comes") !== undefined || isRival;
      if (isRefused) return this.#say(machine, { kind: "refusal", from: this.#id });
      this.#speakers.set(from, { life, heardAt: now });
      this.connect(from, machine);
      this.#say(machine, { kind: "welcome", from: this.#id, said: this.#greet() });
    } else if (frame.kind === "word") {
      // A restarted node has no connections, so the others must greet it again.
      if (speaker?.life !== life) return this.#say(machine, { kind: "refusal", from: this.#id });
      speaker.heardAt = now;
      this.#hear(from, frame.text);
    } else if (peer?.address === machine) {
      peer.open =
        frame.kind === "welcome" &&
        this.#greeting.judge(from, Buffer.from(frame.said, "latin1"), "admits") === undefined;
    }
  }
}
