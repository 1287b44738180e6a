import type { AllowUndefined } from "@coterie/options";
import { checkOptions } from "../arguments.ts";
import { causalContext, mutableCausalContext } from "../context/causal-context.ts";
import { gapsMax } from "../context/intervals.ts";
import type { DotRange, MutableCausalContext } from "../context/types.ts";
import { IdentityConflictError, InvalidArgumentError, TooLargeError } from "../errors.ts";
import { assertReplicaId, type Dot, type ReplicaId, show } from "../replica.ts";
import { cellsOf } from "../vector/cells.ts";
import {
  type MutableVersionVector,
  mutableVersionVector,
  type ReadonlyVersionVector,
  snapshotOf,
  type VersionVector,
  versionVector,
} from "../vector/version-vector.ts";
import { type CausalMessage, type PendingMessage, PendingMessages } from "./pending-messages.ts";

/** A message that cannot be delivered yet, and the messages that must come first. */
export interface Waiting {
  readonly from: ReplicaId;
  readonly counter: number;
  readonly missing: readonly DotRange[];
}

export interface CausalDeliveryOptions {
  /** Maximum number of messages that wait for others. Default 10,000, at most 16,384. */
  readonly heldMax?: number;
  /** The messages delivered before a restart or by a state transfer. Default: none. */
  readonly delivered?: ReadonlyVersionVector;
}

/**
 * Delivers broadcast messages in causal order, over a network that loses, repeats and reorders messages (Birman, Schiper,
 * Stephenson, "Lightweight Causal and Atomic Group Multicast", 1991). A message is delivered after all messages that its sender
 * had sent or delivered before it. This object does no I/O: request the messages listed by `missing` yourself.
 */
export interface CausalDelivery<Payload> {
  readonly id: ReplicaId;
  /** All messages delivered so far, including this member's own. */
  readonly delivered: VersionVector;
  /** Number of messages that wait for others. */
  readonly held: number;
  /**
   * Stamps a new message, which counts as delivered here. Save `delivered`, then send the message to all other members. Throws
   * `IdentityConflictError` if a received stamp shows that the message's number was already used.
   */
  broadcast(payload: Payload): CausalMessage<Payload>;
  /**
   * Receives a message, and returns the messages that can be delivered now, in order: none if the message is a duplicate or
   * must wait, otherwise the message and those that waited for it. Throws `TooLargeError` if the message must wait and
   * `heldMax` messages are already waiting (receive it again later). Throws `IdentityConflictError` if another message has the
   * same number, or if the message claims to come from this member. A waiting message is not copied, so do not change it or reuse
   * the buffer of its payload.
   */
  receive(message: CausalMessage<Payload>): CausalMessage<Payload>[];
  /** Returns the waiting messages in order of arrival, with the messages that they wait for. O(held x replicas). */
  waiting(): Waiting[];
  /** Returns the messages to request, sorted by id. Waiting messages depend on these messages, which have not arrived yet. */
  missing(): DotRange[];
  /** Skips the messages that a snapshot already contains. Returns the waiting messages that can be delivered now. */
  skipTo(vector: ReadonlyVersionVector): CausalMessage<Payload>[];
}

/** Creates the causal delivery of one member. */
export function createCausalDelivery<Payload>(
  id: ReplicaId,
  options: AllowUndefined<CausalDeliveryOptions> = {},
): CausalDelivery<Payload> {
  checkOptions("createCausalDelivery", options, ["heldMax", "delivered"]);
  return new Delivery(id, options as CausalDeliveryOptions);
}

class Delivery<Payload> implements CausalDelivery<Payload> {
  readonly id: ReplicaId;
  readonly #heldMax: number;
  readonly #delivered: MutableVersionVector;
  readonly #pending = new PendingMessages<Payload>();
  /** The highest number of this member's messages in the stamps of other members. */
  #ownCounted = 0;

  constructor(id: ReplicaId, { heldMax = 10_000, delivered = versionVector() }: CausalDeliveryOptions) {
    assertReplicaId(id);
    if (!Number.isInteger(heldMax) || heldMax < 0 || heldMax > gapsMax)
      throw new InvalidArgumentError(
        `heldMax must be a whole number from 0 to ${gapsMax}, not ${show(heldMax)}.`,
      );
    this.id = id;
    this.#heldMax = heldMax;
    this.#delivered = snapshotOf(delivered).toMutable();
  }

  get delivered(): VersionVector {
    return this.#delivered.snapshot();
  }

  get held(): number {
    return this.#pending.size;
  }

