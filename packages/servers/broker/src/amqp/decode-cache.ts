const places = 256;
/** V8 stores typed arrays of up to 64 bytes on its own heap, which makes them cheap to keep. */
const lengthMax = 64;

/** Caches decoded values. Most short byte strings on the wire, such as names and message properties, occur repeatedly. */
export class DecodeCache<Value> {
  readonly #make: (bytes: Uint8Array) => Value;
  /** Indexed by hash. A newer value replaces an older one with the same hash. */
  readonly #bytes: Uint8Array[] = new Array(places);
  readonly #values: Value[] = new Array(places);

  /** `make` decodes a value. It receives its own copy of the bytes, which the value may refer to. */
  constructor(make: (bytes: Uint8Array) => Value) {
    this.#make = make;
  }

  get(bytes: Uint8Array, from = 0, length: number = bytes.length): Value {
    if (length > lengthMax) return this.#make(Buffer.from(bytes.subarray(from, from + length)));
    let hash = length;
    for (let i = 0; i < length; i++) hash = (hash * 31 + bytes[from + i]!) | 0;
    const place = hash & (places - 1);
    const known = this.#bytes[place];
    if (known !== undefined && isAt(bytes, from, length, known)) return this.#values[place]!;
    // A copy, because the caller's buffer may be reused. `Buffer.slice` would return a view.
    const own = new Uint8Array(bytes.subarray(from, from + length));
    const value = this.#make(own);
    this.#bytes[place] = own;
    this.#values[place] = value;
    return value;
  }
}

function isAt(bytes: Uint8Array, from: number, length: number, known: Uint8Array): boolean {
  if (known.length !== length) return false;
  for (let i = 0; i < length; i++) if (known[i] !== bytes[from + i]) return false;
  return true;
}
