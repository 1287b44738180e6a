import { createHash } from "node:crypto";

/**
 * The form of a founder's mark that clients may see. Gateways sign with the marks themselves, so those must stay on the nodes.
 * A mark that is already public stays the same.
 */
export function publicMarkOf(mark: string): string {
  return mark.startsWith("#")
    ? mark
    : `#${createHash("sha256").update(`client/${mark}`).digest("base64url")}`;
}
