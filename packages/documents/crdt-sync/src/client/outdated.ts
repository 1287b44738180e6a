/** A server that was restored from an export lacks the discarded history that leads from an old copy to its document. */
import { type ApplyReport, decodeDocumentVersion } from "@coterie/crdt";
import { type Content, seenIn } from "../content.ts";

/** Texts lack this method. */
export interface Reloadable {
  reload(document: Uint8Array): ApplyReport;
}

/** Whether the whole document may help after a refusal. The server quotes the CRDT's error in its reason. */
export function mayReload(content: Content, code: string, reason: string): boolean {
  return "reload" in content && code === "invalid" && reason.includes("lacks discarded history");
}

/** Whether the server's version has all changes of the content. */
export function isIncluded(content: Content, version: Uint8Array): boolean {
  const { seen } = decodeDocumentVersion(version);
  return [...seenIn(content.version())].every(([replica, count]) => count <= (seen.get(replica) ?? 0));
}
