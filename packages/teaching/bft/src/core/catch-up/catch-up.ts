import { type Entry, type FetchEffect, LogReader } from "@coterie/log-engine";
import { Patience } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Decision, Message } from "../../gen/bft.ts";
import { decisionOf } from "../blocks/blocks.ts";
import type { Chain } from "../blocks/chain.ts";
import type { Outbox } from "../votes/outbox.ts";

/** A member that is missing blocks. */
interface Behind {
  /** The height of the next block to send, and the entries of this block that have been read so far. */
  height: number;
  entries: Entry[];
  readonly reader: LogReader;
  /** The time from which blocks that were already sent can be sent again. */
  readonly sentAt: number;
  readonly patience: Patience;
}

/** Approximate size of messages with blocks. */
const messageBytes = 262_144;
/** A member that is behind repeats its request while the reply is in transit. Repeated requests are ignored for at least this time. */
const againMs = 1_000;

/** Sends decided blocks, with their commits, to members that are missing them. */
export class CatchUp {
  readonly #chain: Chain;
  readonly #outbox: Outbox;
  readonly #behind: Map<NodeId, Behind> = new Map();
  readonly #ask: (effect: FetchEffect) => void;

  constructor(chain: Chain, outbox: Outbox, ask: (effect: FetchEffect) => void) {
    this.#chain = chain;
    this.#outbox = outbox;
    this.#ask = ask;
  }

  /** Handles a member's request for the blocks from this height on. */
  help(to: NodeId, height: number, now: number): void {
    // With `history: "needed"`, blocks that all members have may have been discarded.
    const wanted = Math.max(1, height);
    const { first, last } = this.#chain.placeOf(wanted);
    if (last < first) return;
    const known = this.#behind.get(to);
    const patience = known?.patience ?? new Patience(againMs, 8 * againMs);
    if (known && wanted < known.height) {
      if (now < known.sentAt + patience.ms) return;
      patience.expired();
    } else if (known) patience.succeeded(wanted === known.height ? now - known.sentAt : 0);
    const reader = known?.reader ?? new LogReader(to);
    this.#behind.set(to, { height: wanted, entries: [], reader, sentAt: now, patience });
    this.#send(to);
  }

  /** Called when entries were read from disk. */
  fetched(effect: FetchEffect, entries: Entry[]): void {
    const behind = this.#behind.get(effect.reader);
    if (behind === undefined) return;
    behind.reader.take(this.#chain, effect, entries);
    this.#send(effect.reader);
  }

  /** Sends durable blocks, up to the size of a message. */
  #send(to: NodeId): void {
    const behind = this.#behind.get(to)!;
    const { log, height } = this.#chain;
    const decisions: Decision[] = [];
    for (let room = messageBytes; behind.height < height && room > 0;) {
      const { first, last } = this.#chain.placeOf(behind.height);
      if (last > this.#outbox.stable) break;
      const from = first + behind.entries.length;
      const entries = behind.reader.read({ log, ask: this.#ask }, from, last, messageBytes);
      if (entries === undefined) break;
      behind.entries.push(...entries);
      if (from + entries.length <= last) continue;
      room -= log.bytesBetween(first - 1, last);
      decisions.push(decisionOf(behind.entries.splice(0)));
      behind.height++;
    }
    const body: Message["body"] = { $case: "decisions", value: { decisions, height } };
    if (decisions.length > 0) this.#outbox.send(to, body);
  }
}
