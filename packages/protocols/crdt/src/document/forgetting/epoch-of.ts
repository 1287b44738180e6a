import { readKeyed } from "../../legacy/keyed.ts";
import { epochOfShort, isShort } from "../../legacy/short-update.ts";
import { openDocument } from "../formats/document.ts";
import { FORMAT, isStored } from "../formats/head.ts";
import { epochOfUpdate } from "../formats/update.ts";

/** The epoch of an update or a document; undefined if the bytes are damaged, or a raw or compressed document. */
export function epochOf(bytes: Uint8Array): number | undefined {
  try {
    if (isShort(bytes)) return epochOfShort(bytes);
    if (!isStored(bytes) && bytes[1] === FORMAT) return epochOfUpdate(bytes);
    return ((isStored(bytes) && openDocument(bytes, undefined)) || readKeyed(bytes, undefined)).epoch.number;
  } catch {
    return undefined;
  }
}
