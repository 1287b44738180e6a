import { errorText, within, withoutContext } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Cancel } from "@coterie/ports";
import {
  AccessDeniedError,
  type Carrier,
  expiringMsOf,
  Link,
  type LinkToken,
  type TokenLife,
  type Welcome,
} from "@coterie/service-kit/internal/remote";
import { checkedToken, type TokenSource } from "./token-source.ts";

export type TokenDial = (signal: AbortSignal, token: string | undefined) => Promise<Carrier>;

/** The time for the token's function, and again for a node to accept its result. */
const attemptMs = 10_000;
const retryMs = { min: 1_000, max: 60_000 };
/** How often a client reads its file, and tries to leave a connection that has an earlier token. */
const checkMs = 5_000;
/** A client whose token is refused stops if it gets no other within this time. */
const refusedMsMax = 60_000;
const warnAgainMs = 60_000;
const never = Number.POSITIVE_INFINITY;

/** A client's token: warns before it expires, and replaces it if it comes from a function or a file. */
export class ClientToken implements LinkToken {
  readonly link: Link;
  readonly mayChange: boolean;
  readonly #source: TokenSource;
  readonly #dial: TokenDial;
  #text: string | undefined;
  #firstRead: Promise<string> | undefined;
  /** A new token that no node has judged yet. It is kept, because each call of the function may create a token. */
  #candidate: string | undefined;
  #life: (TokenLife & { readonly endsAt: number }) | undefined;
  #refusal: { readonly error: Error; readonly since: number } | undefined;
  #isConnectionOld = false;
  #isChecking = false;
  #hasWarnedOfExpiry = false;
  #warnedAt: number = -never;
  #failures = 0;
  #cancelCheck: Cancel | undefined;

  constructor(
    source: TokenSource,
    dial: TokenDial,
    createLink: (
      dial: (signal: AbortSignal) => Promise<Carrier>,
      options: { readonly token: LinkToken },
    ) => Link,
  ) {
    this.#source = source;
    this.#dial = dial;
    this.#text = source.text;
    this.mayChange = source.read !== undefined;
    this.link = createLink((signal) => this.#connect(signal), { token: this });
    this.link.stopped.addEventListener("abort", () => this.#cancelCheck?.());
  }

  get #now(): number {
    return this.link.clock.now();
  }

  get #expiringAt(): number {
    return this.#life ? this.#life.endsAt - expiringMsOf(this.#life.ttlMs) : never;
  }

  get #renewAt(): number {
    if (this.#refusal || this.#source.isFile) return -never;
    return this.mayChange && this.#life ? this.#life.endsAt - this.#life.ttlMs / 2 : never;
  }

  /** In milliseconds since 1970. */
  get #expiry(): number {
    return this.link.clock.wall() + this.#life!.endsAt - this.#now;
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      token_expiring: Number(this.#now >= this.#expiringAt),
      token_renewal_failures_total: this.#failures,
      ...(this.#life && { token_expiry_timestamp_seconds: Math.round(this.#expiry / 1_000) }),
    };
  }

  demandSameClient(earlier: Welcome, next: Welcome): void {
    if (!this.mayChange || next.id === earlier.id) return;
    throw new AccessDeniedError(
      "The new token has other scopes than the earlier one. Give it the same scopes, or restart the client.",
    );
  }

  onConnected({ token }: Welcome): void {
    this.#isConnectionOld = false;
    this.#onAccepted(token);
    this.#checkLater();
  }

