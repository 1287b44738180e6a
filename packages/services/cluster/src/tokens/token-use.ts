import type { Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { expiringMsOf } from "@coterie/service-kit/internal/remote";
import type { TokenInfo } from "./tokens.ts";

/** An HTTP client has no lasting connection, so its token counts as used for this long after a request. */
const recentMs = 3_600_000;

/** Notices that clients still use a token that expires soon. A token that they have replaced needs no warning. */
export class TokenUse {
  readonly #host: Host;
  readonly #token: TokenInfo;
  #connections = 0;
  #requestedAt: number = Number.NEGATIVE_INFINITY;
  #hasWarned = false;

  constructor(host: Host, token: TokenInfo) {
    this.#host = host;
    this.#token = token;
  }

  get isExpiring(): boolean {
    const { createdAt, expiresAt } = this.#token;
    if (expiresAt === null) return false;
    const now = this.#host.clock.wall();
    const usedAt = this.#connections > 0 ? now : this.#requestedAt;
    return usedAt >= Math.max(expiresAt - expiringMsOf(expiresAt - createdAt!), now - recentMs);
  }

  noteRequest(): void {
    this.#requestedAt = this.#host.clock.wall();
    this.warnIfExpiring();
  }

  /** Call the result once, when the connection has ended. */
  noteConnection(): Cancel {
    this.#connections++;
    return () => void this.#connections--;
  }

  warnIfExpiring(): void {
    if (this.#hasWarned || !this.isExpiring) return;
    this.#hasWarned = true;
    const { name, expiresAt } = this.#token;
    this.#host.warn(
      `The token ${name} expires at ${new Date(expiresAt!).toISOString()}, and clients still use it. Give them a new token with the same scopes.`,
    );
  }
}
