import { posix } from "node:path";

/** Where the published files can be read on the web. */
export interface Repository {
  /** For example `https://github.com/OWNER/NAME`. */
  readonly url: string;
  /** Links lead to this commit, so that they stay valid when files move. */
  readonly commit: string;
}

/** Stands in for the repository in tarballs that are only checked or rehearsed. The domain is reserved for such uses. */
export const placeholderUrl = "https://example.invalid/owner/coterie";

/** Validates and normalizes the value of COTERIE_REPOSITORY. Returns undefined if it is not set. */
export function repositoryUrl(setting: string | undefined): string | undefined {
  if (setting === undefined || setting.trim() === "") return undefined;
  const url = setting.trim().replace(/(\.git)?\/*$/, "");
  // The pattern excludes credentials, which would be published. For the same reason, the error does not quote the value.
  if (!/^https:\/\/[\w.-]+(:\d+)?\/[\w.-]+\/[\w.-]+$/.test(url))
    throw new Error("COTERIE_REPOSITORY must have the form https://github.com/OWNER/NAME");
  return url;
}

/** The fields of package.json that refer to the repository. `directory` is the package's folder, such as `packages/protocols/raft`. */
export function repositoryFields({ url }: Repository, directory: string): Record<string, unknown> {
  return {
    homepage: `${url}/tree/HEAD/${directory}#readme`,
    bugs: { url: `${url}/issues` },
    repository: { type: "git", url: `git+${url}.git`, directory },
  };
}

/** The address of a file's or folder's page, or of a picture's content. GitHub redirects `blob` to `tree` for folders. */
export function addressOf({ url, commit }: Repository, path: string, isPicture: boolean): string {
  return `${url}/${posix.join(isPicture ? "raw" : "blob", commit, path)}`;
}
