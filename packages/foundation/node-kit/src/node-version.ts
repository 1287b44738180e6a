import { UnsupportedNodeError } from "./transport-errors.ts";

/**
 * Throws `UnsupportedNodeError` if `engines` in package.json excludes this Node.js. Package managers only warn about it, and it
 * fails later in obscure ways. Browsers, Bun and Deno pass.
 */
export function checkNode(
  versions: Readonly<Record<string, string | undefined>> = globalThis.process?.versions ?? {},
): void {
  const { node, bun, deno } = versions;
  if (!node || bun || deno) return;
  if (Number.parseInt(node, 10) < 26) throw new UnsupportedNodeError(node, "26");
}
