import { type ChildProcess, spawn } from "node:child_process";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { SettingsError } from "@coterie/server/internal";
import { NodeStartError } from "../../errors.ts";
import { makeFolder } from "../../folders.ts";
import { programArguments } from "../../paths.ts";
import { type LabSettings, noLabSettings } from "../node/lab-settings.ts";
import type { LabNodeSettings } from "./layout.ts";

/** How a process ended. */
export interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The last line that the node wrote to standard error; empty if it wrote nothing. */
  readonly lastError: string;
}

/** The environment without variables that set node options, because a node must only use the given flags. */
function environment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("COTERIE_")));
}

function nodeArguments(settings: LabNodeSettings): string[] {
  const { id, cluster, directory, http, voters, listen, advertise, insecure } = settings;
  const { peers, seeds, keys, sockets, consensus, groups, locks, documents, page, bank } = settings;
  const isFirst = voters.length > 0;
  const named = (isFirst ? voters : [...peers.keys()]).map((peer) =>
    peers.has(peer) ? `${peer}=${peers.get(peer)}` : peer,
  );
  const flags = {
    id,
    cluster,
    directory,
    http: `${http.host}:${http.port}`,
    ...(named.length > 0 && { peers: named.join(",") }),
    ...(peers.get(id) !== listen && { listen }),
    ...(advertise !== undefined && { advertise }),
    ...(seeds.length > 0 && { [isFirst ? "seeds" : "join"]: seeds.join(",") }),
    ...(keys !== undefined && { keys }),
    ...(sockets !== undefined && { sockets }),
    consensus,
    groups: String(groups),
  };
  return [
    ...Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]),
    ...(insecure ? ["--insecure"] : []),
    ...(locks ? [] : ["--no-locks"]),
    ...(documents ? [] : ["--no-documents"]),
    ...(page ? [] : ["--no-page"]),
    ...(bank ? ["--bank"] : []),
    ...(isFirst || seeds.length > 0 ? [] : ["--join"]),
  ];
}

/**
 * A node in its own process, which logs to `<directory>.log`. The node stops when the channel to its supervisor closes, so that
 * it never outlives the supervisor.
 */
export class Member {
  readonly settings: LabNodeSettings;
  /** Node.js's arguments to run the command line. The upgrade test starts with that of another checkout. */
  program: readonly string[] = programArguments;
  readonly url: string;
  readonly logFile: string;
  #child: ChildProcess | undefined;
  #ended: Promise<Ending> | undefined;
  #starting: Promise<void> | undefined;
  #labSettings: LabSettings = noLabSettings;
  /** Whether the process is frozen. */
  paused = false;
  #listening = false;
  #endedAt = 0;

  constructor(settings: LabNodeSettings) {
    this.settings = settings;
    this.url = `http://${settings.http.host}:${settings.http.port}`;
    this.logFile = `${settings.directory}.log`;
  }

  get id(): string {
    return this.settings.id;
  }

  /** The process's id; undefined when it does not run. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get running(): boolean {
    return this.#child !== undefined;
  }

  /** When the node's previous process ended, in milliseconds since the Unix epoch; 0 if none has ended. */
  get endedAt(): number {
    return this.#endedAt;
  }

  /** Whether the node accepts requests. */
  get listening(): boolean {
    return this.running && this.#listening;
  }

  /** Resolves once the process has ended. Resolves at once if no process is running. */
  get ended(): Promise<Ending> {
    return this.#ended ?? Promise.resolve({ code: 0, signal: null, lastError: "" });
  }

  /** Resolves once the node listens. Throws `NodeStartError` with the node's error message if the process ends before that. */
  start(): Promise<void> {
    this.#starting ??= this.#start().finally(() => {
      this.#starting = undefined;
    });
    return this.#starting;
  }

  async #start(): Promise<void> {
    if (this.#child) return;
    await makeFolder(dirname(this.logFile));
    const log = await open(this.logFile, "a");
    const child = spawn(process.execPath, [...this.program, "node", ...nodeArguments(this.settings)], {
      env: environment(),
      stdio: ["ignore", log.fd, "pipe", "ipc"],
    });
    await log.close();
    this.#child = child;
    this.paused = false;
    this.#listening = false;
    this.configure(this.#labSettings);
    let errors = "";
    child.stderr!.setEncoding("utf8").on("data", (chunk: string) => {
      errors = (errors + chunk).slice(-4_000);
    });
    this.#ended = new Promise((resolve) => {
      child.once("error", (error) => {
        errors = error.message;
      });
      child.once("close", (code, signal) => {
        this.#child = undefined;
        this.#endedAt = Date.now();
        const lastError = errors
          .trim()
          .split("\n")
          .at(-1)!
          .replace(/^coterie: /, "");
        resolve({ code, signal, lastError });
      });
    });
    const listening = new Promise<undefined>((resolve) => child.once("message", () => resolve(undefined)));
    const ending = await Promise.race([listening, this.#ended]);
    if (ending)
      throw new NodeStartError(ending.lastError || `${this.id} ended with ${ending.signal ?? ending.code}`);
    this.#listening = true;
  }

  /** Sends settings to the process, now and after each restart. */
  configure(settings: LabSettings): void {
    this.#labSettings = settings;
    // If the process is about to end, it may not receive the settings. That is not an error.
    this.#child?.send(settings, () => {});
  }

  /** Freezes the process, to simulate a machine that swaps or a virtual machine that is being migrated. Throws `SettingsError`. */
  pause(): void {
    if (process.platform === "win32")
      throw new SettingsError("Windows cannot freeze a process: cut the node's links or kill it instead.");
    this.paused = this.#child?.kill("SIGSTOP") ?? false;
  }

  /** Lets a frozen process continue. */
  resume(): void {
    if (this.paused) this.#child?.kill("SIGCONT");
    this.paused = false;
  }

  /** Kills the process with SIGKILL. */
  async kill(): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.ended;
  }

  /** Stops the process with SIGTERM. Kills the process if it is still running after `graceMs`. */
  async stop(graceMs = 5_000): Promise<void> {
    const child = this.#child;
    if (!child) return;
    child.kill("SIGTERM");
    this.resume();
    const force = setTimeout(() => child.kill("SIGKILL"), graceMs);
    await this.ended;
    clearTimeout(force);
  }
}
