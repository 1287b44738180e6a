// Compares the table of environment variables with the code. command-line.ts runs this check.

/** The variables of Coterie and of AWS that these source files use. A name in a comment or inside a message does not count. */
export function variablesIn(sources: readonly string[]): Set<string> {
  const code = sources.join("\n").replaceAll(/^[ \t]*(?:\/\/|\/?\*).*/gm, "");
  const all = (pattern: RegExp, text: string = code): string[] =>
    Array.from(text.matchAll(pattern), ([, name]) => name!);
  const errorCodes = all(/\bcode(?:: string)? = "(COTERIE_\w+)"/g);
  // openCluster lists its variables without the prefix.
  const listed = all(/"([A-Z_]+)"/g, all(/^const variables = \[([^\]]*)\]/gm).join());
  const names = [
    ...all(/\benv\??\.((?:COTERIE|AWS)_\w+)/g),
    ...all(/"((?:COTERIE|AWS)_\w+)"/g),
    ...all(/, (COTERIE_\w+): /g),
    ...listed.map((name) => `COTERIE_${name}`),
  ];
  return new Set(names.filter((name) => !errorCodes.includes(name)));
}

/** Each variable in use needs a row, and the page may name no other. */
export function variableProblems(page: string, used: ReadonlySet<string>): string[] {
  const namesIn = (text: string): string[] => [...new Set(text.match(/\b(?:COTERIE|AWS)_\w+/g))];
  const rows = namesIn(page.match(/^\|[^|]*/gm)?.join() ?? "");
  return [
    ...[...used].filter((name) => !rows.includes(name)).map((name) => `has no row for ${name}`),
    ...namesIn(page)
      .filter((name) => !used.has(name))
      .map((name) => `names ${name}, which the code does not use`),
  ];
}
