/**
 * The first file of a command. It refuses the same versions as `checkNode`, and then runs the statements `load`. It imports
 * nothing, because an old Node.js may fail while it links the imports.
 */
export function commandStart(load: string): string {
  return `#!/usr/bin/env node
const { node, bun, deno } = process.versions;
if (!bun && !deno && parseInt(node, 10) < 26) {
  console.error("Coterie does not run on Node.js " + node + ": install Node.js 26 or later.");
  process.exit(1);
}
${load}
`;
}
