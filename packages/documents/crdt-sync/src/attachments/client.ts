/** Attachments of a document, for clients. */

import { InvalidArgumentError } from "@coterie/crdt";
import { isBytes } from "@coterie/node-kit";
import type { Room } from "../client/interface.ts";
import { type RequestWait, requestIn } from "../client/requests.ts";

/** Files that the server stores next to a document. A client fetches one only when it asks for it. */
export interface RoomAttachments {
  /**
   * Uploads a file, and resolves with its id once it is on the server's disk. Write the id into the document. The id is the
   * SHA-256 of the bytes, so equal files are stored once. Throws `RequestError`.
   */
  put(file: Uint8Array | ArrayBuffer | Blob, wait?: RequestWait): Promise<string>;
  /** Downloads a file. Throws `RequestError`, with the code `not-found` for an unknown id. */
  get(id: string, wait?: RequestWait): Promise<Uint8Array<ArrayBuffer>>;
}

export function attachmentsOf(room: Room): RoomAttachments {
  return {
    async put(file, wait) {
      const bytes = await bytesOf(file);
      return new TextDecoder().decode(
        await requestIn(room, "attachments.put", bytes, { ...wait, mayRepeat: true }),
      );
    },
    get: async (id, wait) =>
      (
        await requestIn(room, "attachments.get", new TextEncoder().encode(id), { ...wait, mayRepeat: true })
      ).slice(),
  };
}

async function bytesOf(file: Uint8Array | ArrayBuffer | Blob): Promise<Uint8Array> {
  if (file instanceof Blob) return new Uint8Array(await file.arrayBuffer());
  // A copy, because the request may be sent later.
  if (isBytes(file)) return new Uint8Array(file);
  if (Object.prototype.toString.call(file) === "[object ArrayBuffer]")
    return new Uint8Array((file as ArrayBuffer).slice(0));
  throw new InvalidArgumentError("An attachment must be a Blob, a File, a Uint8Array or an ArrayBuffer.");
}
