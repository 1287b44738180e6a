/** In 1.x, all clients without an account shared the database that `keep` names, and tagged each entry with its user. */
import { BrowserStore, type Entry } from "../client/browser-store.ts";
import type { KeptDocument } from "../client/interface.ts";

/** The name that `authorize` has given to the entry's writer, which may be empty. Undefined if no `authorize` was asked. */
const ownerOf = (entry: Entry): string | undefined => (entry as { user?: string | null }).user ?? undefined;

/** An entry without a name goes to the first user who is granted access. */
const mayBelongTo = (entry: Entry, user: string): boolean => user === (ownerOf(entry) || user);

/** Moves the copies of 1.x to the database of a client's account. */
export class SharedCopies {
  /** The last user that the server has named for this client. */
  user: string | undefined;
  /** Undefined if the browser has no such database. */
  readonly #old: Promise<BrowserStore | undefined>;
  readonly #own: BrowserStore;
  readonly #isSignedIn: boolean;
  /** The keys of the old entries that this client has copied. */
  readonly #copied = new Set<number>();
  /** Counts the calls of `delete`, which must not be undone by an import that has begun. */
  #deletions = 0;

  constructor(keep: string, server: string, own: BrowserStore, isSignedIn: boolean) {
    this.#own = own;
    this.#isSignedIn = isSignedIn;
    const open = (): BrowserStore => new BrowserStore(keep, server, () => this.#copied.clear());
    // Opening a database would create it.
    this.#old = (async () =>
      (await indexedDB.databases()).some(({ name }) => name === keep) ? open() : undefined)().catch(open);
  }

  /**
   * Resolves with whether a document has old entries. Without sign-in, a copy that no `authorize` has guarded opens offline. It stays in the old
   * database until the server grants access, because it may belong to a user who has yet to sign in.
   */
  prepare(document: string): Promise<boolean> {
    return this.#import(document, undefined);
  }

  /** Moves the entries that belong to no other user. Call it once the server has granted `user` access to the document. */
  async claim(document: string, user: string): Promise<void> {
    this.user = user;
    await this.#import(document, user);
  }

  /** Lists the copies that are known to be this client's. */
  list(): Promise<KeptDocument[]> {
    return this.#list((entry) => this.#isOwn(entry));
  }

  /** Lists the copies that the server may grant to this client. An entry without a server waits until a server opens it. */
  listClaimable(): Promise<KeptDocument[]> {
    return this.#list(
      (entry) => entry.server !== undefined && (this.user === undefined || mayBelongTo(entry, this.user)),
    );
  }

  async delete(document?: string): Promise<void> {
    this.#deletions++;
    await (await this.#old)?.delete(document, (entry) => this.#isOwn(entry)).catch(() => {});
  }

  async close(): Promise<void> {
    await (await this.#old)?.close();
  }

  #isOwn(entry: Entry): boolean {
    const owner = ownerOf(entry);
    return owner === undefined ? !this.#isSignedIn : owner === this.user;
  }

  async #list(isSelected: (entry: Entry) => boolean): Promise<KeptDocument[]> {
    return (await (await this.#old)?.list(isSelected).catch(() => [])) ?? [];
  }

  /** Never rejects. After a failure, the entries stay for the next opening. */
  async #import(document: string, user: string | undefined): Promise<boolean> {
    const deletions = this.#deletions;
    const old = await this.#old;
    const all = (await old?.load(document).catch(() => [])) ?? [];
    const isUnguarded = !this.#isSignedIn && all.every((entry) => ownerOf(entry) === undefined);
    const own = all.filter((entry) => (user === undefined ? isUnguarded : mayBelongTo(entry, user)));
    if (own.length === 0) return all.length > 0;
    try {
      const fresh = own.filter(({ key }) => !this.#copied.has(key));
      await this.#own.addAll(fresh, () => deletions === this.#deletions);
      for (const { key } of fresh) this.#copied.add(key);
      await old!.remove(own.filter(({ server }) => user !== undefined || server === undefined));
    } catch {
      // The disk may be full.
    }
    return true;
  }
}
