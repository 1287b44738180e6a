// What a program installs together with the packages for documents.
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import test from "ava";

/** The chains of dependencies that lead from the package in `folder` to zeromq. */
function chainsToZeromq(folder) {
  const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = manifest;
  const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta?.[name]?.optional);
  return [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]
    .flatMap((name) => {
      if (name === "zeromq") return [name];
      return name.startsWith("@coterie/")
        ? chainsToZeromq(realpathSync(join(folder, "node_modules", name)))
        : [];
    })
    .map((chain) => `${manifest.name} > ${chain}`);
}

test("no package for documents installs zeromq", (t) => {
  const folderOf = (path) => join(import.meta.dirname, "../..", path);
  for (const name of ["sync", "react", "codemirror", "prosemirror", "tiptap"])
    t.deepEqual(chainsToZeromq(folderOf(`crdt-${name}`)), []);
  t.deepEqual(chainsToZeromq(folderOf("../foundation/host")), [
    "@coterie/host > @coterie/transport > zeromq",
  ]);
});
