// A project in a temporary folder, and the processes that run in it.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cp, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { plainEnvironment, run } from "../../../release/command.ts";

type Variables = Readonly<Record<string, string>>;

export interface Terminal {
  /** All that the process has printed so far. */
  readonly output: string;
  /** Resolves with the exit code. A process that has not exited after 30 s is killed. */
  stop(signal?: NodeJS.Signals): Promise<number | null>;
}

const patienceMs = 180_000;

/** The frameworks would otherwise report to their makers. */
const quiet = {
  // The checks read what programs print, and nx turns colours on.
  FORCE_COLOR: "0",
  NEXT_TELEMETRY_DISABLED: "1",
  PM2_DISABLE_VERSION_CHECK: "true",
  PM2_DISCRETE_MODE: "true",
};

export class Project implements AsyncDisposable {
  readonly folder: string;
  readonly #tarballs: string;
  readonly #terminals: Terminal[] = [];

  constructor(folder: string, tarballs: string) {
    this.folder = folder;
    this.#tarballs = tarballs;
  }

  /** Copies the project `name`, and installs it with tarballs in place of Coterie's packages. */
  async install(name: string, more: readonly string[]): Promise<void> {
    await cp(join(import.meta.dirname, "../projects", name), this.folder, { recursive: true });
    const path = join(this.folder, "package.json");
    const manifest = JSON.parse(await readFile(path, "utf8"));
    const tarballs = await readdir(this.#tarballs);
    for (const own of [
      ...Object.keys(manifest.dependencies).filter((one) => one.startsWith("@coterie/")),
      ...more,
    ]) {
      const pattern = new RegExp(String.raw`^${own.replace("@", "").replace("/", "-")}-\d`);
      const tarball = tarballs.find((file) => pattern.test(file));
      if (tarball === undefined) throw new Error(`${this.#tarballs} has no tarball of ${own}`);
      manifest.dependencies[own] = `file:${join(this.#tarballs, tarball)}`;
    }
    await writeFile(path, JSON.stringify(manifest, null, 2));
    await this.run("npm install --no-audit --no-fund --prefer-offline --no-package-lock");
  }

  /** Runs a command to its end, and resolves with its output. Throws if it fails. */
  run(line: string, variables: Variables = {}): Promise<string> {
    const [command, ...args] = line.split(" ");
    return run(command!, args, { cwd: this.folder, env: { ...quiet, ...variables }, timeoutMs: 900_000 });
  }

  /** Starts `node` with these arguments. */
  start(line: string, variables: Variables = {}): Terminal {
    const env = { ...plainEnvironment(), ...quiet, ...variables };
    const child = spawn(process.execPath, line.split(" "), { cwd: this.folder, env, detached: true });
    const closed = once(child, "close");
    const terminal = {
      output: `$ node ${line}\n`,
      async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
        child.kill(signal);
        // The group also has the processes that this one has started.
        const timer = setTimeout(() => process.kill(-child.pid!, "SIGKILL"), 30_000);
        const [code] = await closed;
        clearTimeout(timer);
        return code;
      },
    };
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (terminal.output += text));
    this.#terminals.push(terminal);
    return terminal;
  }

  /** All that the started processes have printed. */
  get output(): string {
    return this.#terminals.map(({ output }) => output).join("\n");
  }

  async edit(file: string, old: string | RegExp, replacement: string): Promise<void> {
    const text = await readFile(join(this.folder, file), "utf8");
    if (text === text.replace(old, replacement)) throw new Error(`${file} does not contain ${old}`);
    await writeFile(join(this.folder, file), text.replace(old, replacement));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const terminal of this.#terminals.toReversed()) await terminal.stop();
  }
}

/** Calls `check` until it resolves with a truthy value. */
export async function until(what: string, check: () => unknown): Promise<void> {
  let cause: unknown;
  for (const end = Date.now() + patienceMs; Date.now() < end; await sleep(200))
    try {
      if (await check()) return;
    } catch (error) {
      cause = error;
    }
  throw new Error(`Waited in vain until ${what}.`, { cause });
}

/** Sends a GET, or a POST if there is a body, on a new connection. Resolves with the answer's text, and throws unless it is a success. */
export async function request(port: number, path: string, body?: object): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    headers: { "content-type": "application/json", connection: "close" },
    signal: AbortSignal.timeout(patienceMs),
    ...(body && { method: "POST", body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok)
    throw new Error(`${path} has answered with status ${response.status}: ${text.slice(0, 500)}`);
  return text;
}

export const listens = (port: number): Promise<void> =>
  until(`port ${port} is open`, () => fetch(`http://127.0.0.1:${port}/`, { method: "HEAD" }));
