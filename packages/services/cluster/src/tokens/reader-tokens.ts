import { timingSafeEqual } from "node:crypto";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import { hasExpired } from "../core/token-table.ts";
import { storedTokens } from "./stored-tokens.ts";
import { anonymous, missingToken, TokenAccess, type TokenKeeper } from "./token-keeper.ts";

export interface ReaderParts {
  readonly keeper: TokenKeeper;
  /** Whether too few voters answer. */
  readonly missesVoters: () => boolean;
  /** False on a new or emptied disk, whose lack of tokens says nothing. */
  readonly hasRecord: () => boolean;
}

/** Checks tokens for reads of the node's own state, and for nothing else. Without a majority, the last known tokens count. */
export class ReaderTokens {
  readonly #parts: ReaderParts;
  /** The commit index at which the last check has found no majority. */
  #failedAt: number | undefined;
  #stored: { readonly place: string; readonly all: Promise<readonly TokenAccess[]> } | undefined;

  constructor(parts: ReaderParts) {
    this.#parts = parts;
  }

  /** Throws like `TokenKeeper.accessOf`. A token that this node does not know may be new, so only a majority refuses it. */
  async check(hash: string | undefined): Promise<{ access: TokenAccess; isConfirmed: boolean }> {
    const { keeper, missesVoters } = this.#parts;
    const { leader, commitIndex } = keeper.record.status();
    // A mere election is worth waiting for.
    const isCutOff = leader === null && (commitIndex === this.#failedAt || missesVoters());
    let access = isCutOff ? await this.#find(hash) : undefined;
    try {
      if (access === undefined) return { access: await keeper.accessOf(hash), isConfirmed: true };
    } catch (error) {
      if (error instanceof AccessDeniedError) throw error;
      this.#failedAt = commitIndex;
      access = await this.#find(hash);
      if (access === undefined) throw error;
    }
    return { access, isConfirmed: false };
  }

  async #find(hash = ""): Promise<TokenAccess | undefined> {
    const { record, host } = this.#parts.keeper;
    if (!this.#parts.hasRecord()) return undefined;
    const { term, log, commitIndex } = record.inspect();
    const place = `${term} ${log.lastIndex} ${commitIndex}`;
    if (this.#stored?.place !== place) this.#stored = { place, all: this.#read() };
    const given = Buffer.from(hash);
    const all = await this.#stored.all;
    if (hash === "" && all[0]?.token !== anonymous) throw missingToken();
    return all.find(
      ({ token }) =>
        token.hash.length === given.length &&
        timingSafeEqual(Buffer.from(token.hash), given) &&
        !hasExpired(token, host.clock.wall()),
    );
  }

  async #read(): Promise<TokenAccess[]> {
    const { keeper } = this.#parts;
    const table = await storedTokens(keeper.record).catch((error: unknown) => {
      this.#stored = undefined;
      throw error;
    });
    return (keeper.tokensWith(table) ?? [anonymous]).map((token) => new TokenAccess(token));
  }
}
