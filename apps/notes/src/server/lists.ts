import type { DocumentServer } from "@coterie/crdt-sync";
import { ApiError, type ListEntry, type Member, ownerOf, type Role } from "../api.ts";
import type { List } from "../list.ts";
import type { Stored } from "./stored.ts";

/** The members of each private list that is shared. */
export type Shares = Stored<readonly Member[]>;

/** `user` is undefined for a guest. Returns undefined if the user may not open the list. */
export function roleIn(shares: Shares, name: string, user: string | undefined): Role | undefined {
  const owner = ownerOf(name);
  if (owner === undefined) return "writer";
  return owner === user ? "owner" : shares.entries.get(name)?.find((member) => member.user === user)?.role;
}

/** Finds, shares and deletes private lists. */
export class Lists {
  readonly #documents: DocumentServer;
  readonly #shares: Shares;

  constructor(documents: DocumentServer, shares: Shares) {
    this.#documents = documents;
    this.#shares = shares;
  }

  /** The user's own lists (up to 1,000), and then those that others have shared. */
  async of(user: string): Promise<ListEntry[]> {
    const own = (await this.#documents.list({ prefix: `${user}/`, limit: 1_000 })).documents;
    const entries: ListEntry[] = [];
    for (const name of new Set([...own.map(({ name }) => name), ...this.#shares.entries.keys()])) {
      const role = roleIn(this.#shares, name, user);
      if (role === undefined || ownerOf(name) === undefined) continue;
      const title = await this.#documents.use(name, (list) => (list as List).root.title.toString());
      entries.push({ name, title: title.slice(0, 200), role });
    }
    return entries;
  }

  members(name: string, caller: string): readonly Member[] {
    if (ownerOf(name) !== caller) throw new ApiError(403, "Only the list's owner may do this.");
    return this.#shares.entries.get(name) ?? [];
  }

  /** Without a role, withdraws the user's access. Pages that are connected get their new rights at once. */
  async share(name: string, caller: string, user: string, role?: Member["role"]): Promise<void> {
    if (user === caller) throw new ApiError(400, "You own this list. Enter the name of another account.");
    await this.#shares.change((shares) => {
      const members = this.members(name, caller).filter((member) => member.user !== user);
      if (role !== undefined) members.push({ user, role });
      members.sort((a, b) => a.user.localeCompare(b.user));
      if (members.length > 0) shares.set(name, members);
      else shares.delete(name);
    });
    await this.#documents.reauthorize({ document: name, user });
  }

  async delete(name: string, caller: string): Promise<void> {
    this.members(name, caller);
    // The shares go first, so that no share of a deleted list is left after a crash.
    await this.#shares.change((shares) => shares.delete(name));
    await this.#documents.delete(name);
  }
}
