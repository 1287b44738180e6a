import { connect, type Socket } from "node:net";
import type { Cancel, Clock } from "@coterie/ports";

/** The share of the timeout after which the probe starts. */
const probeShare = 0.5;
/**
 * The share of the timeout that the probe may take. By default this is less than the second after which TCP repeats a lost
 * request. A probe that succeeds only then has met a cut, after which the silent connection would pause for several seconds.
 */
const connectShare = 0.3;

const localErrors = new Set(["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL"]);

/** Whether this machine lacks the resources for a connection. Such an error tells nothing about the peer. */
export function isLocalError({ code = "" }: NodeJS.ErrnoException): boolean {
  return localErrors.has(code);
}

/**
 * Tells a dead machine or a cut network from a busy process, because node:net has no `TCP_USER_TIMEOUT`. If an answer is
 * overdue, the watchdog opens a second TCP connection to the peer and closes it again. The peer's kernel accepts this probe
 * even while the process is busy.
 */
export class Watchdog {
  readonly #socket: Socket;
  readonly #clock: Clock;
  #timeoutMs = 0;
  readonly #unreachable: () => void;
  #cancel: Cancel | undefined;
  #probe: Socket | undefined;

  constructor(socket: Socket, clock: Clock, unreachable: () => void) {
    this.#socket = socket;
    this.#clock = clock;
    this.#unreachable = unreachable;
  }

  /** An answer is expected. Calls `unreachable` after the timeout, unless `stop` is called or the peer's machine responds. */
  start(timeoutMs: number): void {
    if (this.#cancel !== undefined) return;
    this.#timeoutMs = timeoutMs;
    this.#after(probeShare, () => this.#startProbe());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#endProbe();
  }

  #startProbe(): void {
    const { remoteAddress: host, remotePort: port } = this.#socket;
    // A Unix socket has no network that could fail.
    if (host === undefined || port === undefined) return;
    this.#probe = connect({ host, port }, () => this.stop()).unref();
    this.#probe.on("error", (error) => {
      if (isLocalError(error)) this.stop();
    });
    this.#after(connectShare, () => {
      this.#endProbe();
      this.#after(1 - probeShare - connectShare, this.#unreachable);
    });
  }

  #endProbe(): void {
    this.#probe?.destroy();
    this.#probe = undefined;
  }

  #after(share: number, then: () => void): void {
    this.#cancel = this.#clock.wake(this.#clock.now() + share * this.#timeoutMs, then);
  }
}
