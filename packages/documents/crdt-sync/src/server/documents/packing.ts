import type { ApplyReport, SyncSource } from "@coterie/crdt";
import { decodeLike } from "@coterie/crdt/history";
import type { Clock } from "@coterie/ports";
import { isEmptyCopy, missingIn, type OtherCopy, updateFor } from "../../catch-up.ts";
import { type Content, onChange, sourceOf } from "../../content.ts";
import { UnsentChanges } from "../../unsent.ts";

/** A document is packed when it has not been used for this long. */
const QUIET_MS = 5_000;
/** This many documents stay unpacked however quiet they are. */
const UNPACKED_MIN = 64;
/** Beyond this number of unpacked documents, as when all clients reconnect at once, a shorter pause is enough. */
const UNPACKED_MANY = 512;
const SHORT_QUIET_MS = 500;
/** Larger documents stay unpacked, because decoding one would noticeably delay the next edit. */
const PACKED_BYTES_MAX = 1 << 17;
const SWEEP_MS = 250;
/** The number of documents that are packed in one turn of the event loop. */
const BATCH = 8;
/** Removing the deleted content from a shorter update is not worth the time that it takes to decode the whole document. */
const SHORT_BYTES = 1 << 14;

export interface PackingHooks {
  /** Returns the bytes for `decode`; undefined if the content must stay as it is for now. */
  encode(content: Content): Uint8Array | undefined;
  decode(bytes: Uint8Array): Content;
}

/**
 * The content of an open document. Most open documents are only read, so a quiet one keeps just its encoded bytes, which take a
 * fraction of the memory. The next use decodes them.
 */
export class PackedContent {
  /** Called when the server's own program may have changed the content. `take` returns the changes. */
  onOwnChange: () => void = () => {};
  usedMs = 0;
  readonly #packer: Packer;
  readonly #hooks: PackingHooks;
  #open: { readonly content: Content; readonly source: SyncSource; readonly stop: () => void } | undefined;
  #packed: { readonly bytes: Uint8Array; readonly version: Uint8Array } | undefined;
  #mayPack = true;
  /** Set once the program has the content, to which it can apply updates. */
  #unsent: UnsentChanges | undefined;

  constructor(packer: Packer, content: Content, hooks: PackingHooks) {
    this.#packer = packer;
    this.#hooks = hooks;
    this.#unpack(content);
  }

  /** A different object after a pause: do not keep it. */
  get content(): Content {
    return this.#use().content;
  }

  get pendingBytes(): number {
    return this.#open?.source.pendingBytes ?? 0;
  }

  version(): Uint8Array {
    return this.#open?.source.version() ?? this.#packed!.version;
  }

