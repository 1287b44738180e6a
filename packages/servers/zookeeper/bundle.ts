// Bundles the command line into one file, because loading about three hundred modules would take most of the start time. It is
// CommonJS, for which Node loads its own modules faster.
import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { build } from "esbuild";
import { commandStart } from "../../../tools/bundle/command.ts";

const dist = join(import.meta.dirname, "dist");

await build({
  entryPoints: [join(import.meta.dirname, "src/run/main.ts")],
  outfile: join(dist, "bundle/main.cjs"),
  bundle: true,
  platform: "node",
  format: "cjs",
  target: "node26",
  conditions: ["@coterie/source"],
  external: ["zeromq"],
  keepNames: true,
});

// A separate file, so that Node's compile cache covers the bundle.
const start = commandStart(`require("node:module").enableCompileCache?.();
require("./bundle/main.cjs");`);
await writeFile(join(dist, "coterie-zookeeper.cjs"), start);
await chmod(join(dist, "coterie-zookeeper.cjs"), 0o755);
