// What the scripts share: their arguments, their temporary folder, and the processes of each release.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { packageFolders, root } from "../../../launch/projects.mjs";
import type { Reply, Request } from "./child.ts";

export type Release = "last" | "today";
type Calls = Record<string, (...args: never[]) => unknown>;

export interface Process<Program extends Calls> extends AsyncDisposable {
  call<Name extends keyof Program & string>(
    name: Name,
    ...args: Parameters<Program[Name]>
  ): Promise<Awaited<ReturnType<Program[Name]>>>;
  /** What the processes with this label and release have printed. */
  output(): string;
}

const { values } = parseArgs({ options: { from: { type: "string" }, only: { type: "string" } } });
const { from } = values;
/** Selects the programs of `behavior` and the scenes of `folders` by a part of their title. */
export const only: string = values.only ?? "";
// Without this check, a wrong path would compare today's packages with themselves.
if (!from || !packageFolders(resolve(root, from)).has("cluster")) {
  console.error("Pass --from with a checkout of the last release. See tools/e2e/upgrades/README.md.");
  process.exit(2);
}
export const checkouts: Record<Release, string> = { last: resolve(root, from), today: root };
const callMsMax = 180_000;
export const env: NodeJS.ProcessEnv = {
  // A variable such as COTERIE_URL would send the load to a real cluster.
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("COTERIE_"))),
  NODE_COMPILE_CACHE: join(root, "node_modules/.cache/compiled"),
};

export const folder: string = mkdtempSync(join(tmpdir(), "coterie-upgrades-"));
process.once("exit", (code) => {
  if (code === 0) rmSync(folder, { recursive: true, force: true });
  else console.log(`The data and the logs are kept in ${folder}`);
});

export function say(text: string): void {
  console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${text}`);
}

/** Starts a process in which the program imports the packages of this release. If it crashes or hangs, the script fails. */
export async function start<Program extends Calls>(
  release: Release,
  program: URL,
  label: string,
): Promise<Process<Program>> {
  const title = `${label}-${release}`;
  const logFile = join(folder, `${title}.log`);
  const log = openSync(logFile, "a");
  const child = fork(new URL("child.ts", import.meta.url), [checkouts[release], program.href], {
    cwd: folder,
    env,
    execArgv: ["--conditions=@coterie/source"],
    serialization: "advanced",
    stdio: ["ignore", log, log, "ipc"],
  });
  child.once("exit", (code, signal) => assert(child.killed, `${title} has ended with ${signal ?? code}`));
  await once(child, "message");
  child.on("message", (reply: Reply) => child.emit(`reply ${reply.number}`, reply));
  let calls = 0;
  const killed = new AbortController();
  return {
    async call(name, ...args): Promise<never> {
      killed.signal.throwIfAborted();
      const number = ++calls;
      using _limit = setTimeout(() => assert.fail(`${title} hangs in ${name}`), callMsMax);
      child.send({ number, name, args } satisfies Request);
      const [{ value, error }] = (await once(child, `reply ${number}`, { signal: killed.signal })) as [Reply];
      if (error) throw Object.assign(new Error(`${title}, ${name}: ${error.text}`), { code: error.code });
      return value as never;
    },
    output: () => readFileSync(logFile, "utf8"),
    async [Symbol.asyncDispose]() {
      killed.abort();
      if (child.kill("SIGKILL")) await once(child, "exit");
    },
  };
}

function hashesOf(directory: string): Map<string, string> {
  return new Map(
    readdirSync(directory, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [path, entry.isFile() ? hash("sha256", readFileSync(path)) : ""];
    }),
  );
}

/** Checks that `open` refuses the folder as too new, and changes no byte of it. */
export async function assertRefused(directory: string, open: () => Promise<unknown>): Promise<void> {
  const before = hashesOf(directory);
  await assert.rejects(open, { code: "HOST_NEWER_DATA" });
  assert.deepEqual(hashesOf(directory), before);
}
