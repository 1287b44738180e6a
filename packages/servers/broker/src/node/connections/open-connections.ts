import { endsWithin } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { AmqpError } from "../../amqp/codes.ts";
import type { ClientConnection } from "./client-connection.ts";

/** How long a stopping node waits for its clients to confirm that their connections are closed. */
const farewellMs = 1_000;

/** A node's client connections. The node reads from one unless a busy log has paused it, or a lack of room has blocked it. */
export class OpenConnections {
  readonly #connections: Map<number, ClientConnection> = new Map();
  readonly #paused: Set<ClientConnection> = new Set();
  readonly #blocked: Set<ClientConnection> = new Set();
  /** Called when the last connection has closed. */
  #onAllClosed: () => void = () => {};

  get size(): number {
    return this.#connections.size;
  }

  get(number: number): ClientConnection | undefined {
    return this.#connections.get(number);
  }

  add(connection: ClientConnection): void {
    this.#connections.set(connection.number, connection);
  }

  delete(connection: ClientConnection): void {
    this.#connections.delete(connection.number);
    this.#paused.delete(connection);
    this.#blocked.delete(connection);
    if (this.#connections.size === 0) this.#onAllClosed();
  }

  pause(connection: ClientConnection): void {
    this.#paused.add(connection);
    connection.pause();
  }

  resumePaused(): void {
    if (this.#paused.size === 0) return;
    for (const connection of this.#paused) if (!this.#blocked.has(connection)) connection.resume();
    this.#paused.clear();
  }

  block(connection: ClientConnection): void {
    if (this.#blocked.has(connection)) return;
    this.#blocked.add(connection);
    connection.notifyBlocked(true);
    connection.pause();
  }

  unblock(mayPublish: (connection: ClientConnection) => boolean): void {
    for (const connection of this.#blocked) {
      if (!mayPublish(connection)) continue;
      this.#blocked.delete(connection);
      connection.notifyBlocked(false);
      if (!this.#paused.has(connection)) connection.resume();
    }
  }

  disconnectAll(reason: string): void {
    for (const connection of this.#connections.values()) connection.refuse(new AmqpError(320, reason));
  }

  /** Closes all connections with a reason, so that clients reconnect to another node instead of reporting a network failure. */
  async close(clock: Clock): Promise<void> {
    if (this.#connections.size === 0) return;
    const allLeft = new Promise<void>((resolve) => (this.#onAllClosed = resolve));
    for (const connection of [...this.#connections.values()]) {
      connection.refuse(new AmqpError(320, "broker forced connection closure with reason 'shutdown'"));
      // Resumes reading from paused clients, so that their confirmations can arrive.
      connection.resume();
    }
    await endsWithin(clock, allLeft, { timeoutMs: farewellMs });
    for (const connection of this.#connections.values()) connection.destroy();
  }
}
