import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { NodeSettings, Request } from "./protocol.ts";

/** Starts, calls and kills the process of one node. */
export class NodeProcess {
  #settings: NodeSettings;
  #child: ChildProcess | undefined;
  #ended: Promise<unknown> = Promise.resolve();
  readonly #calls: Map<number, (result: unknown) => void> = new Map();
  #serial = 0;
  /** Called just before the node's trap kills a process. */
  onKilling: () => void = () => {};

  constructor(settings: NodeSettings) {
    this.#settings = settings;
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  get address(): string {
    return this.#settings.listen;
  }

  get isRunning(): boolean {
    return this.#child?.connected === true;
  }

  async start(): Promise<void> {
    const child = fork(join(import.meta.dirname, "node.ts"), [JSON.stringify(this.#settings)], {
      execArgv: [...process.execArgv, "--no-warnings"],
      env: {
        ...process.env,
        NODE_COMPILE_CACHE: join(import.meta.dirname, "../../../../node_modules/.cache/compiled"),
      },
      stdio: ["ignore", "pipe", "inherit", "ipc"],
    });
    this.#child = child;
    child.stdout!.on("data", () => this.onKilling());
    child.on("message", ({ serial, result }: { serial: number; result: unknown }) => {
      this.#calls.get(serial)?.(result);
      this.#calls.delete(serial);
    });
    this.#ended = once(child, "close").then(() => {
      for (const resolve of this.#calls.values()) resolve(undefined);
      this.#calls.clear();
    });
    const listen = await new Promise((resolve) => this.#calls.set(0, resolve));
    if (typeof listen !== "string") throw new Error(`The node ${this.#settings.id} did not start.`);
    this.#settings = { ...this.#settings, listen };
  }

  /** Resolves with undefined if the process ends first. */
  call(request: Request): Promise<unknown> {
    return new Promise((resolve) => {
      const serial = ++this.#serial;
      this.#calls.set(serial, resolve);
      this.#child!.send({ serial, request }, (error) => error && resolve(undefined));
    });
  }

  async kill(): Promise<void> {
    this.#child?.kill("SIGKILL");
    await this.#ended;
  }
}
