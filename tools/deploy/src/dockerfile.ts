// Parses the part of Docker's syntax that the repository uses, and refuses the rest.
const keywords = [
  "FROM",
  "ARG",
  "ENV",
  "WORKDIR",
  "USER",
  "COPY",
  "RUN",
  "EXPOSE",
  "ENTRYPOINT",
  "CMD",
] as const;

export interface Instruction {
  readonly keyword: (typeof keywords)[number];
  readonly rest: string;
}

const linesOf = (text: string): string[] =>
  text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"));

function refuse(line: string): never {
  throw new Error(`The trial does not understand "${line}". Add this syntax to tools/deploy/src.`);
}

export function instructionsOf(dockerfile: string): Instruction[] {
  return linesOf(dockerfile).map((line) => {
    const keyword = keywords.find((word) => line.startsWith(`${word} `)) ?? refuse(line);
    if (/\\$|^\w+ (--from=\S+ )?--(?!from=)|^(ARG|ENV|COPY) .*["'*]|^(ENTRYPOINT|CMD) [^[]/.test(line))
      refuse(line);
    return { keyword, rest: line.slice(keyword.length + 1) };
  });
}

/** Unlike in .gitignore, a pattern matches only in the root, unless it begins with two stars. */
export function isIgnored(ignoreFile: string, path: string): boolean {
  return linesOf(ignoreFile).some((line) => {
    const [, anywhere, name] = /^(\*\*\/)?([\w.-]+(?:\/[\w.-]+)*)$/.exec(line) ?? refuse(line);
    return anywhere ? `/${path}/`.includes(`/${name}/`) : `${path}/`.startsWith(`${name}/`);
  });
}
