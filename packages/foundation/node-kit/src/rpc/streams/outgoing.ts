import type { Cancel, Channel, Clock, NodeId } from "@coterie/ports";
import { withoutContext } from "#context";
import { StreamKind, StreamMessage } from "../../gen/stream.ts";
import type { LateAnswers } from "../../network/late-answers.ts";
import { sendWhenRoom } from "../../network/outbox-room.ts";
import { failureOf } from "../failure.ts";

/** A message whose fields all have their defaults. */
export const emptyMessage: StreamMessage = StreamMessage.decode(new Uint8Array(0));

/**
 * Yields the bytes of a stream, starting at an offset, in pieces of any length. May be called again for the same bytes, to
 * resume the stream. `signal` is aborted when the reader has stopped. The pieces are not copied, so the source must not modify
 * them afterwards.
 */
export type StreamSource = (
  offset: number,
  request: { readonly from: NodeId; readonly signal: AbortSignal },
) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface OutgoingParts {
  readonly channel: Channel<StreamMessage>;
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
  #creditGrown: (() => void) | undefined;

  constructor(credit: number, parts: OutgoingParts) {
    this.#credit = credit;
    this.#parts = parts;
  }

  grant(credit: number): void {
    if (credit <= this.#credit) return;
    this.#credit = credit;
    this.#creditGrown?.();
  }

  /** The reader has stopped. */
  cancel(): void {
    withoutContext(() => this.#abort.abort());
    this.#creditGrown?.();
  }

  /** Sends the source's bytes, starting at the offset. Never rejects: failures are sent to the reader. */
  async run(source: StreamSource, offset: number): Promise<void> {
    const { signal } = this.#abort;
    const { to: from, chunkBytes } = this.#parts;
    let at = offset;
    try {
      for await (const piece of source(offset, { from, signal })) {
        for (let i = 0; i < piece.length && !signal.aborted; i += chunkBytes) {
          const data = piece.subarray(i, i + chunkBytes);
          if (at + data.length > this.#credit) await this.#moreCredit(at + data.length);
          if (signal.aborted) return;
          if (!(await this.#send({ kind: StreamKind.DATA, offset: at, data }))) return;
          at += data.length;
        }
        if (signal.aborted) return;
      }
      await this.#send({ kind: StreamKind.END, offset: at });
    } catch (error) {
      await this.#send({ kind: StreamKind.FAILURE, ...failureOf(error) });
    } finally {
      this.#abort.abort();
    }
  }

  /** Waits for room in the outbox. Resolves with false if the reader is unreachable. */
  #send(fields: Partial<StreamMessage>): Promise<boolean> {
    const { channel, to, id } = this.#parts;
    return sendWhenRoom(channel, to, { ...emptyMessage, id, ...fields }, this.#abort.signal);
  }

  /** Waits for credit, and ends the stream if the reader grants none for `silenceMs` after the bytes have arrived. */
  async #moreCredit(wanted: number): Promise<void> {
    const { clock, silenceMs, late, to } = this.#parts;
    const since = clock.now();
    while (this.#credit < wanted && !this.#abort.signal.aborted) {
      let cancel: Cancel = () => {};
      await new Promise<void>((resolve) => {
        this.#creditGrown = resolve;
        cancel = clock.wake(clock.now() + silenceMs, () =>
          late.mayArrive(to, since, silenceMs, clock.now()) ? resolve() : this.cancel(),
        );
      });
      this.#creditGrown = undefined;
      cancel();
    }
  }
}
