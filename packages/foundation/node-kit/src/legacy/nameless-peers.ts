// A host of 2.0 cannot name the groups that list an asker. It gives only the hashes of all names that it has ever had.
import type { NodeId } from "@coterie/ports";
import type { Answer, Sender } from "../register/messages.ts";
import type { Stored } from "../register/stored.ts";

/** The hosts whose last answer to `bequestsFrom` was that of 2.0. */
export class NamelessPeers {
  /** Add this to the question. Only 2.0 heeds it there, and answers with a page of hashes. */
  static readonly question: { readonly namesFrom: number } = { namesFrom: 0 };
  readonly #pages: Map<NodeId, Answer & Sender> = new Map();

  /** Whether the page is from 2.0, and so is no answer. */
  take(host: NodeId, page: Answer & Sender): boolean {
    if (page.bequests === undefined) this.#pages.set(host, page);
    else this.#pages.delete(host);
    return this.has(host);
  }

  get size(): number {
    return this.#pages.size;
  }

  has(host: NodeId): boolean {
    return this.#pages.has(host);
  }

  /** Whether this message is from another process, which may run a later release. */
  hasRestarted(host: NodeId, { epoch, mark }: Sender): boolean {
    const page = this.#pages.get(host);
    return page !== undefined && (page.epoch !== epoch || page.mark !== mark);
  }

  /** The warning for a new folder, if one of these hosts may have a group that the folder has not heard of. */
  warning(id: NodeId, stored: Stored): string | undefined {
    const isStrange = (hash: number): boolean => !stored.knows(hash) && stored.nameOf(hash) === undefined;
    const hosts = [...this.#pages].flatMap(([host, { names = [], hasMore }]) =>
      hasMore || names.some(isStrange) ? host : [],
    );
    if (hosts.length === 0) return undefined;
    return `Node ${id} has a new folder, and may lack closed groups of ${hosts.sort().join(", ")}, whose release 2.0 cannot name them. Before you replace another folder, upgrade those nodes on their present folders, or open all your groups on all their members. Otherwise, a closed group may be lost, and begin again empty.`;
  }
}
