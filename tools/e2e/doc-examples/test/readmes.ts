// The READMEs of the packages, each with its first example.
import { join } from "node:path";
import { packageFolders } from "../../../launch/projects.mjs";
import { type Block, blocksOf, pagesIn } from "../src/blocks.ts";
import { isCode } from "../src/programs.ts";

/** JSX is for browsers, so it needs a bundler on any Node.js. The next block takes its place. */
export const firstExampleOf = (blocks: readonly Block[]): Block | undefined =>
  blocks.find((block) => isCode(block) && block.language !== "jsx");

export const readmes: string[] = pagesIn(
  [...packageFolders().values()].map((folder) => join(folder, "README.md")),
).filter((page) => blocksOf(page).some(isCode));
