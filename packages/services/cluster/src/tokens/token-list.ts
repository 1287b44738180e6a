// Reads tokens and their scopes from a text. A token without scopes allows everything, so no other word may pass for a token.
import { splitList } from "@coterie/options";
import { ClusterOptionError } from "../errors.ts";
import { allScope, parseScope } from "./token-scopes.ts";

export const tokensSetting = "gateway.tokens (COTERIE_TOKENS)";

interface Entry {
  readonly token: string;
  /** The characters between the previous word and the token. */
  readonly gap: string;
  readonly scopes: string[];
}

const separator = /[,;\r\n]/;
const scopeWithoutColons = /^[a-z]+[\W_](?:read|add|write)(?:[\W_]|$)/i;

/** The tokens of a text, each with the scopes that follow it. */
export const tokensIn = (text: string): { readonly token: string; readonly scopes?: readonly string[] }[] =>
  entriesIn(text).map(({ token, scopes }) => ({ token, ...(scopes.length > 0 && { scopes }) }));

/** Checks the texts together, because a program may have split one list. Throws `ClusterOptionError`, which never quotes a token. */
export function refuseStrayWords(texts: readonly string[]): void {
  const entries = texts.flatMap(entriesIn);
  if (entries.length === 0 && texts.join().includes("#"))
    throw new ClusterOptionError(
      `${tokensSetting} has no token, because # begins a comment. Use a token without #, or remove the setting.`,
    );
  for (const [i, { scopes }] of entries.entries()) {
    const which = `Token ${i + 1} in ${tokensSetting}`;
    if (scopes.indexOf(allScope) > 0)
      throw new ClusterOptionError(
        `${which} has the scope all after another scope, and would allow everything. Remove all, or the other scopes.`,
      );
    if (isStrayWord(entries, i))
      throw new ClusterOptionError(
        `${which} reads like a name or a part of a scope, so others could guess it. Give each name its own scope, as in "TOKEN jobs:write:mail jobs:write:report". If it is a token, put it on its own line, followed by its scopes or by all.`,
      );
  }
}

function entriesIn(text: string): Entry[] {
  const entries: Entry[] = [];
  let end = 0;
  for (const word of splitList(text)) {
    const start = text.indexOf(word, end);
    const last = entries.at(-1);
    if (last && (word.includes(":") || word === allScope)) last.scopes.push(word);
    else entries.push({ token: word, gap: last ? text.slice(end, start) : "\n", scopes: [] });
    end = start + word.length;
  }
  return entries;
}

/** Whether a word in the place of a token is more likely a second prefix, a misspelled scope, or the label of a token. */
function isStrayWord(entries: readonly Entry[], i: number): boolean {
  const [previous, { token, gap, scopes }, next] = [entries[i - 1], entries[i]!, entries[i + 1]];
  const hasScopes = scopes.length > 0;
  if (scopes[0] === allScope || (hasScopes && gap.includes("\n"))) return false;
  const scopeBefore = previous?.scopes.at(-1) ?? allScope;
  const { prefix = "" } = parseScope(scopeBefore);
  // Ids look random, but a second id resembles the first.
  if (prefix !== "" && shapeOf(prefix) === shapeOf(token)) return true;
  const continuesScope = prefix !== "" && !hasScopes && !gap.includes("\n");
  const isId = continuesScope && readsLikeId(token) && !readsLikeId(previous!.token);
  if (!isId && !readsLikeName(token)) return false;
  if (prefix !== "" || !separator.test(gap)) return true;
  if (hasScopes) return false;
  if (previous && (scopeBefore !== allScope || scopeWithoutColons.test(token))) return true;
  return next !== undefined && !separator.test(next.gap);
}

/** Whether a text has several short parts in lower case, as `tenant-5f3a9c1e7b2d` has. A UUID may be a token. */
const readsLikeId = (text: string): boolean =>
  /^(?:[a-z\d]{0,16}[-_./])+[a-z\d]{0,16}$/.test(text) && /[^\da-f-]/.test(text);

const shapeOf = (text: string): string => text.replaceAll(/[a-z\d]/gi, "x");

/** Whether a text is surely made up. `readsLikeName` also holds for up to one in seven short random texts. */
export function consistsOfWords(text: string): boolean {
  if (!readsLikeName(text)) return false;
  // Such a word may also be the label of a random text.
  const rest = text.replaceAll(/token|secret|password|changeme/gi, "");
  if (rest !== text && rest.length < 16) return true;
  const parts = text.split(/[\W_]|(?<=[a-z]{3})(?=[A-Z][a-z]{3})/);
  // More words than these are a passphrase.
  return (
    parts.length > 1 &&
    parts.length <= 5 &&
    parts.every((part) => /^(?:[A-Z]?[a-z]{1,12}|[A-Z]{1,12})?\d{0,4}$/.test(part))
  );
}

/** Whether a text consists mostly of words, as `send-welcome-email` and `exportPDFReport2` do. */
export function readsLikeName(text: string): boolean {
  if (/[\da-f]{16}|^[\da-f-]+$/i.test(text)) return false;
  const hasOneCase = text === text.toLowerCase() || text === text.toUpperCase();
  const parts = text.split(/[\W_]/);
  if (hasOneCase && parts.length > 1 && parts.every((part) => /^[a-z]{0,12}(?:\d+[a-z]{0,3})?$/i.test(part)))
    return true;
  const words = (
    (hasOneCase ? text.toLowerCase() : text).match(
      /[A-Z][a-z]{2,}|(?:To|By|Id|Of|On|In|Up)(?![a-z])|[a-z]{3,}/g,
    ) ?? []
  )
    .filter((word) => /[aeiouy]/i.test(word) && !/[^aeiouy]{6}|q[^ul]|j[^aeious]/i.test(word))
    .join("");
  const count = (letters: RegExp, within: string): number => within.match(letters)?.length ?? 0;
  return (
    count(/\d+[a-z]/gi, text) <= 1 &&
    words.length >= 0.58 * count(/[a-z]/gi, text) &&
    count(/[aeiouy]/gi, words) >= 0.22 * words.length
  );
}
