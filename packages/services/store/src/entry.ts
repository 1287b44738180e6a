import { textOf } from "./bytes.ts";
import { fromLatin1 } from "./core/encoding/codec.ts";
import type { KeyValue } from "./core/keyspace/versions.ts";

/** A key and its value at some revision. */
export class Entry {
  /** The revision that set this value. */
  readonly revision: number;
  /** The revision that created the key. */
  readonly created: number;
  /** The number of puts since the key was created: 1 for a new key. */
  readonly version: number;
  /** The id of the key's lease; 0: none. */
  readonly lease: number;
  /** The id of the key's lease if a client of another protocol has chosen one beyond 2^53. `lease` is then rounded. */
  declare readonly exactLease?: bigint;
  readonly #stored: KeyValue;

  constructor(stored: KeyValue) {
    this.#stored = stored;
    this.revision = stored.revision;
    this.created = stored.created;
    this.version = stored.version;
    this.lease = stored.lease;
    if (stored.exactLease !== undefined) this.exactLease = stored.exactLease;
  }

  /** The key as text. For a key that is not UTF-8, use `keyBytes`. */
  get key(): string {
    return textOf(this.#stored.key);
  }

  /** The value as text. For a value that is not UTF-8, use `valueBytes`. */
  get value(): string {
    return textOf(this.#stored.value);
  }

  /** The key and value as text, for JSON. */
  toJSON(): Pick<Entry, "key" | "value" | "revision" | "created" | "version" | "lease"> {
    const { key, value, revision, created, version, lease } = this;
    return { key, value, revision, created, version, lease };
  }

  // `console.log` would leave out the key and the value, because they are getters.
  static {
    Object.defineProperty(Entry.prototype, Symbol.for("nodejs.util.inspect.custom"), {
      value: Entry.prototype.toJSON,
    });
  }

  get keyBytes(): Uint8Array {
    return fromLatin1(this.#stored.key);
  }

  get valueBytes(): Uint8Array {
    return fromLatin1(this.#stored.value);
  }
}
