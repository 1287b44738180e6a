// npm accepts a trusted publisher only for a package that exists, and lets it expire unless it publishes within 48 hours.
// So the owner publishes only a placeholder, and leaves the first real version to the workflow.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run, runInTerminal } from "./command.ts";
import type { Manifest } from "./packages.ts";
import { type Npm, type Publisher, trust } from "./trust.ts";

export type Outcome = "registered" | "established" | "postponed";

/** What `npm view --json` prints about a package and its latest version. */
interface Viewed {
  readonly versions: readonly string[];
  readonly dist: { readonly attestations?: { readonly provenance?: unknown } };
}

async function view(name: string, npm: Npm): Promise<Viewed | undefined> {
  try {
    const printed = await run("npm", ["view", name, "--json", "--loglevel=error"], npm);
    return [JSON.parse(printed) as Viewed | Viewed[]].flat()[0];
  } catch (error) {
    if (/\bE404\b/.test((error as Error).message)) return undefined;
    throw error;
  }
}

/** No release has the version 0.0.0, because `checkWorkspace` refuses it. */
async function publishPlaceholder({ name, license }: Manifest, npm: Npm): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-placeholder-"));
  try {
    const description = "An empty placeholder. Install a later version.";
    await writeFile(
      join(folder, "package.json"),
      JSON.stringify({ name, version: "0.0.0", description, license }),
    );
    if (!(await runInTerminal("npm", ["publish", folder, "--access=public"], npm)))
      throw new Error(`npm did not create ${name}: fix the cause, and run this again`);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Prepares a package for its first publication by `publisher`. */
export async function introduce(manifest: Manifest, publisher: Publisher, npm: Npm): Promise<Outcome> {
  const viewed = await view(manifest.name, npm);
  // Only a workflow can add provenance. A publisher that has published does not expire.
  if (viewed?.dist.attestations?.provenance) return "established";
  if (viewed?.versions.includes(manifest.version)) return "postponed";
  if (viewed === undefined) await publishPlaceholder(manifest, npm);
  await trust(manifest.name, publisher, npm);
  return "registered";
}
