import type { Socket } from "node:net";
import type { Cancel, Clock } from "@coterie/ports";

export const handshakesMax = 512;
/** How often arriving bytes can renew the time limit of a handshake. */
const renewalsMax = 4;

/**
 * The incoming connections whose handshake is not complete. Each has a time limit. If there are too many, the address with the
 * most of them loses its oldest one. So strangers cannot keep a member out by holding connections open.
 */
export class PendingHandshakes {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #max: number;
  readonly #byAddress = new Map<string, Map<Socket, Cancel>>();
  #count = 0;

  constructor(clock: Clock, timeoutMs: number, max: number = handshakesMax) {
    this.#max = max;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  add(socket: Socket, address: string): void {
    if (this.#count >= this.#max) this.#evict();
    const sockets = this.#byAddress.get(address) ?? new Map<Socket, Cancel>();
    this.#byAddress.set(address, sockets);
    const wait = (bytesRead: number, renewals: number): void => {
      const check = (): void => {
        if (socket.bytesRead > bytesRead && renewals < renewalsMax) wait(socket.bytesRead, renewals + 1);
        else socket.destroy();
      };
      sockets.set(socket, this.#clock.wake(this.#clock.now() + this.#timeoutMs, check));
    };
    wait(0, 0);
    this.#count++;
  }

  /** The handshake is complete, or the connection has closed. */
  remove(socket: Socket, address: string): void {
    const sockets = this.#byAddress.get(address);
    sockets?.get(socket)?.();
    if (!sockets?.delete(socket)) return;
    this.#count--;
    if (sockets.size === 0) this.#byAddress.delete(address);
  }

  closeAll(): void {
    for (const sockets of this.#byAddress.values()) for (const socket of sockets.keys()) socket.destroy();
  }

  #evict(): void {
    const [address, sockets] = [...this.#byAddress].reduce((a, b) => (b[1].size > a[1].size ? b : a));
    const oldest = sockets.keys().next().value!;
    this.remove(oldest, address);
    oldest.destroy();
  }
}
