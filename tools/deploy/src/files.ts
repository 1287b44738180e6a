// Finds the repository's container files by their content, also in the manual, so that no trial misses a new one.
import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

export const root: string = join(import.meta.dirname, "../../..");

export interface ContainerFile {
  /** The path from the repository's root. For a code block, it is the path of the page. */
  readonly path: string;
  readonly text: string;
}

const generated = /^(\..*|node_modules|dist|out|out-tsc|data|secrets)$/;

function filesIn(folder: string): ContainerFile[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (entry.isDirectory()) return generated.test(entry.name) ? [] : filesIn(path);
    if (!/(Dockerfile|\.ya?ml|\.md)$/.test(path)) return [];
    const text = readFileSync(join(root, path), "utf8");
    if (!path.endsWith(".md")) return [{ path, text }];
    const blocks = text.matchAll(/^```(?:ya?ml|dockerfile)\b.*?\n(.*?)^```/gms);
    return [...blocks].map(([, block]) => ({ path, text: block! }));
  });
}

const all = filesIn("");
export const dockerfiles: readonly ContainerFile[] = all.filter(({ text }) => /^FROM /m.test(text));
export const composeFiles: readonly ContainerFile[] = all.filter(({ text }) => /^services:/m.test(text));
export const manifestFiles: readonly ContainerFile[] = all.filter(({ text }) => /^apiVersion:/m.test(text));
