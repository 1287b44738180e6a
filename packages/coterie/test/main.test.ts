import { readFile } from "node:fs/promises";
import { join } from "node:path";
import test from "ava";
import { isInternal } from "../../../tools/launch/projects.mjs";
import { publishedPackages, workspace } from "../../../tools/release/packages.ts";

const manifestAt = async (folder: string) =>
  JSON.parse(await readFile(join(workspace, folder, "package.json"), "utf8"));
const packages = await publishedPackages(workspace);
const others = packages.filter(({ manifest }) => manifest.name !== "coterie");

test("every published package is a dependency", async (t) => {
  const { dependencies } = await manifestAt("packages/coterie");
  for (const { manifest } of others)
    t.regex(
      dependencies[manifest.name] ?? "",
      /^workspace:[*^]$/,
      `${manifest.name} is missing: npm run nx -- gather coterie`,
    );
});

test("every public entry of every package is re-exported as the same module [slow]", async (t) => {
  for (const { manifest } of others)
    for (const entry of Object.keys(manifest.exports ?? {})) {
      if (entry === "./package.json") continue;
      const theirs = manifest.name + entry.slice(1);
      const ours = theirs.replace("@coterie/", "coterie/");
      if (isInternal(entry)) await t.throwsAsync(import(ours), { code: "ERR_MODULE_NOT_FOUND" });
      else t.deepEqual({ ...(await import(ours)) }, { ...(await import(theirs)) }, ours);
    }
});

test("an installation from git includes all dependencies of the packages and the command line", async (t) => {
  const catalog = await readCatalog();
  const needed: Record<string, string> = {};
  for (const { manifest } of packages)
    for (const [name, range] of Object.entries(manifest.dependencies ?? {}))
      if (!range.startsWith("workspace:")) needed[name] = range === "catalog:" ? catalog[name]! : range;
  t.deepEqual(
    (await manifestAt(".")).dependencies,
    needed,
    "change `dependencies` of the root's package.json",
  );
});

/** The versions in the catalog of the workspace file, by package. */
async function readCatalog(): Promise<Record<string, string>> {
  const text = await readFile(join(workspace, "pnpm-workspace.yaml"), "utf8");
  const [, catalog = ""] = /^catalog:\n((?: .*\n)*)/m.exec(text) ?? [];
  const lines = catalog.matchAll(/^ +"?([^":]+)"?: (\S+)$/gm);
  return Object.fromEntries([...lines].map(([, name, version]) => [name!, version!]));
}
