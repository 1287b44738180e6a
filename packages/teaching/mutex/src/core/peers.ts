import type { NodeId } from "@coterie/ports";
import type { Message } from "../gen/mutex.ts";
import type { Algorithm, MutexCore, MutexCoreOptions, MutexEffect } from "./mutex-core.ts";

export interface PeersOptions extends MutexCoreOptions {
  /** A hash of the options that must be the same on all nodes. */
  readonly settings: number;
  /** After this silence, a node with other settings counts as lost. Only for an algorithm that gives up on silent nodes. */
  readonly silenceMs?: number | undefined;
}

interface Peer {
  /** Its latest process that has answered a greeting; 0 before the first. */
  process: number;
  /** The number of this node's greetings to it. It changes with `process`. */
  greeting: number;
  isDifferent: boolean;
  /** If it is different: when it was last heard. Undefined once it counts as lost. */
  heardAt?: number | undefined;
}

/**
 * Lets an algorithm hear only what the current process of a node has sent to this process. A counter cannot tell which of two
 * processes is the later one, because it begins again with a new disk. So a process counts once it has answered a greeting that
 * was sent after its predecessor's answer had arrived.
 */
export class Peers implements MutexCore {
  readonly #options: PeersOptions;
  readonly #algorithm: Algorithm;
  readonly #peers: Map<NodeId, Peer> = new Map();
  #greetAt = Number.NEGATIVE_INFINITY;
  #effects: MutexEffect[] = [];
  #greetings = 0;

  constructor(options: PeersOptions, algorithm: Algorithm) {
    this.#options = options;
    this.#algorithm = algorithm;
    for (const node of options.nodes)
      if (node !== options.id) this.#peers.set(node, { process: 0, greeting: 1, isDifferent: false });
  }

  get deadline(): number {
    return Math.min(this.#greetAt, this.#algorithm.deadline);
  }

  get sent(): number {
    return this.#greetings + this.#algorithm.sent;
  }

  /** The nodes that have other settings, and do not count as lost. */
  get different(): readonly NodeId[] {
    return [...this.#peers].filter(([, { heardAt }]) => heardAt !== undefined).map(([node]) => node);
  }

  enter(now: number): void {
    this.#algorithm.enter(now);
  }

  leave(now: number): void {
    this.#algorithm.leave(now);
  }

  stored(generation: number, now: number): void {
    this.#algorithm.stored?.(generation, now);
  }

  advance(now: number): void {
    if (now >= this.#greetAt) {
      const unknown = [...this.#peers].filter(([, { process, isDifferent }]) => process === 0 || isDifferent);
      const { silenceMs = Number.POSITIVE_INFINITY } = this.#options;
      for (const [node, peer] of unknown) {
        if (peer.heardAt !== undefined && now - peer.heardAt >= silenceMs) peer.heardAt = undefined;
        this.#greet(node, peer);
      }
      this.#greetAt = unknown.length > 0 ? now + this.#options.resendIntervalMs : Number.POSITIVE_INFINITY;
    }
    if (now >= this.#algorithm.deadline) this.#algorithm.advance(now);
  }

  receive(from: NodeId, message: Message, now: number): void {
    const { process = 0, receiver, kind } = message;
    const peer = this.#peers.get(from);
    const isForUs = receiver === this.#options.process;
    // The first process has no predecessor, and its messages may overtake its answer.
    if (isForUs && peer?.process === 0) this.#meet(from, peer, message, now);
    if (peer?.isDifferent && process === peer.process) this.#hearDifferent(peer, now);
    if (kind?.$case === "hello") {
      // In this order, the sender answers before its algorithm speaks.
      if (peer && process !== peer.process) this.#greet(from, peer);
      // A node that is not listed gets an answer too, which shows it that the settings differ.
      this.#send(from, process, { $case: "welcome", value: kind.value });
    } else if (peer === undefined) return;
    else if (kind?.$case === "welcome") {
      if (isForUs && kind.value === peer.greeting && process !== peer.process)
        this.#meet(from, peer, message, now);
    } else if (!isForUs || process !== peer.process) this.#greet(from, peer);
    else if (!peer.isDifferent) this.#algorithm.receive(from, message, now);
  }

  #meet(node: NodeId, peer: Peer, { process = 0, settings }: Message, now: number): void {
    // What the algorithm has said so far was meant for the earlier process.
    this.#collect();
    const hasRestarted = peer.process !== 0;
    peer.process = process;
    peer.greeting++;
    peer.isDifferent = settings !== this.#options.settings;
    peer.heardAt = undefined;
    if (peer.isDifferent) {
      this.#hearDifferent(peer, now);
      this.#greetAt = Math.min(this.#greetAt, now + this.#options.resendIntervalMs);
    }
    this.#algorithm.meet(node, hasRestarted, now);
  }

  #hearDifferent(peer: Peer, now: number): void {
    if (peer.heardAt === undefined) this.#effects.push({ type: "different" });
    peer.heardAt = now;
  }

  #greet(node: NodeId, { greeting }: Peer): void {
    this.#send(node, 0, { $case: "hello", value: greeting });
  }

  #send(to: NodeId, receiver: number, kind: Message["kind"]): void {
    const { process, settings } = this.#options;
    this.#greetings++;
    this.#effects.push({ type: "send", to, message: { process, receiver, settings, kind } });
  }

  #collect(): void {
    this.#effects.push(...this.#addressed(this.#algorithm.drain()));
  }

  #addressed(effects: readonly MutexEffect[]): MutexEffect[] {
    return effects.flatMap((effect): MutexEffect[] => {
      if (effect.type === "persist") return [{ ...effect, whenDurable: this.#addressed(effect.whenDurable) }];
      if (effect.type !== "send") return [effect];
      const receiver = this.#peers.get(effect.to)?.process;
      const { process, settings } = this.#options;
      return receiver ? [{ ...effect, message: { ...effect.message, process, receiver, settings } }] : [];
    });
  }

  drain(): readonly MutexEffect[] {
    this.#collect();
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }
}
