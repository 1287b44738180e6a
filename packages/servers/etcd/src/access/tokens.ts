import { createHmac, timingSafeEqual } from "node:crypto";
import { deleteOldest } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import type { Accounts } from "./accounts.ts";

/** As in etcd, a token expires after five minutes without use. */
const ttlMs = 300_000;
const rememberedMax = 10_000;

interface Claim {
  readonly name: string;
  /** The value of `User.since` when the token was issued. */
  readonly since: number;
  readonly issued: number;
}

interface Seen extends Claim {
  used: number;
}

/**
 * A token is a signed user name. Every member has the signing secret and accepts the token, so issuing a token needs no write
 * to the log. Each member remembers the tokens in use to extend their lifetime.
 */
export class Tokens {
  readonly #clock: Clock;
  readonly #seen: Map<string, Seen> = new Map();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  issue(name: string, { users }: Accounts, seal: string): string {
    const claim: Claim = { name, since: users.get(name)!.since, issued: this.#clock.wall() };
    const body = Buffer.from(JSON.stringify(claim)).toString("base64url");
    return `${body}.${signature(body, seal)}`;
  }

  /** Returns the token's user, or undefined if it is invalid or expired. */
  userOfToken(token: string, { users }: Accounts, seal: string): string | undefined {
    const now = this.#clock.now();
    const seen = this.#seen.get(token) ?? this.#verify(token, seal, now);
    if (seen === undefined) return undefined;
    if (now - seen.used > ttlMs || users.get(seen.name)?.since !== seen.since) {
      this.#seen.delete(token);
      return undefined;
    }
    seen.used = now;
    // Moves the token to the end, because the first one is forgotten when there are too many.
    this.#seen.delete(token);
    this.#seen.set(token, seen);
    return seen.name;
  }

  #verify(token: string, seal: string, now: number): Seen | undefined {
    const [body = "", signed = ""] = token.split(".");
    const right = Buffer.from(signature(body, seal));
    const given = Buffer.from(signed);
    if (right.length !== given.length || !timingSafeEqual(right, given)) return undefined;
    const claim = JSON.parse(Buffer.from(body, "base64url").toString()) as Claim;
    if (this.#clock.wall() - claim.issued > ttlMs) return undefined;
    const seen: Seen = { ...claim, used: now };
    if (this.#seen.size >= rememberedMax) deleteOldest(this.#seen);
    this.#seen.set(token, seen);
    return seen;
  }

  /** Forgets all tokens. Call this when the secret has changed. */
  clear(): void {
    this.#seen.clear();
  }
}

function signature(body: string, seal: string): string {
  return createHmac("sha256", seal).update(body).digest("base64url");
}
