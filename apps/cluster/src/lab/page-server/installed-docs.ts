// The documents that come with the packages. An installation has no other documentation.
import { existsSync, readdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, extname, join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { Marked } from "marked";

/** The packages' documents, and the kinds of files to which they link. */
const extensions: ReadonlySet<string> = new Set([".md", ".svg", ".png", ".ts", ".proto"]);

const folderWith = (module: string): string => dirname(fileURLToPath(import.meta.resolve(module)));

/** The folder with the packages. In an installation from git they have no package.json, and their modules are at the top. */
function packagesFolder(): string {
  try {
    const parent = dirname(folderWith("@coterie/cluster/package.json"));
    return basename(parent) === "services" ? dirname(parent) : parent;
  } catch {
    return dirname(folderWith("@coterie/cluster"));
  }
}

const foldersIn = (parent: string): string[] =>
  readdirSync(parent, { withFileTypes: true })
    .filter((entry) => !entry.isFile())
    .map(({ name }) => join(parent, name));

/** The packages' folders by name. Installed packages are side by side, and a clone has a folder for each group of them. */
function packageFolders(): Map<string, string> {
  const top = foldersIn(packagesFolder());
  const folders = top.some((folder) => basename(folder) === "services") ? top.flatMap(foldersIn) : top;
  return new Map(folders.map((folder) => [basename(folder), folder]));
}

function folderOf(name: string): string | undefined {
  try {
    return folderWith(`@coterie/${name}/package.json`);
  } catch {
    return packageFolders().get(name);
  }
}

const staysInside = (path: string): boolean =>
  path.split(/[\\/]/).every((part) => part !== ".." && part !== "node_modules");

/** The file for `PACKAGE/FILE`, if it exists and may be served. */
function packageFile(path: string): string | undefined {
  const [, name, inside = ""] = /^([a-z-]+)\/(.+)$/.exec(path) ?? [];
  if (name === undefined || !staysInside(path) || !extensions.has(extname(path))) return undefined;
  const folder = folderOf(name);
  return folder && existsSync(join(folder, inside)) ? join(folder, inside) : undefined;
}

function listOfPackages(): string {
  const links = [...packageFolders().keys()]
    .sort()
    .filter((name) => packageFile(`${name}/README.md`))
    .map((name) => `- [@coterie/${name}](${name}/README.md)`);
  return `# Documentation

These are the manuals of the installed packages. For the playground and the guides, run \`npm start\` in a clone of Coterie's
repository.

${links.join("\n")}`;
}

/**
 * Points links and pictures at the served files, whose addresses name no group. The links of a published README lead to the
 * repository, and those of a clone lead through the groups' folders.
 */
export function withLocalLinks(path: string, markdown: string): string {
  const links = /https:\/\/[^\s)]+\/(?:blob|raw)\/[0-9a-f]{40}\/([^\s)#"]+)|(?<=\]\()\.\.\/[^\s)#]+/g;
  return markdown.replaceAll(links, (link, published: string | undefined) => {
    const inRepository = published ?? posix.join("packages/group", posix.dirname(path), link);
    const file = /^packages\/[a-z]+\/(.+)/.exec(inRepository)?.[1];
    const isServed = file !== undefined && (packageFile(file) ?? packageFile(posix.join(file, "README.md")));
    return isServed ? posix.relative(posix.dirname(path), file) || "." : link;
  });
}

function pageOf(path: string, markdown: string): string {
  const anchors = new Set<string>();
  const marked = new Marked({
    renderer: {
      // The documents link to the anchors that GitHub gives to headings.
      heading({ depth, tokens }) {
        const text = this.parser.parseInline(tokens);
        const slug = text
          .toLowerCase()
          .replaceAll(/<.*?>|&#?\w+;|[^\p{L}\p{N} _-]/gu, "")
          .replaceAll(" ", "-");
        let anchor = slug;
        for (let i = 1; anchors.has(anchor); i++) anchor = `${slug}-${i}`;
        anchors.add(anchor);
        return `<h${depth} id="${anchor}">${text}</h${depth}>\n`;
      },
      // The page's policy allows no pictures from other servers.
      image({ href, tokens }) {
        return packageFile(posix.join(posix.dirname(path), href)) ? false : this.parser.parseInline(tokens);
      },
      // Links to files that are not served, such as the guides, become plain text.
      link({ href, tokens }) {
        if (/^(https?:|#)/.test(href)) return false;
        const target = posix.join(posix.dirname(path), href.split("#")[0]!);
        if (packageFile(target)) return false;
        const readme = posix.join(target, "README.md");
        const text = this.parser.parseInline(tokens);
        return packageFile(readme) ? `<a href="/docs/${readme}">${text}</a>` : text;
      },
    },
  });
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${path ? `@coterie/${path.split("/")[0]}` : "Coterie"}</title>
<link rel="icon" href="/page/icon.svg">
<link rel="stylesheet" href="/page/style.css">
</head>
<body class="docs">
<p><a href="/">Coterie</a> · <a href="/docs/">Documentation</a></p>
${marked.parse(withLocalLinks(path, markdown), { async: false })}
</body>
</html>
`;
}

/** The file `PACKAGE/FILE`, with Markdown as a page. The empty path is the list of packages. */
export async function installedDocument(path: string): Promise<Buffer | string | undefined> {
  if (path === "") return pageOf(path, listOfPackages());
  const file = packageFile(path);
  const body = file && (await readFile(file).catch(() => undefined));
  return body && path.endsWith(".md") ? pageOf(path, body.toString()) : body;
}
