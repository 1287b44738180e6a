/** The root of the repository. */
export const root: string;

/** The folders in `packages` that group the packages. They are also the layers, from bottom to top. */
export const groups: readonly string[];

/** Each package's folder in the repository, sorted by its short name: `raft` is in `packages/protocols/raft`. */
export function packageFolders(workspace?: string): Map<string, string>;

/** The folders of all apps, packages and tools in the repository, such as `apps/docs`. */
export function projectFolders(): string[];

/** The absolute path of a package's folder, or of a file in it. Throws if no package has this short name. */
export function packagePath(name: string, ...inside: string[]): string;

/** Whether an entry point, such as `./internal` or `@coterie/store/internal`, is only for our own packages. */
export function isInternal(entry: string): boolean;

/** Parses a package.json without the entry `./test/*`, which only the tests of this repository import. */
export function publishedManifest(text: string): unknown;
