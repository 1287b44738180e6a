import { HistoryError } from "../errors.ts";

type Decoder = InstanceType<typeof TextDecoder>;

/** Decodes chunks of text or bytes. Detects UTF-8 and UTF-16. */
export class TextStream {
  #decoder: Decoder | undefined;
  /** The first byte, until there are enough bytes to detect the encoding. */
  #first: Uint8Array = new Uint8Array();

  take(piece: string | Uint8Array): string {
    if (typeof piece === "string") return piece;
    if (this.#decoder) return decode(this.#decoder, piece);
    const bytes = this.#first.length > 0 ? Uint8Array.of(...this.#first, ...piece.subarray(0, 2)) : piece;
    if (bytes.length < 2) {
      this.#first = new Uint8Array(bytes);
      return "";
    }
    this.#decoder = new TextDecoder(encodingOf(bytes), { fatal: true });
    return decode(this.#decoder, bytes) + (bytes === piece ? "" : decode(this.#decoder, piece.subarray(2)));
  }

  /** Returns the remaining text after the last chunk. */
  end(): string {
    if (this.#decoder) return decode(this.#decoder);
    return decode(new TextDecoder("utf-8", { fatal: true }), this.#first);
  }
}

/** Detects the encoding by the byte-order mark or, because JSON begins with an ASCII character, by a zero byte in it. */
function encodingOf([first, second]: Uint8Array): string {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}

function decode(decoder: Decoder, bytes?: Uint8Array): string {
  try {
    return bytes ? decoder.decode(bytes, { stream: true }) : decoder.decode();
  } catch (cause) {
    throw new HistoryError(`the input is not valid ${decoder.encoding}: save it as UTF-8`, {}, { cause });
  }
}
