import type { ReadOptions } from "@coterie/log-engine";
import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { FileAcl } from "../core/machine.ts";
import { everyone, listsFolder } from "../core/rights.ts";
import type { Acl } from "../core/state.ts";
import { DeniedError, refusalOf } from "../errors.ts";
import { type CoordinationLog, checkAcl, checkOptionNames, checkPath, checkRevision } from "../options.ts";
import type { FileTree } from "./files.ts";

/**
 * Access rights to files. An ACL names up to three lists, which are files in `/acl` with names of nodes. `*` in a list, or in
 * place of a list, means every node. New files inherit the ACL of their folder.
 */
export interface Rights {
  /** The ACL of a file, or the ACL that a new file would inherit. `revision` is the ACL's revision; 0 if it is inherited. */
  get(path: string, options?: ReadOptions): Promise<FileAcl>;
  /** Replaces the ACL of a file, and creates the file if it does not exist. Existing children keep their ACLs. */
  set(
    path: string,
    acl: Acl,
    options?: Wait & {
      /** The required revision of the ACL; 0: the ACL must be inherited. Default: any revision. */
      readonly ifRevision?: number | undefined;
    },
  ): Promise<{ readonly revision: number }>;
}

export class FileRights implements Rights {
  readonly #log: CoordinationLog;
  readonly #files: FileTree;

  constructor(log: CoordinationLog, files: FileTree) {
    this.#log = log;
    this.#files = files;
  }

  async get(path: string, options: ReadOptions = {}): Promise<FileAcl> {
    checkOptionNames("rights.get", options);
    checkPath(path);
    return (await this.#log.read({ type: "acl", path }, options)) as FileAcl;
  }

  async set(
    path: string,
    acl: Acl,
    options: Parameters<Rights["set"]>[2] = {},
  ): Promise<{ revision: number }> {
    checkOptionNames("rights.set", options);
    const { ifRevision: expected, ...wait } = options;
    checkPath(path);
    checkAcl(acl);
    checkRevision("ifRevision", expected);
    await this.#checkLists(acl, wait);
    // Waits until clients have dropped cached files that they may no longer read.
    const command = { type: "acl", path, acl, expected } as const;
    const result = await this.#files.change([path, listsFolder], false, wait, () => command);
    if ("aclRevision" in result) return { revision: result.aclRevision };
    throw refusalOf({ path, expected, holding: undefined }, result);
  }

  /** Checks that the ACL's lists exist. A missing list grants nothing, and is most likely the name of a node by mistake. */
  async #checkLists(acl: Acl, wait: Wait): Promise<void> {
    for (const list of new Set(
      Object.values(acl).filter((name) => name !== undefined && name !== everyone),
    )) {
      const path = `${listsFolder}/${list}`;
      // A node may have the right to change the ACL, but not to read the lists.
      const found = await this.#files.read(path, wait).catch((error) => {
        if (error instanceof DeniedError) return undefined;
        throw error;
      });
      if (found === null)
        throw new OptionError(
          `The list ${list} does not exist: first write the names of its nodes to ${path}.`,
        );
    }
  }
}
