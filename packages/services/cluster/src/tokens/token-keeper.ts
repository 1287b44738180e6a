import { timingSafeEqual } from "node:crypto";
import { setMaxListeners } from "node:events";
import { allowingForLinks, type Host, StoppedError, sleep, withoutContext } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import { Access } from "@coterie/service-kit/internal/gateway";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import type { ClusterRecord, RecordLog } from "../core/record.ts";
import { hasExpired, type TokenTable } from "../core/token-table.ts";
import type { KnownToken } from "./token-options.ts";
import { allScope, grantsOf, storedScope } from "./token-scopes.ts";
import { TokenUse } from "./token-use.ts";

/** The access of a token's clients. */
export class TokenAccess extends Access {
  readonly token: KnownToken;

  constructor(token: KnownToken, ended?: AbortSignal) {
    const terms = { ...token, scopes: token.scopes.map(storedScope) };
    super(token.name, token.scopes.includes(allScope) ? "all" : token.scopes.flatMap(grantsOf), ended, terms);
    this.token = token;
  }
}

/** The node's own program, and programs that may open its folder. They need no token. */
export const localAccess: Access = new Access("local", "all");

/** Stands for the programs on this machine while the cluster has no tokens. */
export const anonymous: KnownToken = {
  name: "anonymous",
  hash: "",
  scopes: [allScope],
  createdAt: null,
  expiresAt: null,
};

export const missingToken = (): Error =>
  new AccessDeniedError(
    "This cluster has tokens, so every client needs one. Set COTERIE_TOKEN, or send the header Authorization: Bearer TOKEN.",
  );

const catchUpMs = 3_000;
/** A read may have to wait for new connections and for an election. */
const catchUpTrips = 16;
/** Requests with unknown tokens share one read of the record in this time. */
const unknownMs = 100;
/** The program that has created the first token must still get it. */
const anonymousGraceMs = 1_000;
/** The wall clock may jump, so a timer alone could miss an expiry. */
const recheckMs = 10_000;

/** Knows the valid tokens on one node, and ends the access of those that expire or are revoked. */
export class TokenKeeper implements Disposable {
  readonly host: Host;
  readonly record: RecordLog;
  readonly #declared: readonly KnownToken[];
  readonly #closing: AbortController = new AbortController();
  /** The tokens that clients have used, by their hashes. */
  readonly #used: Map<string, { access: TokenAccess; ending: AbortController; use: TokenUse }> = new Map();
  readonly #unmeasure: Cancel | undefined;
  #known: readonly { token: KnownToken; hash: Buffer }[] = [];
  #hasHadTokens = true;
  /** The index of the record's log at which `#known` was read. */
  #index = -1;
  #reading: Promise<unknown> = Promise.resolve();
  #nextReading: Promise<void> | undefined;
  #pause: Promise<void> | undefined;
  #cancelCheck: Cancel | undefined;

