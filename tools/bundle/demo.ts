// Bundles the command line of apps/cluster with its libraries, for `npm start`. A node then starts in less than half the time,
// and needs less memory, than from the sources. The bundle only works in this checkout, because it reads the page's files there.
//
//   node tools/bundle/demo.ts FOLDER      a new folder in apps/cluster/dist
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "rolldown";

const sources = resolve(import.meta.dirname, "../../apps/cluster/src");

/** A cluster that is still running needs its bundle, so the bundles of earlier sources are kept for a while. */
const keepMs = 7 * 24 * 60 * 60_000;

/** Keeps `import.meta` at each module's source file. Only `paths.ts` gets the bundle's own path, with which it starts nodes. */
const sourcePaths: Plugin = {
  name: "source-paths",
  transform: {
    filter: { code: "import.meta", id: { exclude: /[\\/]cluster[\\/]src[\\/]paths\.ts$/ } },
    handler(code, id) {
      const values: Record<string, string> = {
        url: pathToFileURL(id).href,
        dirname: dirname(id),
        filename: id,
      };
      const places = /\bimport\.meta\.(url|dirname|filename)\b/g;
      return { code: code.replaceAll(places, (_, name: string) => JSON.stringify(values[name])), map: null };
    },
  },
};

/** Leaves out ZeroMQ, which loads an addon from its own folder, and the large parts of Fastify that a node does not use. */
const installed: Plugin = {
  name: "installed",
  resolveId: {
    filter: { id: /^(zeromq|light-my-request|@fastify\/(ajv|fast-json-stringify)-compiler)$/ },
    async handler(name, importer, { kind }) {
      const { id } = (await this.resolve(name, importer, { kind }))!;
      return { id: kind === "require-call" ? id : pathToFileURL(id).href, external: "absolute" };
    },
  },
};

const folder = resolve(process.argv[2]!);
const parent = dirname(folder);
mkdirSync(parent, { recursive: true });
for (const name of readdirSync(parent))
  if (statSync(join(parent, name)).mtimeMs < Date.now() - keepMs)
    rmSync(join(parent, name), { recursive: true, force: true });

// Two commands may bundle at the same time, so the folder gets its name only when it is complete.
const unfinished = mkdtempSync(`${folder}-`);
try {
  await build({
    input: join(sources, "main.ts"),
    platform: "node",
    resolve: { conditionNames: ["@coterie/source", "node"] },
    tsconfig: false,
    plugins: [sourcePaths, installed],
    output: { dir: unfinished, keepNames: true, comments: { jsdoc: false } },
  });
  if (!existsSync(folder)) renameSync(unfinished, folder);
} finally {
  rmSync(unfinished, { recursive: true, force: true });
}
