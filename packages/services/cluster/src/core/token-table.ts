/** A token as the cluster stores it. Only its holder knows its text. */
export interface StoredToken {
  readonly name: string;
  /** The SHA-256 hash of the text, in hexadecimal digits. */
  readonly hash: string;
  readonly scopes: readonly string[];
  readonly createdAt: number;
  readonly expiresAt: number | null;
}

/** The part of the cluster's record that exists once a token was created or revoked. */
export interface TokenTable {
  readonly created: readonly StoredToken[];
  /** The names of the revoked tokens that the nodes' settings may still declare. */
  readonly revoked: readonly string[];
}

/** Each command may be applied twice. */
export type TokenCommand =
  | { readonly type: "addToken"; readonly token: StoredToken }
  /** `createdAt` is null for a declared token. */
  | { readonly type: "revokeToken"; readonly name: string; readonly createdAt: number | null }
  | { readonly type: "restoreTokens"; readonly table: TokenTable };

export type TokenRefusal = "taken" | "full";

export const noTokens: TokenTable = { created: [], revoked: [] };
export const tokensMax = 1_000;
/** The table must fit into the header of a backup. */
const tableBytesMax = 512 * 1024;

export const hasExpired = ({ expiresAt }: Pick<StoredToken, "expiresAt">, now: number): boolean =>
  expiresAt !== null && expiresAt <= now;

/** Returns the table after the command, or the reason why the command changes nothing. */
export function changeTokens(table: TokenTable, command: TokenCommand): TokenTable | TokenRefusal {
  if (command.type === "restoreTokens") return command.table;
  if (command.type === "revokeToken") {
    const { name, createdAt } = command;
    if (createdAt === null) return { ...table, revoked: [...new Set([...table.revoked, name])] };
    const created = table.created.filter((one) => one.name !== name || one.createdAt !== createdAt);
    return { ...table, created };
  }
  const { token } = command;
  const valid = table.created.filter((one) => !hasExpired(one, token.createdAt));
  const rival = valid.find(({ name, hash }) => name === token.name || hash === token.hash);
  if (rival) return rival.name === token.name && rival.hash === token.hash ? table : "taken";
  const next = { ...table, created: [...valid, token] };
  const bytes = new TextEncoder().encode(JSON.stringify(next)).length;
  return valid.length >= tokensMax || bytes > tableBytesMax ? "full" : next;
}
