import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { Pair } from "../src/lab/supervisor/supervisor.ts";

export type { Pair };

/** A proxy for the connections from one node to another. If only this one is cut, the node turns to the other's connections once a dial fails. */
class Link {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #cut = false;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async open(target: string): Promise<{ readonly link: Link; readonly address: string }> {
    const { hostname, port } = new URL(target);
    const server = createServer();
    const link = new Link(server);
    server.on("connection", (socket) => link.#join(socket, connect(Number(port), hostname)));
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    return { link, address: `tcp://127.0.0.1:${(server.address() as AddressInfo).port}` };
  }

  /** Forwards data between two sockets, and closes each when the other closes. */
  #join(one: Socket, other: Socket): void {
    for (const [from, to] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#sockets.add(from);
      from.on("data", (bytes) => {
        if (!to.write(bytes)) from.pause();
      });
      to.on("drain", () => {
        if (!this.#cut) from.resume();
      });
      from.on("error", () => {});
      from.on("close", () => {
        this.#sockets.delete(from);
        to.destroy();
      });
      if (this.#cut) from.pause();
    }
  }

  /** Stops all data without closing the connections. New connections are accepted, but carry no data. */
  cut(): void {
    this.#cut = true;
    for (const socket of this.#sockets) socket.pause();
  }

  /** Delivers the buffered data. With `reset`, discards the data and closes the connections, as after a long outage. */
  heal(reset: boolean): void {
    this.#cut = false;
    for (const socket of this.#sockets) {
      if (reset) socket.destroy();
      else socket.resume();
    }
  }

  async close(): Promise<void> {
    const closed = once(this.#server, "close");
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}

/** The links between the nodes of a cluster, which can be cut one by one. */
export class Links implements AsyncDisposable {
  readonly #links = new Map<string, Link>();

  /** Puts a proxy between two nodes, and resolves with the address at which the first node reaches the second. */
  readonly between = async (from: string, to: string, target: string): Promise<string> => {
    const { link, address } = await Link.open(target);
    this.#links.set(`${from}>${to}`, link);
    return address;
  };

  cut(pairs: readonly Pair[]): void {
    for (const [from, to] of pairs) this.#links.get(`${from}>${to}`)?.cut();
  }

  heal(pairs: readonly Pair[], reset: boolean): void {
    for (const [from, to] of pairs) this.#links.get(`${from}>${to}`)?.heal(reset);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#links.values()].map((link) => link.close()));
  }
}
