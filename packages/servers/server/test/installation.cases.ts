import { readFileSync, realpathSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import test from "ava";

test("a server installs fewer than 45 packages, and none of the demo", (t) => {
  const files = new Set([join(import.meta.dirname, "../package.json")]);
  const names = [];
  for (const file of files) {
    const manifest = JSON.parse(readFileSync(file, "utf8"));
    const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = manifest;
    const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta?.[name]?.optional);
    names.push(manifest.name);
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers])
      files.add(realpathSync(findPackageJSON(name, pathToFileURL(file))));
  }
  t.log(`${names.length} packages`);
  t.true(names.includes("ws") && names.length < 45, names.join(", "));
  t.deepEqual(
    names.filter((name) => /^coterie$|demo|react|tiptap|fastify/.test(name)),
    [],
  );
});
