import {
  CrdtError,
  createDocument,
  createText,
  decodeDocument,
  decodeText,
  type Schema,
  type TextOptions,
} from "@coterie/crdt";
import { type Host, nextOpening } from "@coterie/node-kit";
import { type Chosen, syncResult } from "@coterie/options";
import { isDamage } from "@coterie/storage";
import type { Content } from "../../content.ts";
import type { Recorder } from "../../history/recorder.ts";
import type { ServeOptions } from "../../options.ts";
import { companionKind, isCompanion } from "../names.ts";
import type { Repairs } from "../replication/repairs.ts";
import type { DocumentStore, SavedDocument } from "../storage/document-store.ts";
import { PackedContent, Packer } from "./packing.ts";

/** Maximum number of unreadable documents that get a warning. */
const WARNED_MAX = 1_000;

export interface Loaded {
  readonly source: PackedContent;
  readonly recorder: Recorder | undefined;
}

/** Reads documents from disk, each with its schema and a replica id. */
export class Loader {
  /** The schemas of companion documents, by kind. */
  readonly companionSchemas: Map<string, Schema> = new Map();
  /** Starts to record the history of a document, given its bytes at the opening. Undefined if the server keeps no history. */
  record: ((name: string, content: () => Content, opened: Uint8Array | undefined) => Recorder) | undefined;
  /** The number of failed writes and damaged files. */
  failures = 0;
  readonly #host: Host;
  readonly #store: DocumentStore;
  readonly #content: Chosen<ServeOptions>["content"];
  readonly #repairs: Repairs;
  readonly #packer: Packer;
  /** The start of this server's replica ids. The epoch alone is not unique: it repeats on an empty or an older disk. */
  readonly #process: string;
  readonly #warned = new Set<string>();
  #openings = 0;
  #usesWallClock = false;
  readonly #nowMs = (): number =>
    this.#usesWallClock ? Math.max(0, Math.floor(this.#host.clock.wall())) : 0;

  constructor(host: Host, store: DocumentStore, content: Chosen<ServeOptions>["content"], repairs: Repairs) {
    this.#host = host;
    this.#store = store;
    this.#content = content;
    this.#repairs = repairs;
    const { random } = nextOpening(host, "crdt-sync/replicas");
    this.#process = `${host.id}.${host.epoch}.${random.fork("crdt-sync/replicas").uint32().toString(36)}`;
    this.#packer = new Packer(host.clock);
  }

  /** Gives the time to the writes that `edit` makes to last-writer-wins registers. The server's other writes have no time. */
  withWallClock<T>(edit: () => T): T {
    const before = this.#usesWallClock;
    this.#usesWallClock = true;
    try {
      return edit();
    } finally {
      this.#usesWallClock = before;
    }
  }

  /** The content is not packed while `isHeld` returns true. */
  async load(name: string, isHeld: () => boolean): Promise<Loaded> {
    const kind = this.#kindOf(name);
    const { whole, updates } = await this.#read(name, kind);
    // Each opening gets a new replica id, because a failed write may have lost changes made under the previous id.
    // Companions are opened for each small change and would grow with each id. They get a new id only after a failure.
    const opening = isCompanion(name) && updates.length === 0 ? `c${this.failures}` : this.#openings++;
    const record = isCompanion(name) ? undefined : this.record;
    const options = {
      unsafeReplicaId: `${this.#process}.${opening}`,
      history: record !== undefined,
      ...(kind !== "text" && { nowMs: this.#nowMs }),
    };
    let content: Content;
    try {
      content = createContent(kind, whole, options);
      for (const update of updates) content.apply(update);
    } catch (error) {
      if (error instanceof CrdtError && !isCompanion(name))
        this.#warnOnce(
          name,
          `cannot be read with the schema in the option content. If you have changed the schema, restore the previous one or use a new document name. (${error.message})`,
        );
      throw error;
    }
    const source = new PackedContent(this.#packer, content, {
      encode: (current) => (isHeld() ? undefined : current.encode({ history: options.history })),
      decode: (bytes) => createContent(kind, bytes, options),
    });
    return {
      source,
      recorder: record?.(name, () => source.content, updates.length > 0 ? content.encode() : whole),
    };
  }

  async #read(name: string, kind: "text" | Schema): Promise<SavedDocument> {
    try {
      return await this.#store.read(name);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.failures++;
      const options = {
        unsafeReplicaId: `${this.#process}.repair`,
        history: !isCompanion(name) && this.record !== undefined,
      };
      if (!(await this.#repairs.restore(name, () => createContent(kind, undefined, options)))) throw error;
      return this.#store.read(name);
    }
  }

  #warnOnce(name: string, text: string): void {
    if (this.#warned.has(name) || this.#warned.size >= WARNED_MAX) return;
    this.#warned.add(name);
    this.#host.warn(`The stored document ${name} ${text}`);
  }

  #kindOf(name: string): "text" | Schema {
    const companion = companionKind(name);
    if (companion === undefined)
      return typeof this.#content === "function" ? syncResult("content", this.#content(name)) : this.#content;
    const found = this.companionSchemas.get(companion);
    if (found === undefined)
      throw new Error(`This server does not know data of the kind ${companion}. Upgrade it.`);
    return found;
  }
}

function createContent(kind: "text" | Schema, whole: Uint8Array | undefined, options: TextOptions): Content {
  if (kind === "text") return whole === undefined ? createText(options) : decodeText(whole, options);
  return whole === undefined ? createDocument(kind, options) : decodeDocument(kind, whole, options);
}
