// PostgreSQL does not list custom settings, so the definitions of functions must show which ones they can change.
import { textOf, tokensOf } from "../sql-tokens.ts";
import type { Ask } from "./finish-prepared.ts";
import { changesInBody } from "./setting-changes.ts";

/** Lower ids belong to the server's own objects. A body in standard SQL is not stored as text. */
const bodies = `SELECT CASE prosrc WHEN '' THEN pg_catalog.pg_get_functiondef(oid) ELSE prosrc END AS body
  FROM pg_catalog.pg_proc WHERE oid >= 16384 AND prokind <> 'a'`;
const policies = `SELECT concat(pg_catalog.pg_get_expr(polqual, polrelid), ' ', pg_catalog.pg_get_expr(polwithcheck, polrelid))
  FROM pg_catalog.pg_policy`;
const setters = `SELECT DISTINCT body FROM (${bodies}) AS one WHERE body ~* 'set_config|set[[:space:]]+local'`;
const readers = `SELECT DISTINCT body FROM (${bodies} UNION ALL ${policies}) AS one WHERE body ~* 'current_setting'`;

const isName = (name: string): boolean => /^[a-z_][\w$]*(?:\.[a-z_][\w$]*)*$/i.test(name);
const isCustom = (name: string): boolean => name.length <= 128 && name.includes(".") && isName(name);
const argumentsMax = 100;

/** Returns the local settings that the functions and triggers of a statement may change. */
export type FunctionSettings = (text: string, values: readonly unknown[] | undefined) => readonly string[];

export async function readFunctionSettings(ask: Ask): Promise<FunctionSettings> {
  const read = async (query: string): Promise<string[]> => (await ask(query)).rows.map(({ body }) => body);
  const set = (await read(setters)).flatMap(changesInBody).map(({ name }) => name ?? "");
  if (set.every(isName)) return () => set;
  // A function computes a name. It may be one that the database reads, or that the statement passes.
  const used = (await read(readers))
    .flatMap((body) => [...body.matchAll(/current_setting\s*\(\s*'+([^']+)'/gi)])
    .map(([, name]) => name!.toLowerCase());
  const known = [...set.filter(isName), ...used.filter(isCustom), "search_path", "role"];
  return (text, values) => {
    const strings = tokensOf(text, "postgres", values).filter((token) => typeof token === "object");
    const passed = strings.map((token) => textOf(token).toLowerCase()).filter(isCustom);
    return [...known, ...passed.slice(0, argumentsMax)];
  };
}
