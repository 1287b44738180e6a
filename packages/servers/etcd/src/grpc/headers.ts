import { unpackHuffman } from "./huffman.ts";

// The static table of RFC 7541, appendix A.
const fixed: readonly (readonly [string, string])[] = [
  ":authority :method=GET :method=POST :path=/ :path=/index.html :scheme=http :scheme=https :status=200 :status=204",
  ":status=206 :status=304 :status=400 :status=404 :status=500 accept-charset accept-encoding=gzip,_deflate",
  "accept-language accept-ranges accept access-control-allow-origin age allow authorization cache-control",
  "content-disposition content-encoding content-language content-length content-location content-range content-type",
  "cookie date etag expect expires from host if-match if-modified-since if-none-match if-range if-unmodified-since",
  "last-modified link location max-forwards proxy-authenticate proxy-authorization range referer refresh retry-after",
  "server set-cookie strict-transport-security transfer-encoding user-agent vary via www-authenticate",
]
  .join(" ")
  .split(" ")
  .map((entry) => {
    const [name = "", value = ""] = entry.split("=");
    return [name, value.replace("_", " ")] as const;
  });

/** The size of a table entry in addition to its name and its value. */
const entryBytes = 32;
const tableBytesMax = 4_096;
const listBytesMax = 65_536;

export type Headers = ReadonlyMap<string, string>;

/** Decodes the headers of one connection. Headers may refer to earlier headers (HPACK, RFC 7541). */
export class HeaderReader {
  /** The entries of the dynamic table, the newest last. */
  #table: (readonly [string, string])[] = [];
  #tableBytes = 0;
  #tableMax = tableBytesMax;
  #block: Uint8Array = new Uint8Array(0);
  #at = 0;

  /** Throws `RangeError` for invalid headers. The connection cannot be used after that. */
  read(block: Uint8Array): Headers {
    this.#block = block;
    this.#at = 0;
    const headers = new Map<string, string>();
    let bytes = 0;
    while (this.#at < block.length) {
      const first = block[this.#at]!;
      if ((first & 0xe0) === 0x20) {
        this.#resize(this.#number(5));
        continue;
      }
      const [name, value] = this.#header(first);
      bytes += name.length + value.length + entryBytes;
      if (bytes > listBytesMax) throw new RangeError(`headers of more than ${listBytesMax} bytes`);
      headers.set(name, value);
    }
    return headers;
  }

  #header(first: number): readonly [string, string] {
    if (first & 0x80) return this.#entry(this.#number(7));
    const isKept = (first & 0x40) !== 0;
    const index = this.#number(isKept ? 6 : 4);
    const name = index === 0 ? this.#text() : this.#entry(index)[0];
    const header = [name, this.#text()] as const;
    if (isKept) this.#keep(header);
    return header;
  }

  #entry(index: number): readonly [string, string] {
    const entry = index <= fixed.length ? fixed[index - 1] : this.#table.at(fixed.length - index);
    if (entry === undefined) throw new RangeError("a reference to an unknown header");
    return entry;
  }

  #keep(header: readonly [string, string]): void {
    this.#table.push(header);
    this.#tableBytes += header[0].length + header[1].length + entryBytes;
    this.#shrink();
  }

  #resize(bytes: number): void {
    if (bytes > tableBytesMax) throw new RangeError("a header table that is larger than agreed");
    this.#tableMax = bytes;
    this.#shrink();
  }

  #shrink(): void {
    while (this.#tableBytes > this.#tableMax) {
      const [name, value] = this.#table.shift()!;
      this.#tableBytes -= name.length + value.length + entryBytes;
    }
  }

  /** Reads a number, which starts in the low bits of the current byte. Large numbers continue in the next bytes. */
  #number(bits: number): number {
    const mask = 2 ** bits - 1;
    let number = this.#byte() & mask;
    if (number < mask) return number;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.#byte();
      number += (byte & 0x7f) * scale;
      if (scale > 2 ** 21) throw new RangeError("a number that is too long");
      if (byte < 0x80) return number;
    }
  }

  #byte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw new RangeError("the headers are incomplete");
    return byte;
  }

  #text(): string {
    const isPacked = (this.#block[this.#at] ?? 0) >= 0x80;
    const length = this.#number(7);
    const bytes = this.#block.subarray(this.#at, this.#at + length);
    if (bytes.length < length) throw new RangeError("the headers are incomplete");
    this.#at += length;
    return isPacked ? unpackHuffman(bytes) : Buffer.from(bytes).toString("latin1");
  }
}

/** Encodes headers without the dynamic table. Only `:status: 200` refers to the static table. */
export function writeHeaders(headers: Readonly<Record<string, string>>): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of Object.entries(headers))
    if (name === ":status" && value === "200") parts.push(Buffer.from([0x88]));
    else parts.push(Buffer.from([0]), writeText(name), writeText(value));
  return Buffer.concat(parts);
}

function writeText(text: string): Buffer {
  const bytes = Buffer.from(text, "latin1");
  if (bytes.length < 127) return Buffer.concat([Buffer.from([bytes.length]), bytes]);
  const rest = bytes.length - 127;
  const length = [127];
  let left = rest;
  for (; left >= 128; left = Math.floor(left / 128)) length.push((left % 128) + 128);
  return Buffer.concat([Buffer.from([...length, left]), bytes]);
}
