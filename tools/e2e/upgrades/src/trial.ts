// What the scripts share: their arguments, their temporary folder, and the processes of each release.
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, parseArgs } from "node:util";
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
  readonly pid: number;
}

const { values } = parseArgs({ options: { from: { type: "string" }, only: { type: "string" } } });
const { from } = values;
/** Selects programs, scenes and deployments by a part of their title. */
export const only: string = values.only ?? "";
// Without this check, a wrong path would compare today's packages with themselves.
if (!from || !packageFolders(resolve(root, from)).has("cluster")) {
  console.error("Pass --from with a checkout of the last release. See tools/e2e/upgrades/README.md.");
  process.exit(2);
}
export const checkouts: Record<Release, string> = { last: resolve(root, from), today: root };
export const patienceMs = 90_000;
const callMsMax = 180_000;
let hasChecked = false;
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
  // Each open call has a listener.
  child.setMaxListeners(0);
  await once(child, "message");
  child.on("message", (reply: Reply) => child.emit(`reply ${reply.number}`, reply));
  let calls = 0;
  const killed = new AbortController();
  return {
    async call(name, ...args): Promise<never> {
      killed.signal.throwIfAborted();
      const number = ++calls;
      using _limit = setTimeout(() => assert.fail(`${title} hangs in ${name}`), callMsMax);
      // A kill can break the pipe, and `killed` reports that.
      child.send({ number, name, args } satisfies Request, () => {});
      const [{ value, error }] = (await once(child, `reply ${number}`, { signal: killed.signal })) as [Reply];
      if (error) throw Object.assign(new Error(`${title}, ${name}: ${error.text}`), { code: error.code });
      return value as never;
    },
    pid: child.pid!,
    output: () => readFileSync(logFile, "utf8"),
    async [Symbol.asyncDispose]() {
      killed.abort();
      if (child.kill("SIGKILL")) await once(child, "exit");
    },
  };
}

/** Repeats an assertion until it holds. Throws its last error if that takes too long. */
export async function soon<T>(check: () => T): Promise<Awaited<T>> {
  for (const end = performance.now() + patienceMs; ; await sleep(200))
    try {
      return await check();
    } catch (error) {
      if (!(error instanceof assert.AssertionError) || performance.now() > end) throw error;
    }
}

/** Runs a check whose title `--only` selects, and prints its outcome. `label` is the title as a file name. */
export async function check(title: string, run: (label: string) => Promise<void>): Promise<void> {
  if (!title.includes(only)) return;
  hasChecked = true;
  try {
    await run(title.replace(/\W+/g, "-"));
    say(`ok    ${title}`);
  } catch (error) {
    say(`FAIL  ${title}: ${inspect(error)}`);
    process.exitCode = 1;
  }
}

export function assertChecked(): void {
  assert(hasChecked, `No title contains "${only}".`);
}
