import { operationCount, operationCounts } from "@coterie/crdt/history";
import { type Content, countOf, tallyOf } from "../content.ts";
import type { Claim } from "./claims.ts";

/** The client that has sent an update. */
export interface Sender {
  readonly replica: string;
  readonly user: string;
}

/** Notes which user has sent which operations to an open document. */
export class Witness {
  readonly #content: () => Content;
  readonly #wall: () => number;
  /** The number of operations of each replica before the next update; undefined if it must be read again. */
  #seen: Map<string, number> | undefined;
  /** The sum of these numbers. */
  #total = 0;
  /** The latest claim on each replica, which the next operations may extend. */
  readonly #latest = new Map<string, Claim>();
  readonly #unstored = new Map<string, Claim>();
  /** The user who has sent all pending updates, if there is one. */
  #pendingUser: string | undefined;

  constructor(content: () => Content, wall: () => number) {
    this.#content = content;
    this.#wall = wall;
  }

  /** Runs `apply`, which applies an update and returns the number of new operations. Other servers are no senders. */
  observe(sender: Sender | undefined, apply: () => number): number {
    const content = this.#content();
    if (sender !== undefined && this.#seen === undefined) {
      this.#seen = new Map(operationCounts(content));
      this.#total = countOf(this.#seen);
    }
    const { pendingBytes } = content;
    const applied = apply();
    const user = sender?.user;
    if (content.pendingBytes > pendingBytes)
      this.#pendingUser = pendingBytes === 0 || this.#pendingUser === user ? user : undefined;
    if (applied === 0) return applied;
    // The update may have released pending updates of another user. It is unknown then who has sent which operation.
    if (sender === undefined || (content.pendingBytes < pendingBytes && this.#pendingUser !== user)) {
      this.#skip();
      return applied;
    }
    // Most updates only have operations of their sender. Reading the whole version would take time for each replica.
    const own = operationCount(content, sender.replica);
    const isOnlyOwn = own - (this.#seen!.get(sender.replica) ?? 0) === applied;
    for (const [replica, to] of isOnlyOwn ? [[sender.replica, own] as const] : operationCounts(content))
      this.#claim(sender, replica, to);
    return applied;
  }

  /** Called when the server's own program has changed the document. No user is credited with that. */
  ownChange(): void {
    this.#skip();
  }

  /** Passes over the new operations. If they have one writer, the other writers need not be read again. */
  #skip(): void {
    const seen = this.#seen;
    const tally = seen && tallyOf(this.#content());
    if (tally && tally.total - this.#total === tally.count - (seen.get(tally.writer) ?? 0)) {
      seen.set(tally.writer, tally.count);
      this.#total = tally.total;
    } else this.#seen = undefined;
  }

  /** The claims that are new or have grown since they were stored, by a key that stays the same while a claim grows. */
  get unstored(): ReadonlyMap<string, Claim> {
    return this.#unstored;
  }

  /** Called when these claims are on disk. */
  markStored(claims: ReadonlyMap<string, Claim>): void {
    for (const [key, claim] of claims) if (this.#unstored.get(key) === claim) this.#unstored.delete(key);
  }

  #claim({ replica: own, user }: Sender, replica: string, to: number): void {
    const from = this.#seen!.get(replica) ?? 0;
    this.#seen!.set(replica, to);
    this.#total += to - from;
    if (to === from || user === "") return;
    const latest = this.#latest.get(replica);
    const isOwn = replica === own;
    const claim =
      latest?.user === user && latest.to === from
        ? { ...latest, to, isOwn: latest.isOwn || isOwn }
        : { replica, from, to, user, isOwn, timeMs: this.#wall() };
    this.#latest.set(replica, claim);
    this.#unstored.set(claimKey(claim), claim);
  }
}

export function claimKey({ replica, from, timeMs }: Claim): string {
  return `${replica} ${from} ${timeMs}`;
}
