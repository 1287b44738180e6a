import type { Patience } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import type { Carrier } from "../carrier.ts";
import { receivedError, type SentError } from "../errors.ts";
import {
  decode,
  encode,
  type Hello,
  kinds,
  type Message,
  messagesIn,
  ownCall,
  remoteLimits,
  type Welcome,
} from "../frames.ts";
import { explainRefusal } from "../versions.ts";
import { Wire, type WireOwner } from "../wire.ts";
import type { OpenCall } from "./open-calls.ts";

/** What the lines of one link share. */
export interface LineOwner extends WireOwner<OpenCall> {
  readonly clock: Clock;
  /** The time in which the client wants to have left a silent node. */
  readonly silenceMs: number;
  /** Whether the program waits for the node. */
  isWaiting(): boolean;
  /** The size of the calls that were sent and have no answer. */
  sentBytes(): number;
  /** The time that one megabyte may take to reach a local node, which sends no receipts. */
  readonly uploadPatience: Patience;
  /** May throw, which ends the line. */
  onMessage(message: Required<Message>): void;
  /** Called after each frame, and when `isSilent` has changed. */
  onChange(): void;
  onEnded(error: unknown): void;
}

const ping: Uint8Array = encode(["ping", null]);
/** A wake-up that is later than this shows that the process was blocked. */
const lateMs = 100;

/** A client's end of one connection. It greets the node, and notices when the node falls silent. */
export class Line {
  readonly wire: Wire<OpenCall>;
  welcome!: Welcome;
  /** The recent round trip. */
  tripMs = 0;
  /** Whether the answer to a ping is overdue. It may still come. */
  isSilent = false;
  isClosed = false;
  /** Whether the node keeps something for this connection that the client needs. */
  isPinned = false;
  readonly #owner: LineOwner;
  readonly #carrier: Carrier;
  readonly #welcomed: PromiseWithResolvers<void> = Promise.withResolvers();
  #isInUse = false;
  #heardAt = 0;
  /** When the unanswered ping was sent. */
  #pingedAt: number | undefined;
  #wasBlocked = false;
  #checkAt: number = Number.POSITIVE_INFINITY;
  #cancelCheck: Cancel = () => {};

  constructor(owner: LineOwner, carrier: Carrier) {
    this.#owner = owner;
    this.#carrier = carrier;
    this.wire = new Wire(owner.clock, carrier, owner);
  }

  /** Resolves once the node has answered. */
  greet(hello: Hello): Promise<void> {
    this.#carrier.listen({
      frame: (frame) => this.#onFrame(frame),
      bytes: () => this.#onFrame(undefined),
      closed: (reason) => this.#end(new Error(reason)),
    });
    this.#pingedAt = this.#owner.clock.now();
    this.wire.isPaced = !hello.isLocal;
    this.wire.tell({ kind: kinds.call, number: ownCall, value: encode(["hello", hello]) });
    return this.#welcomed.promise;
  }

  /** From now on, the owner gets the line's events. */
  use(): void {
    this.#isInUse = true;
    this.#checkBy(this.#heardAt + remoteLimits.pingMs);
  }

  #onFrame(frame: Uint8Array | undefined): void {
    if (this.isClosed) return;
    this.#heardAt = this.#owner.clock.now();
    if (this.#pingedAt !== undefined) {
      const ms = this.#heardAt - this.#pingedAt;
      // One late answer may be due to a pause of either process.
      this.tripMs = this.#isInUse ? Math.min(ms, 2 * this.tripMs + 500) : ms;
      this.#pingedAt = undefined;
    }
    if (this.isSilent) this.#checkBy(this.#heardAt + remoteLimits.pingMs);
    this.isSilent = this.#wasBlocked = false;
    try {
      if (frame) for (const message of messagesIn(frame)) this.#onMessage(this.wire.receive(message));
    } catch (error) {
      return this.#end(error);
    }
    if (this.#isInUse) this.#owner.onChange();
  }

  #onMessage(message: Required<Message> | undefined): void {
    if (message === undefined) return;
    const { kind, number, value } = message;
    if (kind === kinds.error && number === 0) throw explainRefusal(receivedError(decode(value) as SentError));
    if (this.#isInUse) return this.#owner.onMessage(message);
    if (number !== ownCall) return;
    this.welcome = decode(value) as Welcome;
    this.#welcomed.resolve();
  }

  /** Must be called when the program may have begun to wait. */
  watch(now: number): void {
    if (this.#owner.isWaiting())
      this.#checkBy(Math.max(now + lateMs, this.#heardAt + this.#owner.silenceMs / 3));
  }

  #checkBy(at: number): void {
    if (at >= this.#checkAt) return;
    this.#cancelCheck();
    this.#checkAt = at;
    this.#cancelCheck = this.#owner.clock.wake(at, () => this.#check());
  }

  /** A third of `silenceMs` passes before a ping, a third is for its answer, and a third is left for finding another node. */
  #check(): void {
    const owner = this.#owner;
    const now = owner.clock.now();
    const isLate = now - this.#checkAt > lateMs;
    this.#checkAt = Number.POSITIVE_INFINITY;
    if (this.#pingedAt === undefined) {
      const pingAt = this.#heardAt + (owner.isWaiting() ? owner.silenceMs / 3 : remoteLimits.pingMs);
      if (now < pingAt) return this.#checkBy(pingAt);
      this.#pingedAt = now;
      if (this.wire.isPaced) this.wire.probe(now);
      else this.wire.tell({ kind: kinds.call, number: ownCall, value: ping });
    }
    // Without pacing, a ping waits behind the calls that are on their way.
    const uploadMs = this.wire.isPaced ? 0 : (owner.sentBytes() / 1e6) * owner.uploadPatience.ms;
    const dueAt = this.#pingedAt + Math.max(owner.silenceMs / 3, 1.5 * this.tripMs + 250) + uploadMs;
    if (now < dueAt) return this.#checkBy(Math.min(dueAt, now + owner.silenceMs));
    // Timers run before sockets are read, so the answer may be there already.
    if (isLate && !this.#wasBlocked) {
      this.#wasBlocked = true;
      return this.#checkBy(now + lateMs + this.tripMs);
    }
    if (uploadMs > lateMs) owner.uploadPatience.expired();
    this.isSilent = true;
    owner.onChange();
  }

  #end(error: unknown): void {
    if (this.#isInUse) this.#owner.onEnded(error);
    this.#welcomed.reject(error);
    this.close();
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#isInUse = false;
    this.#cancelCheck();
    this.wire.flush();
    this.#carrier.close();
  }
}