  /** Returns the program's changes. */
  take(): Uint8Array | undefined {
    if (this.#unsent === undefined) return this.#open?.source.take();
    return !this.#unsent.receiving && this.#unsent.exist ? this.#unsent.take() : undefined;
  }

  since(version: Uint8Array): Uint8Array | undefined {
    return this.#isPackedAt(version) ? undefined : updateFor({ version }, this.content);
  }

  summary(): Uint8Array | undefined {
    return this.#use().source.summary?.();
  }

  missingIn(other: OtherCopy): Uint8Array | undefined {
    if (this.#isPackedAt(other.version)) return undefined;
    const { content, source } = this.#use();
    if (!source.keepsHistory?.() || other.keepsHistory !== false) return missingIn(other, content);
    if (!isEmptyCopy(other, content)) {
      const update = updateFor(other, content);
      // An update repeats the receiver's version.
      if (update === undefined || update.length < SHORT_BYTES + other.version.length) return update;
      // Decoding a document takes long, and saves much only if most of the answer is removed content.
      if (
        "root" in content &&
        update.length < 2 * sizeOf((content as unknown as { value(): unknown }).value())
      )
        return update;
    }
    // A copy without history answers, because texts and lists would include removed content.
    return missingIn(other, decodeLike(content, content.encode(), { unsafeReplicaId: content.replica }));
  }

  lacks(version: Uint8Array): boolean {
    return !this.#isPackedAt(version) && this.#use().source.lacks(version);
  }

  apply(update: Uint8Array): ApplyReport {
    return this.#unsent?.receive(update) ?? this.content.apply(update);
  }

  /** Returns false if it should be tried again later. */
  pack(): boolean {
    const { content, source, stop } = this.#open!;
    // The encoding leaves out pending updates.
    const bytes = source.pendingBytes > 0 ? undefined : this.#hooks.encode(content);
    if (bytes === undefined) return false;
    this.#mayPack = bytes.length <= PACKED_BYTES_MAX;
    if (!this.#mayPack) return true;
    // The copies do not keep the encoder's larger buffers alive.
    this.#packed = { bytes: bytes.slice(), version: source.version().slice() };
    this.#open = undefined;
    stop();
    return true;
  }

  /** Returns the content, which then stays the same object for as long as the document is open. */
  pin(): Content {
    this.#mayPack = false;
    this.#packer.forget(this);
    this.#unsent ??= new UnsentChanges(this.content);
    return this.content;
  }

  /** Calls `changedLate` once if the program still changes the content that it has kept. */
  close(changedLate?: () => void): void {
    this.#mayPack = false;
    this.onOwnChange = () => {
      this.onOwnChange = () => {};
      if (this.#unsent !== undefined) changedLate?.();
    };
    this.#packer.forget(this);
  }

  #isPackedAt(version: Uint8Array): boolean {
    return this.#packed !== undefined && Buffer.compare(this.#packed.version, version) === 0;
  }

  #use(): { readonly content: Content; readonly source: SyncSource } {
    if (this.#open === undefined) this.#unpack(this.#hooks.decode(this.#packed!.bytes));
    else if (this.#mayPack) this.#packer.used(this);
    return this.#open!;
  }

  #unpack(content: Content): void {
    this.#open = { content, source: sourceOf(content), stop: onChange(content, () => this.onOwnChange()) };
    this.#packed = undefined;
    if (this.#mayPack) this.#packer.used(this);
  }
}

/** About the number of bytes in plain data. */
function sizeOf(value: unknown): number {
  let size = 0;
  const objects = new Set<object>([[value]]);
  for (const object of objects)
    for (const [key, inner] of Object.entries(object)) {
      size += key.length + (typeof inner === "string" ? inner.length : 8);
      if (ArrayBuffer.isView(inner)) size += inner.byteLength;
      else if (typeof inner === "object" && inner !== null) objects.add(inner);
    }
  return size;
}

/** Packs the documents that have been quiet the longest. */
export class Packer {
  readonly #clock: Clock;
  /** Ordered by their last use. */
  readonly #unpacked = new Set<PackedContent>();
  #cancel: (() => void) | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  used(content: PackedContent): void {
    content.usedMs = this.#clock.now();
    this.#unpacked.delete(content);
    this.#unpacked.add(content);
    this.#schedule(SWEEP_MS);
  }

  forget(content: PackedContent): void {
    this.#unpacked.delete(content);
    if (this.#unpacked.size > UNPACKED_MIN) return;
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #schedule(inMs: number): void {
    if (this.#unpacked.size > UNPACKED_MIN)
      this.#cancel ??= this.#clock.wake(this.#clock.now() + inMs, () => this.#sweep());
  }

  #sweep(): void {
    this.#cancel = undefined;
    const before = this.#clock.now() - (this.#unpacked.size > UNPACKED_MANY ? SHORT_QUIET_MS : QUIET_MS);
    let count = 0;
    for (const content of this.#unpacked) {
      if (content.usedMs > before || this.#unpacked.size <= UNPACKED_MIN) break;
      if (count++ === BATCH) return this.#schedule(1);
      this.#unpacked.delete(content);
      content.usedMs = this.#clock.now();
      if (!content.pack()) this.#unpacked.add(content);
    }
    this.#schedule(SWEEP_MS);
  }
}
