import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePorts } from "@coterie/test-support";

const mainFile = join(import.meta.dirname, "../src/run/main.ts");

/** Forwards the traffic from one server to another. It can be interrupted without closing the connections. */
class Link {
  readonly #sockets: Set<Socket> = new Set();
  #isCut = false;

  async open(port: number): Promise<number> {
    const server = createServer((near) => this.#join(near, connect(port, "127.0.0.1")));
    server.listen(0, "127.0.0.1").unref();
    await once(server, "listening");
    return (server.address() as AddressInfo).port;
  }

  #join(near: Socket, far: Socket): void {
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(from);
      from.on("error", () => {});
      from.on("close", () => {
        this.#sockets.delete(from);
        to.destroy();
      });
      from.pipe(to);
      if (this.#isCut) from.unpipe(to).pause();
    }
  }

  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  heal(): void {
    this.#isCut = false;
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** Three server processes that communicate over links that can be cut. */
export class Servers implements AsyncDisposable {
  readonly ports: readonly number[];
  readonly #arguments: readonly (readonly string[])[];
  readonly #links: readonly (readonly Link[])[];
  readonly #processes: (ChildProcess | undefined)[] = [];

  private constructor(
    directory: string,
    ports: readonly number[],
    links: readonly (readonly Link[])[],
    members: readonly string[],
  ) {
    this.ports = ports;
    this.#links = links;
    this.#arguments = members.map((all, i) => [
      ...["--conditions=@coterie/source", mainFile, "--id", `n${i}`, "--members", all],
      ...["--port", String(ports[i]), "--data", join(directory, `n${i}`)],
    ]);
  }

  static async start(directory: string, count: number): Promise<Servers> {
    const all = await freePorts(2 * count);
    const [ports, peers] = [all.slice(0, count), all.slice(count)];
    const links = peers.map(() => peers.map(() => new Link()));
    const members = await Promise.all(
      peers.map(async (own, from) => {
        const through = peers.map((port, to) => (to === from ? own : links[from]![to]!.open(port)));
        const reached = await Promise.all(through);
        return reached.map((port, to) => `n${to}=127.0.0.1:${port}`).join(",");
      }),
    );
    const servers = new Servers(directory, ports, links, members);
    for (const i of ports.keys()) servers.#start(i);
    return servers;
  }

  #start(i: number): void {
    this.#processes[i] = spawn(process.execPath, this.#arguments[i]!, {
      stdio: ["ignore", "ignore", "inherit"],
    });
  }

  async kill(i: number, forMs: number): Promise<void> {
    const killed = this.#processes[i]!;
    killed.kill("SIGKILL");
    await once(killed, "exit");
    await sleep(forMs);
    this.#start(i);
  }

  /** Suspends the process, as on a machine that swaps. */
  async halt(i: number, forMs: number): Promise<void> {
    this.#processes[i]!.kill("SIGSTOP");
    await sleep(forMs);
    this.#processes[i]!.kill("SIGCONT");
  }

  async cut(i: number, forMs: number): Promise<void> {
    const links = this.#links.flatMap((row, from) => row.filter((_, to) => from === i || to === i));
    for (const link of links) link.cut();
    await sleep(forMs);
    for (const link of links) link.heal();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const running of this.#processes) {
      if (running?.exitCode !== null) continue;
      running.kill("SIGKILL");
      await once(running, "exit");
    }
  }
}