  #onAccepted(life: TokenLife | undefined): void {
    this.#life = life && { ...life, endsAt: this.#now + life.leftMs };
    this.#refusal = undefined;
  }

  async #connect(signal: AbortSignal): Promise<Carrier> {
    if (this.mayChange && this.#text === undefined) {
      this.#firstRead ??= this.#read().finally(() => {
        this.#firstRead = undefined;
      });
      this.#text = await this.#firstRead;
    }
    const text = this.#text;
    try {
      return await this.#dial(signal, text);
    } catch (error) {
      const isNews = error instanceof AccessDeniedError && text === this.#text && !this.#refusal;
      if (isNews && this.mayChange && this.link.node !== undefined) {
        this.#refusal = { error, since: this.#now };
        void withoutContext(() => this.#check());
      }
      throw error;
    }
  }

  async #attempt<Value>(work: (signal: AbortSignal) => Promise<Value>): Promise<Value> {
    const { clock, stopped } = this.link;
    const end = new AbortController();
    const late = (): Error => new Error(`There was no answer within ${attemptMs / 1_000} s.`);
    try {
      return await within(clock, work(end.signal), { signal: stopped, timeoutMs: attemptMs }, late);
    } finally {
      end.abort();
    }
  }

  async #read(): Promise<string> {
    const { name, read } = this.#source;
    try {
      return checkedToken(await this.#attempt(async (signal) => read!({ signal })), `The result of ${name}`);
    } catch (cause) {
      if (cause instanceof OptionError) throw cause;
      throw new Error(`${name} has failed: ${errorText(cause)}`, { cause });
    }
  }

  async #renew(): Promise<void> {
    const text = this.#candidate ?? (await this.#read());
    if (text === this.#text) return;
    this.#candidate = text;
    const dial = (signal: AbortSignal): Promise<Carrier> => this.#dial(signal, text);
    const { token } = await this.#attempt((signal) => Link.tryDial(this.link, dial, signal));
    this.#text = text;
    this.#candidate = undefined;
    this.#isConnectionOld = true;
    this.#hasWarnedOfExpiry = false;
    this.#onAccepted(token);
    if (this.#warnedAt > -never) this.link.report("info", "The client has renewed its token.");
    this.#warnedAt = -never;
  }

  #onFailure(error: unknown): void {
    if (error instanceof AccessDeniedError) this.#candidate = undefined;
    this.#failures++;
    if (this.#now < this.#warnedAt + warnAgainMs || this.link.stopped.aborted) return;
    this.#warnedAt = this.#now;
    this.link.report("warn", `The client cannot renew its token, and keeps trying: ${errorText(error)}`);
  }

  async #check(): Promise<void> {
    const { link } = this;
    if (this.#isChecking) return;
    this.#isChecking = true;
    if (this.#now >= this.#renewAt) await this.#renew().catch((error: unknown) => this.#onFailure(error));
    this.#isChecking = false;
    if (this.#refusal && this.#now >= this.#refusal.since + refusedMsMax) link.stop(this.#refusal.error);
    if (link.stopped.aborted) return;
    if (this.#isConnectionOld) Link.reconnect(link);
    if (this.#now >= this.#expiringAt && !this.#hasWarnedOfExpiry) this.#warnOfExpiry();
    this.#checkLater();
  }

  #warnOfExpiry(): void {
    this.#hasWarnedOfExpiry = true;
    const advice = this.mayChange
      ? `Provide a new token with the same scopes through ${this.#source.name}.`
      : "Restart it with a new token. With COTERIE_TOKEN_FILE, a client needs no restart.";
    this.link.report(
      "warn",
      `The token ${this.#life!.name} expires at ${new Date(this.#expiry).toISOString()}, which stops this client. ${advice}`,
    );
  }

  #checkLater(): void {
    const now = this.#now;
    const leftMs = this.#refusal ? 0 : (this.#life?.endsAt ?? never) - now;
    const pauseMs = Math.max(retryMs.min, Math.min(leftMs / 10, retryMs.max));
    const at = Math.min(
      Math.max(this.#renewAt, now + pauseMs),
      this.#source.isFile || this.#isConnectionOld ? now + checkMs : never,
      // A client that has just connected has no logger yet.
      this.#hasWarnedOfExpiry ? never : Math.max(this.#expiringAt, now + retryMs.min),
    );
    this.#cancelCheck?.();
    if (at < never) this.#cancelCheck = this.link.clock.wake(at, () => void this.#check());
  }
}
