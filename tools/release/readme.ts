export interface Example {
  readonly language: "ts" | "js";
  readonly code: string;
  /** The fixture of tools/e2e/doc-examples that the example needs, such as a cluster for a client. */
  readonly fixture?: string;
}

/** The first `ts` or `js` block of a README that runs alone, or else the first with a fixture; undefined when there is none. */
export function firstExample(markdown: string): Example | undefined {
  const [, language, code] = /^```(ts|js)[ \t]*\r?\n([\s\S]*?)^```[ \t]*$/m.exec(markdown) ?? [];
  if (code !== undefined) return { language: language as Example["language"], code };
  const found = /^```(ts|js) with=(\S+)\r?\n([\s\S]*?)^```[ \t]*$/m.exec(markdown);
  return found
    ? { language: found[1] as Example["language"], fixture: found[2]!, code: found[3]! }
    : undefined;
}

/** The packages in the first `npm install` line of a README. */
export function installedPackages(markdown: string): string[] {
  const line = /^npm install (.+)$/m.exec(markdown)?.[1] ?? "";
  return line.split(/\s+/).filter((word) => word !== "" && !word.startsWith("-"));
}