  broadcast(payload: Payload): CausalMessage<Payload> {
    if (this.#ownCounted > this.#delivered.get(this.id))
      throw new IdentityConflictError(
        `A peer has delivered ${this.#ownCounted} messages from ${show(this.id)}, but this member has sent fewer. Another member uses ` +
          "the same id, or this one has lost its state. Give it a new id, or load a peer's snapshot and call skipTo.",
      );
    this.#delivered.increment(this.id);
    return { from: this.id, stamp: this.#delivered.snapshot(), payload };
  }

  receive(message: CausalMessage<Payload>): CausalMessage<Payload>[] {
    const counter = numberOf(message);
    if (this.#delivered.has(message.from, counter)) return [];
    if (message.from === this.id)
      throw new IdentityConflictError(
        `Message ${counter} claims to come from this member, ${show(this.id)}, which has sent fewer messages. Another member uses the ` +
          "same id, or this one has lost its state. Give it a new id.",
      );
    const twin = this.#pending.find(message.from, counter);
    if (twin !== undefined) {
      assertIdentical(twin, message);
      return [];
    }
    this.#ownCounted = Math.max(this.#ownCounted, message.stamp.get(this.id));
    const entry: PendingMessage<Payload> = { message, counter, scanned: 0 };
    if (this.#pending.size >= this.#heldMax && firstMissing(entry, this.#delivered) !== undefined)
      throw new TooLargeError(
        `${this.#heldMax} messages are already waiting. Fetch the messages that missing() lists, then receive this one again.`,
      );
    return this.#admit([entry]);
  }

  /** Delivers messages whose causes are delivered, and the messages that waited for them. All other messages wait. */
  #admit(entries: readonly PendingMessage<Payload>[]): CausalMessage<Payload>[] {
    const result: CausalMessage<Payload>[] = [];
    const ready = entries.toReversed();
    for (let entry = ready.pop(); entry !== undefined; entry = ready.pop()) {
      const cause = firstMissing(entry, this.#delivered);
      if (cause !== undefined) {
        this.#pending.hold(entry, cause);
        continue;
      }
      const { message, counter } = entry;
      this.#pending.remove(entry);
      this.#delivered.observe(message.from, counter);
      result.push(message);
      for (const next of this.#pending.release({ id: message.from, counter })) ready.push(next);
    }
    return result;
  }

  skipTo(vector: ReadonlyVersionVector): CausalMessage<Payload>[] {
    this.#delivered.merge(vector);
    // Skipped causes never arrive, so all waiting messages must be checked again.
    const entries = this.#pending.removeAll();
    return this.#admit(entries.filter(({ message, counter }) => !this.#delivered.has(message.from, counter)));
  }

  waiting(): Waiting[] {
    const known = this.#known();
    return this.#pending.all().map(({ message, counter }) => ({
      from: message.from,
      counter,
      missing: [...causalContext(message.stamp).subtract(known).ranges()],
    }));
  }

  missing(): DotRange[] {
    const needed = mutableVersionVector();
    for (const { message } of this.#pending.all()) needed.merge(message.stamp);
    return [...causalContext(needed).subtract(this.#known()).ranges()];
  }

  /** Returns the messages that are delivered or waiting. */
  #known(): MutableCausalContext {
    const known = mutableCausalContext(this.#delivered);
    for (const { message, counter } of this.#pending.all()) known.add(message.from, counter);
    return known;
  }
}

function numberOf(message: CausalMessage<unknown>): number {
  if (message === null || typeof message !== "object")
    throw new InvalidArgumentError(`A message must be { from, stamp, payload }, not ${show(message)}.`);
  const { from, stamp } = message;
  assertReplicaId(from);
  const { roster, counters } = cellsOf(stamp);
  const slot = roster.slot(from);
  if (slot >= 0) return counters[slot]!;
  throw new InvalidArgumentError(`The stamp of a message from ${show(from)} must include that message.`);
}

/**
 * Returns the first undelivered cause of a message. Delivered messages stay delivered, so each search continues where the
 * previous search stopped. All searches for one message together make one pass over its stamp.
 */
function firstMissing(entry: PendingMessage<unknown>, delivered: ReadonlyVersionVector): Dot | undefined {
  const { roster, counters } = entry.message.stamp.cells;
  for (; entry.scanned < counters.length; entry.scanned++) {
    const id = roster.ids[entry.scanned]!;
    // A message depends on the previous message from its sender.
    const counter = counters[entry.scanned]! - (id === entry.message.from ? 1 : 0);
    if (delivered.get(id) < counter) return { id, counter };
  }
  return undefined;
}

function assertIdentical({ message, counter }: PendingMessage<unknown>, other: CausalMessage<unknown>): void {
  if (message.stamp.compare(other.stamp) === "equal") return;
  throw new IdentityConflictError(
    `Two different messages are number ${counter} from ${show(other.from)}. Two members use that id, or one has lost its state. Give each member its own id.`,
  );
}
