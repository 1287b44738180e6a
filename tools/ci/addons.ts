// Checks that importing a package loads no native addon. The first call that needs an addon loads it. So all packages work on
// platforms without a ZeroMQ binary, except for the real host.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { packageFolders, root } from "../launch/projects.mjs";

function addons(): string[] {
  const { sharedObjects } = process.report.getReport() as unknown as { sharedObjects: string[] };
  return sharedObjects.filter((path) => path.endsWith(".node"));
}

let failed = 0;
for (const [name, folder] of packageFolders()) {
  const index = join(root, folder, "src/index.ts");
  if (!existsSync(index)) continue;
  const before = addons().length;
  await import(pathToFileURL(index).href);
  for (const addon of addons().slice(before)) {
    console.error(`addons: import "@coterie/${name}" loads ${addon}`);
    failed++;
  }
}
console.log(failed > 0 ? `addons: ${failed} loaded` : "addons: none loaded");
process.exitCode = failed > 0 ? 1 : 0;
