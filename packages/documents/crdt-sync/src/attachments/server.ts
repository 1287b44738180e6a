import { createHash } from "node:crypto";
import { bytes, schema } from "@coterie/crdt";
import { isBytes } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { RequestError } from "../errors.ts";
import { Companions } from "../server/companions.ts";
import type { Handlers } from "../server/connections/requests.ts";
import type { Documents } from "../server/documents/documents.ts";
import { checkedName } from "../server/names.ts";
import { timedCall } from "../server/timed-call.ts";
import { TurnsByName } from "../server/turns.ts";

/** The attachments of all documents. The methods throw `RequestError`, `DocumentDeletedError` and disk errors. */
export interface ServerAttachments {
  /** Stores a file next to a document, and resolves with its id once it is on disk. */
  put(document: string, file: Uint8Array, wait?: Wait): Promise<string>;
  /** Resolves with undefined if the document has no such attachment. */
  get(document: string, id: string, wait?: Wait): Promise<Uint8Array | undefined>;
  /** The ids of the document's attachments on this server. */
  list(document: string, wait?: Wait): Promise<readonly string[]>;
  /** Frees the space of an attachment. The server never does that by itself, because undo may bring an id back. */
  delete(document: string, id: string, wait?: Wait): Promise<void>;
}

interface Limits {
  readonly attachmentBytesMax: number;
  readonly attachmentsBytesMax: number;
  readonly hasRoom?: () => boolean;
}

/** A deleted attachment has empty content, which does not match its id. */
const attachment = schema.map({ file: schema.lwwRegister(bytes) });
/** An attachment counts as at least this size, because it has its own folder and file. */
const BYTES_MIN = 16_384;
/** Larger items on disk are certainly not deleted. */
const DELETED_BYTES_MAX = 4_096;

const idOf = (file: Uint8Array): string => createHash("sha256").update(file).digest("hex");
const isId = (id: string): boolean => /^[0-9a-f]{64}$/.test(id);
const EMPTY_ID = idOf(new Uint8Array());

export class Attachments implements ServerAttachments {
  readonly #clock: Clock;
  readonly #files: Companions<typeof attachment>;
  readonly #limits: Limits;
  /** Uploads to a document take turns, so that each counts the earlier ones against the limit. */
  readonly #uploads = new TurnsByName();

  constructor(clock: Clock, documents: Documents, handlers: Handlers, limits: Limits) {
    this.#clock = clock;
    this.#files = new Companions(documents, "file", attachment);
    this.#limits = limits;
    handlers["attachments.put"] = async ({ document, mayWrite, body }) => {
      if (!mayWrite) throw new RequestError("forbidden", `This page may only read ${document}.`);
      return Buffer.from(await this.put(document, body));
    };
    handlers["attachments.get"] = async ({ document, body }) => {
      const file = await this.get(document, Buffer.from(body).toString());
      if (file === undefined)
        throw new RequestError("not-found", `${document} has no attachment with this id.`);
      return file;
    };
  }

  put(document: string, file: Uint8Array, wait: Wait = {}): Promise<string> {
    return timedCall(this.#clock, wait, "The upload", async () => {
      checkedName(document);
      const { attachmentBytesMax } = this.#limits;
      if (!isBytes(file)) throw new RequestError("invalid", "An attachment must be a Uint8Array.");
      if (file.length > attachmentBytesMax)
        throw new RequestError(
          "too-large",
          `The attachment has ${file.length} bytes, but the server's attachmentBytesMax is ${attachmentBytesMax}.`,
        );
      const own = new Uint8Array(file);
      return this.#uploads.run(document, () => this.#store(document, own));
    });
  }

  async #store(document: string, file: Uint8Array): Promise<string> {
    const { attachmentsBytesMax } = this.#limits;
    const id = idOf(file);
    let total = Math.max(BYTES_MIN, file.length);
    for (const other of this.#files.keys(document))
      if (other !== id) total += Math.max(BYTES_MIN, await this.#files.bytes(document, other));
    await this.#files.use(
      document,
      ({ root }) => {
        // A file that is already stored needs no room.
        if (root.file.value?.length === file.length) return;
        if (this.#limits.hasRoom?.() === false)
          throw new RequestError("limit", "The server's disk is full. Free some space on it, or enlarge it.");
        if (total > attachmentsBytesMax)
          throw new RequestError(
            "limit",
            `The attachments of ${document} would have ${total} bytes, but the server's attachmentsBytesMax is ${attachmentsBytesMax}.`,
          );
        root.file.set(file);
      },
      { key: id },
    );
    return id;
  }

  get(document: string, id: string, wait: Wait = {}): Promise<Uint8Array | undefined> {
    return timedCall(this.#clock, wait, "The download", async () => {
      checkedName(document, true);
      if (!isId(id)) return undefined;
      // Another server may have stored or deleted the attachment.
      const file = await this.#files.use(document, ({ root }) => root.file.value, {
        key: id,
        askPeers: true,
      });
      return file?.length === 0 && id !== EMPTY_ID ? undefined : file;
    });
  }

  list(document: string, wait: Wait = {}): Promise<readonly string[]> {
    return timedCall(this.#clock, wait, "The list of attachments", async () => {
      const ids: string[] = [];
      for (const id of this.#files.keys(checkedName(document, true)))
        if ((await this.#files.bytes(document, id)) > DELETED_BYTES_MAX || (await this.get(document, id)))
          ids.push(id);
      return ids;
    });
  }

  delete(document: string, id: string, wait: Wait = {}): Promise<void> {
    return timedCall(this.#clock, wait, "The deletion", async () => {
      if ((await this.get(document, id)) === undefined) return;
      await this.#files.use(document, ({ root }) => root.file.set(new Uint8Array()), { key: id });
    });
  }

  /** Copies the attachments that this server holds. */
  async copy(from: string, to: string): Promise<void> {
    for (const id of this.#files.keys(from)) {
      const file = await this.get(from, id);
      if (file !== undefined) await this.put(to, file);
    }
  }
}
