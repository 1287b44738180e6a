import { posix } from "node:path";
import { addressOf, type Repository } from "./repository.ts";

/** A Markdown file in a package. */
export interface Page {
  /** The package's folder in the repository, such as `packages/protocols/raft`. */
  readonly directory: string;
  /** The file's path in the package, such as `docs/calls.md`. */
  readonly path: string;
  /** The paths of all files in the package's tarball. */
  readonly packed: readonly string[];
}

/** Matches code first, so that anything in it that resembles a link is skipped. */
const markup = new RegExp(
  [
    /^[ \t]*(?<fence>`{3,}|~{3,})[^`\n]*\n[\s\S]*?^[ \t]*\k<fence>/,
    /(?<ticks>`+)[^`\n].*?\k<ticks>/,
    /(?<bang>!?)\[(?<text>(?:[^[\]`]|`[^`\n]*`|\[[^\]]*\])*)\]\((?<inline>[^)\s]+)(?<title> "[^"]*")?\)/,
    /(?<label>^\[[^\]^]+\]: +)(?<defined>\S+)/,
    /(?<tag><(?:a|img)\b[^<>]*\b(?<attribute>href|src)=")(?<quoted>[^"]+)/,
  ]
    .map((pattern) => pattern.source)
    .join("|"),
  "gm",
);

export const isRelative = (target: string): boolean => !/^([a-z][a-z0-9+.-]*:|#|\/\/)/i.test(target);

/** Returns the target that works in the tarball, or undefined if that requires the repository's address and it is unknown. */
function retarget(
  target: string,
  isPicture: boolean,
  page: Page,
  repository: Repository | undefined,
): string | undefined {
  if (!isRelative(target)) return target;
  const [, file = "", suffix = ""] = /^([^#?]*)(.*)$/.exec(target)!;
  const inPackage = posix.join(posix.dirname(page.path), file).replace(/\/$/, "");
  const isPacked = page.packed.some((path) => `${path}/`.startsWith(`${decodeURI(inPackage)}/`));
  // npm shows the README without the other files of the tarball, so all of its links must be absolute.
  if (isPacked && (page.path !== "README.md" || repository === undefined)) return target;
  return repository && addressOf(repository, posix.join(page.directory, inPackage), isPicture) + suffix;
}

/**
 * Rewrites the relative links that would not work in the published package, so that they lead to the repository. Without a
 * repository, an inline link that leaves the package is replaced by its text.
 */
export function rewriteLinks(markdown: string, page: Page, repository: Repository | undefined): string {
  return markdown.replaceAll(markup, (match: string, ...rest: unknown[]) => {
    const groups = rest.at(-1) as Record<string, string | undefined>;
    const { bang, text = "", inline, title = "", label, defined, tag, attribute, quoted } = groups;
    if (defined !== undefined)
      return (
        label + (retarget(defined, /\.(svg|png|jpe?g|gif|webp)$/.test(defined), page, repository) ?? "#")
      );
    if (quoted !== undefined) return tag + (retarget(quoted, attribute === "src", page, repository) ?? "#");
    if (inline === undefined) return match;
    const target = retarget(inline, bang === "!", page, repository);
    const content = rewriteLinks(text, page, repository);
    return target === undefined ? content : `${bang}[${content}](${target}${title})`;
  });
}
