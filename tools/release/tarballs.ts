// Packs every published package into a tarball, so that it can be installed before it is published.
//
//   node tools/release/tarballs.ts [FOLDER]      default: out/packages
import { mkdir, readdir, rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { run } from "./command.ts";
import { type FinishOptions, finishTarball } from "./finish.ts";
import { type Manifest, type Package, publishedPackages, workspace } from "./packages.ts";
import { inParallel } from "./parallel.ts";
import { type Repository, repositoryUrl } from "./repository.ts";

/** Builds packages and their dependencies. */
export async function build(packages: readonly Package[]): Promise<void> {
  const names = packages.map((p) => p.manifest.name).join(",");
  await run("nx", ["run-many", "-t", "build", "-p", names, "--outputStyle=static"], {
    cwd: workspace,
    env: { NX_DAEMON: "false" },
    timeoutMs: 900_000,
  });
}

/** The repository that COTERIE_REPOSITORY names, at the current commit. Returns undefined if the variable is not set. */
export async function configuredRepository(): Promise<Repository | undefined> {
  const url = repositoryUrl(process.env.COTERIE_REPOSITORY);
  if (url === undefined) return undefined;
  return { url, commit: (await run("git", ["rev-parse", "HEAD"], { cwd: workspace })).trim() };
}

export const tarballName = ({ name, version }: Manifest): string =>
  `${name.replace("@", "").replace("/", "-")}-${version}.tgz`;

/** Packs a package as for publishing, and resolves with the tarball's path. */
export async function pack(of: Package, into: string, options: FinishOptions): Promise<string> {
  const tarball = join(into, tarballName(of.manifest));
  await run("pnpm", ["pack", "--out", tarball], { cwd: of.folder });
  await finishTarball(tarball, of, options);
  return tarball;
}

/** Replaces the tarballs in a folder with those of these built packages. */
export async function packTogether(
  packages: readonly Package[],
  into: string,
  repository: Repository | undefined,
): Promise<void> {
  await mkdir(into, { recursive: true });
  for (const name of await readdir(into)) if (/^coterie-.*\.tgz$/.test(name)) await rm(join(into, name));
  // No registry has the packages yet, so each tarball depends on the others by path. npm resolves it relative to the tarball.
  const ranges = new Map(packages.map(({ manifest }) => [manifest.name, `file:${tarballName(manifest)}`]));
  await inParallel(packages, async (p) => void (await pack(p, into, { repository, ranges })));
}

async function main(into: string): Promise<void> {
  const repository = await configuredRepository();
  const packages = await publishedPackages(workspace);
  await build(packages);
  await packTogether(packages, into, repository);
  const example = packages.find((p) => p.manifest.name === "coterie")!;
  console.log(`pack: ${packages.length} packages in ${into}; for instance:`);
  console.log(`  npm install ${join(into, tarballName(example.manifest))}`);
}

if (import.meta.main) await main(resolve(workspace, process.argv[2] ?? "out/packages"));
