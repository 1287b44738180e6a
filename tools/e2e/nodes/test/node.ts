import { type ChildProcess, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { createInterface } from "node:readline";
import { requestMs, until, Violation } from "./waiting.ts";

const nodeFlags = ["--conditions=@coterie/source", `--import=${import.meta.resolve("./end-with-parent.ts")}`];

export interface Program {
  /** The program's source file. */
  readonly main: string;
  /** The arguments that start a node. They are the same at each start. */
  start(node: Node): string[];
  /** Added to the environment. */
  variables?(node: Node): NodeJS.ProcessEnv;
  /** The port of `/livez` and `/readyz`. */
  readonly probePort: keyof Node["ports"];
}

/** One run of a program. */
export class Run {
  readonly lines: string[] = [];
  /** The exit code, or the name of the signal. Undefined while the program runs. */
  outcome: number | string | undefined;
  readonly child: ChildProcess;

  constructor(
    main: string,
    args: readonly string[],
    cwd: string,
    log: (line: string) => void,
    variables?: NodeJS.ProcessEnv,
  ) {
    log(`> ${args.join(" ")}`);
    this.child = spawn(process.execPath, [...nodeFlags, main, ...args], {
      cwd,
      env: { ...process.env, ...variables },
    });
    for (const input of [this.child.stdout!, this.child.stderr!])
      createInterface({ input }).on("line", (line) => {
        this.lines.push(line);
        log(line);
      });
    this.child.on("error", (error) => log(error.message));
    this.child.on("close", (code, signal) => {
      this.outcome = code ?? signal!;
      log(`> ended with ${this.outcome}`);
    });
  }

  get output(): string {
    return this.lines.join("\n");
  }

  async ended(): Promise<this> {
    await until(`the process ${this.child.pid} ends`, () => this.outcome !== undefined);
    return this;
  }
}

export interface Request {
  readonly method?: string;
  /** An object is sent as JSON. */
  readonly body?: string | object;
  readonly headers?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/** The folder, ports and processes of one node. */
export class Node {
  /** A number, because ZooKeeper allows no other names. */
  readonly name: string;
  readonly directory: string;
  readonly ports: Readonly<Record<"peer" | "client" | "admin" | "metrics" | "console", number>>;
  /** Whether the node is added to a running cluster. Otherwise it is a founder. */
  readonly joins: boolean;
  /** The members at the node's first start, including the node. */
  peers: readonly Node[] = [];
  /** The output of all of the node's processes. */
  readonly log: string[] = [];
  /** The latest start. */
  run: Run | undefined;
  readonly #runs: Run[] = [];
  readonly #program: Program;

  constructor(program: Program, name: string, folder: string, port: number, joins: boolean) {
    this.#program = program;
    this.name = name;
    this.directory = join(folder, name);
    this.ports = { peer: port, client: port + 1, admin: port + 2, metrics: port + 3, console: port + 4 };
    this.joins = joins;
  }

  address(port: keyof Node["ports"]): string {
    return `127.0.0.1:${this.ports[port]}`;
  }

  get isRunning(): boolean {
    return this.run !== undefined && this.run.outcome === undefined;
  }

  /** Runs the program with these arguments. */
  command(args: readonly string[]): Run {
    const log = (line: string) => this.log.push(`${new Date().toISOString().slice(14, 21)} ${line}`);
    this.#runs.push(
      new Run(this.#program.main, args, dirname(this.directory), log, this.#program.variables?.(this)),
    );
    return this.#runs.at(-1)!;
  }

  start(...moreFlags: string[]): Run {
    if (this.isRunning) throw new Error(`${this.name} is already running.`);
    this.run = this.command([...this.#program.start(this), ...moreFlags]);
    return this.run;
  }

  signal(signal: NodeJS.Signals): void {
    this.log.push(`${new Date().toISOString().slice(14, 21)} > ${signal}`);
    this.run!.child.kill(signal);
  }

  /** Resolves with the exit code. */
  async stop(): Promise<number | string | undefined> {
    this.signal("SIGTERM");
    return (await this.run!.ended()).outcome;
  }

  /** Ends all of the node's processes. */
  async kill(): Promise<void> {
    for (const { child } of this.#runs) child.kill("SIGKILL");
    await Promise.all(this.#runs.map((run) => run.ended()));
  }

  async loseDisk(): Promise<void> {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
    mkdirSync(this.directory);
  }

  /** Replaces the folder with a copy of itself. */
  async copyFolder(): Promise<void> {
    await this.kill();
    const copy = `${this.directory}.copy`;
    cpSync(this.directory, copy, { recursive: true });
    rmSync(this.directory, { recursive: true });
    renameSync(copy, this.directory);
  }

  /** The digest of each file by its path, except for the folder's lock. */
  files(): Record<string, string> {
    const digests = readdirSync(this.directory, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .filter((path) => !path.startsWith(join(this.directory, "host", "lock")))
      .map((path) => [
        relative(this.directory, path),
        createHash("sha256").update(readFileSync(path)).digest("hex"),
      ]);
    return Object.fromEntries(digests);
  }

  /** Throws if the node's process has ended, so that the caller stops waiting. */
  checkRunning(): void {
    if (!this.isRunning) throw new Violation(`${this.name} has ended with ${this.run?.outcome}.`);
  }

  /** Resolves with the body of a successful response. Throws an error with `status` for any other response. */
  async text(port: keyof Node["ports"], path: string, request: Request = {}): Promise<string> {
    this.checkRunning();
    const { body, method = body === undefined ? "GET" : "POST", timeoutMs = requestMs } = request;
    const isJson = typeof body === "object";
    const response = await fetch(`http://${this.address(port)}${path}`, {
      method,
      body: isJson ? JSON.stringify(body) : body,
      headers: { ...(isJson && { "content-type": "application/json" }), ...request.headers },
      signal: AbortSignal.timeout(timeoutMs),
    });
    const [{ ok, status }, text] = [response, await response.text()];
    if (ok) return text;
    throw Object.assign(new Error(`${method} ${path} at ${this.name}: ${status} ${text.trim()}`), { status });
  }

  async json(port: keyof Node["ports"], path: string, request?: Request) {
    return JSON.parse(await this.text(port, path, request));
  }

  probe(path: "/livez" | "/readyz"): Promise<string> {
    return this.text(this.#program.probePort, path);
  }

  ready(): Promise<void> {
    return until(`${this.name} is ready`, () => this.probe("/readyz"));
  }
}
