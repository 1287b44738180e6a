import { type Manifest, supportedNode } from "./packages.ts";

/** What `files` must list in every package. Pictures are in `docs`. Packing copies LICENSE from the workspace's root. */
const documents = ["docs", "README.md", "CHANGELOG.md", "LICENSE"];

/** Packing derives these fields from COTERIE_REPOSITORY. */
const derived = ["repository", "homepage", "bugs"];

/** Lists what a package.json in the workspace must change before the package can be published. */
export function metadataProblems(manifest: Manifest): string[] {
  const { name, description = "", keywords = [], license, files = [], publishConfig } = manifest;
  const problems: string[] = [];
  if (description.length < 20 || description.length > 120)
    problems.push("the description must have 20 to 120 characters");
  if (keywords.length < 3 || !keywords.includes("coterie"))
    problems.push('list at least three keywords, including "coterie"');
  if (license !== "MIT") problems.push('the license must be "MIT"');
  if (manifest.engines?.node !== supportedNode) problems.push(`engines.node must be "${supportedNode}"`);
  for (const file of documents) if (!files.includes(file)) problems.push(`add "${file}" to files`);
  if (publishConfig?.access !== "public") problems.push('publishConfig.access must be "public"');
  for (const field of derived)
    if (field in manifest) problems.push(`remove ${field}: the release derives it from COTERIE_REPOSITORY`);
  return problems.map((problem) => `${name}: ${problem}`);
}
