import {
  type ByteCodec,
  type LogPosition,
  type StateMachine,
  type Urgency,
  values,
} from "@coterie/state-machine";
import { convertToRules6 } from "../legacy/before-rules-6.ts";
import { expire, processChanges } from "./delivery/delivering.ts";
import { type Entry, entries } from "./entries.ts";
import type { ClientOutput, Node } from "./model.ts";
import { expireSessions } from "./mqtt/sessions.ts";
import { performAll } from "./perform.ts";
import { publishDelayed } from "./publishing/publishing.ts";
import { deleteQueue, endNode } from "./removing.ts";
import { latestRules } from "./rules.ts";
import { writeSnapshot } from "./snapshots/snapshot.ts";
import { readSnapshot } from "./snapshots/snapshot-reader.ts";
import { State } from "./state.ts";
import type { Overflow } from "./storage/overflow.ts";

/** How long a node may be silent, in log time, before it is declared lost. */
export const leaseMs = 10_000;

/** The largest number of queue timers, and of delayed messages, that one entry handles. The limit keeps the time to apply an entry short. */
const timersMax = 1_000;

/** The broker's state machine. It produces all responses and deliveries to clients, in order. */
export abstract class BrokerMachine {
  readonly commands: ByteCodec<Entry> = entries;
  readonly results: ByteCodec<null> = values<null>();
  readonly version: number = latestRules;
  state: State;
  /** Called after each entry, and when a snapshot has replaced the state. */
  onChange: () => void = () => {};

  constructor(state: State) {
    this.state = state;
  }

  /** Every entry renews its node's lease. The node's proposer has a window of its own, and slows its clients down. */
  urgencyOf(): Urgency {
    return "first";
  }

  versionOf({ rules = 0 }: Entry): number {
    return rules;
  }

  apply(entry: Entry, position: LogPosition): null {
    const { time } = position;
    const { state } = this;
    if (entry.rules !== undefined) {
      if (state.rules < 6 && entry.rules >= 6) convertToRules6(state);
      state.rules = Math.max(state.rules, entry.rules);
      // A member that is restored from a snapshot sets its timers by the new rules, so the others must do the same.
      if (entry.rules >= 2) state.scheduleAll();
      return null;
    }
    state.advance(entry, position);
    // The entry could deliver expired messages, or publish messages that the downtime then expires. Its node proposes it again.
    if (state.downtime.isUnconfirmed(entry.node)) return null;
    const node = this.#senderOf(entry);
    for (const other of state.nodes.values())
      if (!other.isOver && other.expiresAt <= time) endNode(state, other);
    this.#runTimers();
    processChanges(state);
    for (let i = 0; i < timersMax && state.nextDelayed <= time; i++) {
      publishDelayed(state);
      processChanges(state);
    }
    if (node !== undefined) performAll(state, node, entry.operations);
    expireSessions(state);
    this.onChange();
    return null;
  }

  /** The entry's node. Undefined if the entry was already applied, or if the node's previous entry is still missing. */
  #senderOf({ node: id, life, number }: Entry): Node | undefined {
    const { nodes, time } = this.state;
    const known = nodes.get(id);
    if (known !== undefined && known.life >= life) {
      if (known.life > life || known.isOver || known.number + 1 !== number) return undefined;
      known.number = number;
      known.expiresAt = time + leaseMs;
      return known;
    }
    if (known !== undefined && !known.isOver) endNode(this.state, known);
    const node = { id, life, number, expiresAt: time + leaseMs, isOver: false, connections: new Map() };
    nodes.set(id, node);
    return node;
  }

  hasApplied({ node: id, life, number }: Entry): boolean {
    const node = this.state.nodes.get(id);
    return node !== undefined && node.life === life && node.number >= number;
  }

  #runTimers(): void {
    const { state } = this;
    for (let i = 0; i < timersMax; i++) {
      const queue = state.due;
      if (queue === undefined) return;
      if (queue.consumers.size === 0 && queue.usedAt + queue.settings.expiresMs <= state.time)
        deleteQueue(state, queue);
      else expire(state, queue, state.expiryTime);
      if (!queue.isDeleted) state.schedule(queue);
    }
  }

  query(): null {
    return null;
  }

  digest(): string {
    let messages = 0;
    let positions = 0;
    for (const { queues } of this.state.vhosts.values())
      for (const { size, unacked, lastPosition } of queues.values()) {
        messages += size + unacked;
        positions += lastPosition;
      }
    return [messages, positions].join();
  }

  snapshot(): Iterable<Uint8Array> {
    return writeSnapshot(this.state);
  }
}

/** Keeps the state in memory and in a temporary file. After a restart, the log restores the state from a snapshot. */
export class MemoryMachine extends BrokerMachine implements StateMachine<Entry, null, null, null> {
  readonly restoresInPieces = true;
  readonly #overflow: Overflow;
  readonly #output: ClientOutput;

  constructor(overflow: Overflow, output: ClientOutput) {
    super(new State(overflow, output));
    this.#overflow = overflow;
    this.#output = output;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.state = await readSnapshot(chunks, new State(this.#overflow, this.#output));
    this.#output.stateReplaced();
    this.onChange();
  }
}
