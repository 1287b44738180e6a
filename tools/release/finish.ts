import { copyFile, cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { create, extract } from "tar";
import { publishedManifest } from "../launch/projects.mjs";
import { rewriteLinks } from "./links.ts";
import { type Manifest, type Package, workspace } from "./packages.ts";
import { type Repository, repositoryFields } from "./repository.ts";

export interface FinishOptions {
  readonly repository: Repository | undefined;
  /** Ranges that replace those of the named dependencies. */
  readonly ranges?: ReadonlyMap<string, string>;
}

/** The paths of all files below a folder, with forward slashes. */
export async function filesIn(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)).replaceAll(sep, "/"))
    .sort();
}

/** Extracts a tarball into a temporary folder next to it, and passes the package's folder to `use`. */
export async function withExtracted<T>(tarball: string, use: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(`${tarball}-`);
  try {
    await extract({ file: tarball, cwd: folder, strip: 1 });
    return await use(folder);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * Turns a tarball of `pnpm pack` into the one that users get: adds the license and the repository's address, and rewrites links.
 * Only the tarball changes, never the working tree.
 */
export function finishTarball(tarball: string, of: Package, options: FinishOptions): Promise<void> {
  const { repository, ranges } = options;
  const directory = relative(workspace, of.folder).replaceAll(sep, "/");
  return withExtracted(tarball, async (folder) => {
    const edit = async (path: string, change: (text: string) => string): Promise<void> =>
      writeFile(join(folder, path), change(await readFile(join(folder, path), "utf8")));
    await copyFile(join(workspace, "LICENSE"), join(folder, "LICENSE"));
    // Peers in other languages need all messages of the transport, and node-kit defines those of calls and streams.
    if (of.manifest.name === "@coterie/transport")
      await cp(join(of.folder, "../node-kit/proto"), join(folder, "proto"), { recursive: true });
    const packed = await filesIn(folder);
    for (const path of packed.filter((name) => name.endsWith(".md")))
      await edit(path, (text) => rewriteLinks(text, { directory, path, packed }, repository));
    await edit("package.json", (text) => {
      const manifest = publishedManifest(text) as Manifest;
      const dependencies = Object.entries(manifest.dependencies ?? {}).map(([name, range]) => [
        name,
        ranges?.get(name) ?? range,
      ]);
      const finished = {
        ...manifest,
        ...(repository && repositoryFields(repository, directory)),
        ...(manifest.dependencies && { dependencies: Object.fromEntries(dependencies) }),
        // These name private packages of the workspace.
        devDependencies: undefined,
      };
      return `${JSON.stringify(finished, null, 2)}\n`;
    });
    // Lists only files, as npm does. A fixed time makes the tarball reproducible.
    const mtime = new Date("2000-01-01T00:00:00Z");
    await create(
      { file: tarball, cwd: folder, prefix: "package", gzip: true, portable: true, mtime },
      packed,
    );
  });
}
