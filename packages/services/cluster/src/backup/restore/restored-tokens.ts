// Decides which tokens a restore brings back. It must not undo a revocation.
import { createHash } from "node:crypto";
import { noTokens, type StoredToken, type TokenTable } from "../../core/token-table.ts";
import type { Branch, Point } from "../format/branches.ts";

/** What a backup tells about the tokens at the end of a branch. */
export interface LatestTokens {
  /** The last table that could be read. Undefined if the cluster has never had tokens. */
  readonly table: TokenTable | undefined;
  /** False if a missing or damaged object may have a later table. */
  readonly isCertain: boolean;
}

export const digestOfTokens = (table: TokenTable | undefined): string =>
  createHash("sha256")
    .update(JSON.stringify(table ?? null))
    .digest("base64url")
    .slice(0, 16);

/** `restored` are the tokens at `point`. Reads at most the segments since the newest base. Throws the bucket's errors. */
export async function latestTokens(
  branch: Branch,
  point: Point,
  restored: TokenTable | undefined,
): Promise<LatestTokens> {
  const { head, last } = branch;
  const digest = head?.number === last ? head.header.tokensDigest : undefined;
  if (digest === digestOfTokens(restored)) return { table: restored, isCertain: true };
  // The segments of a base and the first ones of a branch repeat the table.
  const first = branch.bases.at(-1)?.first ?? head?.header.branch?.first ?? 1;
  const followsPoint = point.branch.id === branch.id && point.number >= first;
  let [table, isCertain] = [followsPoint ? restored : undefined, true];
  for (let next = followsPoint ? point.number + 1 : first; next <= last;)
    try {
      for await (const { header } of branch.archive.segments(next, last)) {
        next++;
        if (header.tokens === undefined) continue;
        [table, isCertain] = [header.tokens, true];
        if (digest === digestOfTokens(table)) return { table, isCertain };
      }
    } catch (error) {
      await branch.noteSegment(next, error);
      [next, isCertain] = [branch.holeUpTo(last) + 1, false];
    }
  return { table, isCertain: isCertain || digest === digestOfTokens(table) };
}

/** A table without created tokens still keeps out the clients that have none. */
export const withoutCreated = (table: TokenTable | undefined): TokenTable | undefined =>
  table && { ...table, created: [] };

/** The restored tokens that are still valid later. A token that was created later is not added, because an intruder may have made it. */
export function stillValid(
  restored: TokenTable | undefined,
  { table, isCertain }: LatestTokens,
): TokenTable | undefined {
  if (restored === undefined && table === undefined) return undefined;
  const [before, after] = [restored ?? noTokens, table ?? noTokens];
  const idOf = ({ name, hash, createdAt }: StoredToken): string => `${name} ${hash} ${createdAt}`;
  const kept = new Set(isCertain ? after.created.map(idOf) : []);
  return {
    created: before.created.filter((token) => kept.has(idOf(token))),
    revoked: [...new Set([...before.revoked, ...after.revoked])],
  };
}

/** The line for the log, if the restore has left out tokens. */
export function droppedTokensText(
  restored: TokenTable | undefined,
  kept: TokenTable | undefined,
  why: string,
): string | undefined {
  const names = (restored?.created ?? [])
    .filter((one) => !kept?.created.includes(one))
    .map(({ name }) => name);
  if (names.length === 0) return undefined;
  const more = names.length > 10 ? ` and ${names.length - 10} more` : "";
  return `The restore leaves out the tokens ${names.slice(0, 10).join(", ")}${more}, because ${why}. Give their clients new tokens. If no token is left, start the node with COTERIE_TOKENS, or call cluster.tokens.create in its program.`;
}
