// Prints a hash of what tests depend on besides files. nx.json makes it an input, so a cached result does not outlast a new seed,
// or the installation of a program whose tests were skipped.
import { createHash } from "node:crypto";
import { globSync, readFileSync, statSync } from "node:fs";
import { delimiter } from "node:path";
import { projectFolders } from "../../launch/projects.mjs";

const sources = globSync(projectFolders().map((folder) => `${folder}/{src,test,simulation}/**/*.ts`));
const named = new Set(
  sources.flatMap((file) => readFileSync(file, "utf8").match(/(?<=env\.|env\[")[A-Z_]+/g) ?? []),
);
const variables = Object.entries(process.env).filter(
  ([name]) =>
    (named.has(name) || /^COTERIE_|^(NODE_OPTIONS|TEST_REPEATS)$/.test(name)) &&
    !/^(PATH|COTERIE_TEST_RUN)$/.test(name),
);

// An installation changes a folder on the search path, or the list of Debian's packages.
const installed = [...new Set(process.env.PATH?.split(delimiter)), "/var/lib/dpkg/status", "out/containers"]
  .filter((path) => !path.includes("node_modules"))
  .map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs);

const facts = JSON.stringify([process.version, variables.sort(), installed]);
console.log(createHash("sha256").update(facts).digest("hex"));
