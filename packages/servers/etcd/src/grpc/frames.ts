// The frame types, flags and settings of RFC 9113, section 6, that a server needs.

export const frameTypes = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  push: 5,
  ping: 6,
  goAway: 7,
  window: 8,
  continuation: 9,
} as const;

export const flags = { end: 0x1, ack: 0x1, endHeaders: 0x4, padded: 0x8, priority: 0x20 } as const;

export const settingIds = { streamsMax: 3, initialWindow: 4, frameBytesMax: 5, headerBytesMax: 6 } as const;

export const frameHeadBytes = 9;

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  readonly payload: Buffer;
}

export function writeHead(
  into: Buffer,
  at: number,
  length: number,
  type: number,
  flag: number,
  stream: number,
): number {
  into.writeUIntBE(length, at, 3);
  into[at + 3] = type;
  into[at + 4] = flag;
  into.writeUInt32BE(stream, at + 5);
  return at + frameHeadBytes;
}

export function frameOf(type: number, flag: number, stream: number, payload: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(frameHeadBytes + payload.length);
  frame.set(payload, writeHead(frame, 0, payload.length, type, flag, stream));
  return frame;
}

export function numbersFrame(type: number, stream: number, ...numbers: readonly number[]): Buffer {
  const payload = Buffer.alloc(4 * numbers.length);
  for (const [i, number] of numbers.entries()) payload.writeUInt32BE(number, 4 * i);
  return frameOf(type, 0, stream, payload);
}

export function settingsFrame(settings: readonly (readonly [id: number, value: number])[]): Buffer {
  const payload = Buffer.alloc(6 * settings.length);
  for (const [i, [id, value]] of settings.entries()) {
    payload.writeUInt16BE(id, 6 * i);
    payload.writeUInt32BE(value, 6 * i + 2);
  }
  return frameOf(frameTypes.settings, 0, 0, payload);
}

export function* readSettings(payload: Buffer): Iterable<readonly [id: number, value: number]> {
  for (let at = 0; at + 6 <= payload.length; at += 6)
    yield [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
}

/** Returns the payload without padding and, for headers, without the priority fields. */
export function contentOf({ type, flags: flag, payload }: Frame): Buffer {
  const padding = flag & flags.padded ? (payload[0] ?? 0) : 0;
  let from = flag & flags.padded ? 1 : 0;
  if (type === frameTypes.headers && flag & flags.priority) from += 5;
  if (from + padding > payload.length) throw new RangeError("padding that is longer than its frame");
  return payload.subarray(from, payload.length - padding);
}

/** Splits the received bytes into frames. */
export class FrameReader {
  readonly #bytesMax: number;
  #rest: Buffer = Buffer.alloc(0);
  /** Chunks of an incomplete frame. They are joined only once, when the frame is complete. */
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  #wanted = frameHeadBytes;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Throws `RangeError` for a frame that is too long. */
  *read(chunk: Buffer): Iterable<Frame> {
    this.#waiting.push(chunk);
    this.#waitingBytes += chunk.length;
    if (this.#waitingBytes < this.#wanted) return;
    this.#rest = this.#waiting.length === 1 ? chunk : Buffer.concat(this.#waiting);
    let at = 0;
    for (;;) {
      this.#wanted = this.#wantedAt(at);
      if (this.#rest.length - at < this.#wanted) break;
      const payload = this.#rest.subarray(at + frameHeadBytes, at + this.#wanted);
      const stream = this.#rest.readUInt32BE(at + 5) & 0x7fffffff;
      const [type, flag] = [this.#rest[at + 3]!, this.#rest[at + 4]!];
      at += this.#wanted;
      yield { type, flags: flag, stream, payload };
    }
    this.#rest = this.#rest.subarray(at);
    this.#waiting = this.#rest.length > 0 ? [this.#rest] : [];
    this.#waitingBytes = this.#rest.length;
  }

  #wantedAt(at: number): number {
    if (this.#rest.length - at < frameHeadBytes) return frameHeadBytes;
    const length = this.#rest.readUIntBE(at, 3);
    if (length > this.#bytesMax) throw new RangeError(`a frame of ${length} bytes, which is too long`);
    return frameHeadBytes + length;
  }
}
