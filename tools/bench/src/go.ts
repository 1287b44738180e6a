import { execFile } from "node:child_process";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import type { Bench } from "./bench.ts";

const run = promisify(execFile);

/**
 * Builds the Go program in a folder against Debian's library packages, notes their versions, and resolves with the program's
 * path. If a package is missing, notes how to install it, and resolves with `undefined`.
 */
export async function buildGoPeer(
  bench: Pick<Bench, "note">,
  folder: string,
  libraries: readonly string[],
): Promise<string | undefined> {
  const name = basename(folder);
  const packages = ["golang-go", ...libraries];
  const versions = await Promise.all(packages.map(installedVersion));
  if (versions.includes(undefined)) {
    bench.note(`${name} is skipped. To install it on Debian: apt-get install ${packages.join(" ")}`);
    return undefined;
  }
  bench.note(`${name}: ${packages.map((one, i) => `${one} ${versions[i]}`).join(", ")}`);
  const program = join(homedir(), ".cache", "coterie-bench", name);
  const env = { ...process.env, GO111MODULE: "off", GOPATH: "/usr/share/gocode" };
  await run("/usr/bin/go", ["build", "-o", program, "."], { cwd: folder, env });
  return program;
}

function installedVersion(name: string): Promise<string | undefined> {
  return run("dpkg-query", ["--show", name]).then(
    ({ stdout }) => stdout.trim().split("\t")[1],
    () => undefined,
  );
}