  constructor(host: Host, record: RecordLog, declared: readonly KnownToken[]) {
    this.host = host;
    this.record = record;
    this.#declared = declared;
    this.#unmeasure = host.measure("tokens", () => ({
      expiring: [...this.#used.values()].filter(({ use }) => use.isExpiring).length,
    }));
  }

  /** The token counts as used until the result is called. */
  noteConnection(access: Access): Cancel | undefined {
    return access instanceof TokenAccess
      ? this.#used.get(access.token.hash)?.use.noteConnection()
      : undefined;
  }

  /** If `catchUp` takes longer than this, the node cannot reach a majority. */
  get majorityMs(): number {
    return allowingForLinks(this.host.transport, this.record.status().voters, catchUpMs, catchUpTrips);
  }

  /** The tokens that are valid, as far as this node knows. */
  get valid(): readonly KnownToken[] {
    const now = this.host.clock.wall();
    return this.#known.map(({ token }) => token).filter((token) => !hasExpired(token, now));
  }

  /**
   * Returns the access of the token with this hash, or without a hash of a program on this machine. The node catches up first,
   * so it knows every token that was created or revoked before the call. Throws `AccessDeniedError`, and `TimeoutError` if the
   * node cannot reach a majority.
   */
  async accessOf(hash: string | undefined): Promise<TokenAccess> {
    if (this.#index >= 0 && this.#find(hash) === undefined) {
      this.#pause ??= sleep(this.host.clock, unknownMs, this.#closing.signal).finally(() => {
        this.#pause = undefined;
      });
      await this.#pause;
    }
    await this.#catchUpTogether();
    const token = this.#find(hash);
    if (token === undefined || hasExpired(token, this.host.clock.wall())) throw this.#refusal(hash, token);
    if (!this.#used.has(token.hash)) {
      const ending = new AbortController();
      setMaxListeners(0, ending.signal);
      const use = new TokenUse(this.host, token);
      this.#used.set(token.hash, { access: new TokenAccess(token, ending.signal), ending, use });
      this.#endInvalid();
    }
    const used = this.#used.get(token.hash);
    used?.use.noteRequest();
    return used?.access ?? Promise.reject(this.#refusal(hash, token));
  }

  #find(hash: string | undefined): KnownToken | undefined {
    if (hash === undefined) return this.#hasHadTokens ? undefined : anonymous;
    const given = Buffer.from(hash, "hex");
    return this.#known.filter((one) => timingSafeEqual(one.hash, given))[0]?.token;
  }

  #refusal(hash: string | undefined, token: KnownToken | undefined): Error {
    if (hash === undefined) return missingToken();
    if (token) return new AccessDeniedError(`The token ${token.name} has expired. Create a new one.`);
    return new AccessDeniedError(
      "The token is unknown, has expired or was revoked. Use one from COTERIE_TOKENS of the nodes, or create a new one.",
    );
  }

  /** At most one read runs. All callers that arrive during a read share the next one. */
  #catchUpTogether(): Promise<void> {
    this.#nextReading ??= withoutContext(() =>
      this.#reading.then(() => {
        this.#nextReading = undefined;
        const reading = this.catchUp({ signal: this.#closing.signal, timeoutMs: this.majorityMs });
        this.#reading = reading.catch(() => {});
        return reading;
      }),
    );
    return this.#nextReading;
  }

  /** Resolves if this node can reach a majority, and has applied all changes of tokens. */
  async catchUp(wait: Wait): Promise<void> {
    await this.record.barrier(wait);
    const { appliedIndex } = this.record.status();
    if (appliedIndex === this.#index) return;
    this.update(await this.record.read(null, { consistency: "stale" }));
    this.#index = appliedIndex;
  }

  /** The declared and the created tokens. Undefined if the cluster has never had any. */
  tokensWith(table: TokenTable | undefined): readonly KnownToken[] | undefined {
    const declared = this.#declared.filter(({ name }) => !table?.revoked.includes(name));
    return table || declared.length > 0 ? [...declared, ...(table?.created ?? [])] : undefined;
  }

  /** Call this when the record has changed. */
  update({ tokens }: ClusterRecord): void {
    const all = this.tokensWith(tokens);
    this.#known = (all ?? []).map((token) => ({ token, hash: Buffer.from(token.hash, "hex") }));
    this.#hasHadTokens = all !== undefined;
    this.#endInvalid();
  }

  #endInvalid(): void {
    const { clock } = this.host;
    const valid = new Map(this.valid.map((token) => [token.hash, token.createdAt]));
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [hash, { access, ending, use }] of this.#used) {
      const { token } = access;
      if (token === anonymous ? !this.#hasHadTokens : valid.get(hash) === token.createdAt) {
        if (token.expiresAt !== null) nextMs = Math.min(nextMs, recheckMs, token.expiresAt - clock.wall());
        use.warnIfExpiring();
        continue;
      }
      this.#used.delete(hash);
      const end = (reason: Error): void => withoutContext(() => ending.abort(reason));
      if (token === anonymous)
        sleep(clock, anonymousGraceMs, this.#closing.signal).then(
          () => end(this.#refusal(undefined, token)),
          () => {},
        );
      else if (hasExpired(token, clock.wall())) end(this.#refusal(hash, token));
      else end(new AccessDeniedError(`The token ${token.name} was revoked.`));
    }
    this.#cancelCheck?.();
    if (Number.isFinite(nextMs) && !this.#closing.signal.aborted)
      this.#cancelCheck = clock.wake(clock.now() + Math.max(1, nextMs), () => this.#endInvalid());
  }

  [Symbol.dispose](): void {
    this.#closing.abort(new StoppedError(`Node ${this.host.id} is stopping.`));
    this.#unmeasure?.();
    this.#cancelCheck?.();
  }
}

/** A backup contains all data. Throws `AccessDeniedError`. */
export function demandBackup(access: Access): void {
  access.demand("cluster", "write", "");
  for (const service of ["store", "queues", "coordination", "objects"]) access.demand(service, "read", "");
}
