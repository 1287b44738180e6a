import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { json } from "node:stream/consumers";
import { env, run } from "./programs.ts";
import { type Image, sandbox } from "./sandbox.ts";

/** What a service of Compose or a pod asks of an engine. */
export interface Plan {
  readonly hostname: string;
  /** The names that resolve to this container. */
  readonly names: readonly string[];
  /** The image, with the variables and the command of the container. */
  readonly image: Image;
  /** Flags of bubblewrap. */
  readonly mounts: readonly string[];
  /** The ports on which other machines must reach the container. */
  readonly ports: readonly number[];
  /** A command that runs in the container. */
  readonly healthCheck?: readonly string[] | undefined;
  /** The URLs that a kubelet would request. */
  readonly probes?: readonly string[];
}

/** As in Docker and Kubernetes, another entry point also discards the image's command. */
export const withCommand = (
  image: Image,
  entrypoint?: readonly string[] | null,
  command?: readonly string[] | null,
): Image => ({
  ...image,
  entrypoint: entrypoint ?? image.entrypoint,
  command: command ?? (entrypoint ? [] : image.command),
});

/** A running command with a read-only root, in a network namespace. */
export class Container implements AsyncDisposable {
  readonly plan: Plan;
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>;
  hasEnded = false;
  /** The end of the output. */
  output = "";
  readonly #network: string;
  readonly #hostsFile: string;
  readonly #pid: Promise<number | undefined>;

  constructor(plan: Plan, network: string, hostsFile: string) {
    this.plan = plan;
    this.#network = network;
    this.#hostsFile = hostsFile;
    const [program, ...args] = this.#inside(
      [...plan.image.entrypoint, ...plan.image.command],
      ["--info-fd", "3"],
    );
    const child = spawn(program!, args, { env, stdio: ["ignore", "pipe", "pipe", "pipe"] });
    for (const stream of [child.stdout!, child.stderr!])
      stream.on("data", (text) => {
        this.output = (this.output + text).slice(-20_000);
      });
    this.#pid = json(child.stdio[3] as Readable).then(
      (info) => (info as Record<string, number>)["child-pid"],
      () => undefined,
    );
    this.ended = once(child, "close").then(([code]) => {
      this.hasEnded = true;
      return code;
    });
  }

  #inside(command: readonly string[], more: readonly string[] = []): string[] {
    const { image, hostname, mounts } = this.plan;
    // Without a name server, only the deployment's own names resolve.
    const names = [
      "--hostname",
      hostname,
      "--ro-bind",
      this.#hostsFile,
      "/etc/hosts",
      "--dev-bind",
      "/dev/null",
      "/etc/resolv.conf",
    ];
    const flags = [...names, ...mounts, "--remount-ro", "/", ...more];
    return ["ip", "netns", "exec", this.#network, ...sandbox(image, flags, command)];
  }

  /** Runs another command with the container's user, variables, volumes and network, and resolves with its output. */
  async exec(...command: string[]): Promise<string> {
    return (await run(this.#inside(command), { timeout: 120_000 })).stdout.trim();
  }

  async stop(signal: NodeJS.Signals): Promise<number | null> {
    const pid = await this.#pid;
    if (pid !== undefined && !this.hasEnded) process.kill(pid, signal);
    return this.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop("SIGKILL");
  }
}
