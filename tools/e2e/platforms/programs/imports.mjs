// Imports every entry of the packages that need no library from the application.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";

const scope = new URL("../node_modules/@coterie/", import.meta.url);
let count = 0;
for (const folder of readdirSync(scope)) {
  const {
    name,
    exports,
    peerDependencies = {},
  } = JSON.parse(readFileSync(new URL(`${folder}/package.json`, scope), "utf8"));
  if (Object.keys(peerDependencies).some((peer) => !peer.startsWith("@coterie/"))) continue;
  for (const entry of Object.keys(exports).filter((entry) => !/\*|package\.json/.test(entry))) {
    await import(name + entry.slice(1));
    count++;
  }
}
assert.ok(count > 40, `only ${count} entries were found`);
