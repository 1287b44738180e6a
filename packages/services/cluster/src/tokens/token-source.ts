import { readFileSync } from "node:fs";
import { plainValue } from "@coterie/options";
import { ClusterOptionError } from "../errors.ts";

type TokenFunction = (call: { readonly signal: AbortSignal }) => string | Promise<string>;

/** Where a client gets its token. */
export interface TokenSource {
  /** For messages. */
  readonly name: string;
  /** A token that never changes. */
  readonly text?: string | undefined;
  readonly read?: TokenFunction;
  readonly isFile?: boolean;
}

/** Takes the option `token`, or else the variables. Throws `ClusterOptionError`. */
export function tokenSourceOf(option: string | TokenFunction | undefined): TokenSource {
  if (typeof option === "function") return { name: "the token's function", read: option };
  const name = "token (COTERIE_TOKEN)";
  const text = option ?? (plainValue(process.env.COTERIE_TOKEN ?? "") || undefined);
  if (text !== undefined) return { name, text: checkedToken(text, name) };
  const path = plainValue(process.env.COTERIE_TOKEN_FILE ?? "");
  return path === "" ? { name } : { name: "COTERIE_TOKEN_FILE", isFile: true, read: () => tokenIn(path) };
}

/** Throws `ClusterOptionError`, which does not quote the value. */
export function checkedToken(value: unknown, what: string): string {
  if (typeof value === "string" && /^[!-~]+$/.test(value)) return value;
  throw new ClusterOptionError(`${what} must be the text of a token, without spaces.`);
}

/** The errors leave out the path, which may be a token by mistake. */
async function tokenIn(path: string): Promise<string> {
  let text: string;
  try {
    // An asynchronous read would wait while the application fills Node's thread pool.
    text = readFileSync(path, "utf8");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new ClusterOptionError(
      `COTERIE_TOKEN_FILE must be the path of a file that this process can read (${code}).`,
    );
  }
  return checkedToken(text.trim(), "The content of COTERIE_TOKEN_FILE");
}
