const token =
  /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|\?\d*|[:@#]?[\w$\x80-\uffff]+|[^\s;]/g;

/** Splits SQL into its tokens, without comments and semicolons. */
export function tokensOf(text: string): string[] {
  return (text.match(token) ?? []).filter((one) => !one.startsWith("--") && !one.startsWith("/*"));
}
