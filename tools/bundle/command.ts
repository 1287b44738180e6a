/**
 * The first file of a command. It refuses the same versions as `checkNode`, and then runs the statements `load`. It imports
 * nothing, because an old Node.js may fail while it links the imports.
 */
export function commandStart(load: string): string {
  return `#!/usr/bin/env node
const { node, bun, deno } = process.versions;
const [major, minor] = node.split(".").map(Number);
if (!bun && !deno && (major < 22 || (major === 22 && minor < 15) || (major === 23 && minor < 11))) {
  const least = major === 23 ? "24" : "22.15";
  console.error("Coterie does not run on Node.js " + node + ": install Node.js " + least + " or later.");
  process.exit(1);
}
${load}
`;
}
