import type { Cancel, Channel, Clock, NodeId, Transport } from "@coterie/ports";
import { withoutContext } from "#context";
import { StreamKind, StreamMessage } from "../../gen/stream.ts";
import type { LateAnswers } from "../../network/late-answers.ts";
import { sendWhenRoom, waitForRoom } from "../../network/outbox-room.ts";
import { failureOf } from "../failure.ts";
import { overlapBytesMax } from "./overlap.ts";
import { bytesOf, type OfferedSource, piecesOf, sourceSilencesMax } from "./source.ts";

/** A message whose fields all have their defaults. */
export const emptyMessage: StreamMessage = StreamMessage.decode(new Uint8Array(0));

const reportsPerSilence = 3;

export interface OutgoingParts {
  readonly channel: Channel<StreamMessage>;
  readonly transport: Pick<Transport, "link">;
  readonly clock: Clock;
  readonly to: NodeId;
  readonly id: number;
  readonly chunkBytes: number;
  readonly silenceMs: number;
  readonly late: LateAnswers;
}

/** The writing end of a stream. It sends no more bytes than the reader has granted credit for. */
export class OutgoingStream {
  readonly #parts: OutgoingParts;
  readonly #abort = new AbortController();
  #credit: number;
  #wake: (() => void) | undefined;
  /** Set while the source works on the piece at this offset. */
  #awaited: { readonly offset: number; ticks: number } | undefined;
  #cancelTick: Cancel | undefined;

  constructor(credit: number, parts: OutgoingParts) {
    this.#credit = credit;
    this.#parts = parts;
  }

  grant(credit: number): void {
    if (credit <= this.#credit) return;
    this.#credit = credit;
    this.#wake?.();
  }

  /** The reader has stopped. */
  cancel(): void {
    this.#cancelTick?.();
    withoutContext(() => this.#abort.abort());
    this.#wake?.();
  }

  /** Sends the source's bytes, starting at the offset. Never rejects: failures are sent to the reader. */
  async run(source: OfferedSource, offset: number): Promise<void> {
    const { signal } = this.#abort;
    const { to: from, chunkBytes } = this.#parts;
    // The reader grants credit once it has read half of its window. A longer chunk could wait for credit forever.
    // The window of a resumed stream begins after the overlap.
    const wholeBytesMax = (this.#credit - offset - (offset > 0 ? overlapBytesMax : 0)) / 2;
    let at = offset;
    try {
      this.#awaitPiece(at);
      for await (const produced of piecesOf(source(offset, { from, signal }))) {
        this.#awaited = undefined;
        const piece = bytesOf(produced);
        for (let i = 0; i < piece.length;) {
          const length = Math.min(Math.ceil(chunkBytes), piece.length - i);
          const wanted = at + (length <= wholeBytesMax ? length : 1);
          if (wanted > this.#credit) await this.#waitUntil(() => wanted <= this.#credit);
          const data = piece.subarray(i, i + Math.min(length, this.#credit - at));
          if (!(await this.#send({ kind: StreamKind.DATA, offset: at, data }))) return;
          at += data.length;
          i += data.length;
        }
        if (signal.aborted) return;
        this.#awaitPiece(at);
      }
      await this.#send({ kind: StreamKind.END, offset: at });
    } catch (error) {
      await this.#send({ kind: StreamKind.FAILURE, ...failureOf(error) });
    } finally {
      this.#cancelTick?.();
      this.#abort.abort();
    }
  }

  #awaitPiece(offset: number): void {
    this.#awaited = { offset, ticks: 0 };
    if (this.#cancelTick === undefined) this.#reportWaiting();
  }

  /** Tells the reader that the source is slow, because the reader would take silence for a loss. */
  #reportWaiting(): void {
    const { channel, clock, to, id, silenceMs } = this.#parts;
    this.#cancelTick = clock.wake(clock.now() + silenceMs / reportsPerSilence, () => {
      this.#cancelTick = undefined;
      const awaited = this.#awaited;
      if (awaited === undefined || ++awaited.ticks > reportsPerSilence * sourceSilencesMax) return;
      this.#reportWaiting();
      // At the first tick, the wait may only just have begun.
      if (awaited.ticks === 1) return;
      if (channel.send(to, { ...emptyMessage, kind: StreamKind.WAITING, id, offset: awaited.offset })) return;
      // The timer must not keep the process running after its transport has closed.
      void waitForRoom(channel, to).then((wasFull) => {
        if (wasFull) return;
        this.#cancelTick?.();
        this.#cancelTick = undefined;
      });
    });
  }

  /** Waits for room in the outbox. Resolves with false if the reader has stopped or is unreachable. */
  #send(fields: Partial<StreamMessage>): Promise<boolean> {
    if (this.#abort.signal.aborted) return Promise.resolve(false);
    const { channel, to, id } = this.#parts;
    return sendWhenRoom(channel, to, { ...emptyMessage, id, ...fields }, this.#abort.signal, this.#room);
  }

  /** Like `waitForRoom`, but it ends with the stream. Other channels may fill the outbox, so any delivery counts as progress. */
  readonly #room = async (): Promise<boolean> => {
    const { channel, to, transport } = this.#parts;
    const room = waitForRoom(channel, to);
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
      this.#wake?.();
    };
    room.then(settle, settle);
    let delivered = transport.link?.(to)?.deliveredBytes ?? 0;
    const hasDelivered = (): boolean => {
      const before = delivered;
      delivered = transport.link?.(to)?.deliveredBytes ?? 0;
      return delivered > before;
    };
    await this.#waitUntil(() => isSettled, hasDelivered);
    return isSettled && room;
  };

  /** Waits for the reader, and ends the stream after `silenceMs` without progress, unless its bytes are still on their way. */
  async #waitUntil(isDone: () => boolean, hasProgressed?: () => boolean): Promise<void> {
    const { clock, silenceMs, late, to } = this.#parts;
    const since = clock.now();
    while (!isDone() && !this.#abort.signal.aborted) {
      let cancel: Cancel = () => {};
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        cancel = clock.wake(clock.now() + silenceMs, () =>
          late.mayArrive(to, since, silenceMs, clock.now()) || hasProgressed?.() ? resolve() : this.cancel(),
        );
      });
      this.#wake = undefined;
      cancel();
    }
  }
}
