import type { KeyRange } from "@coterie/store/internal/face";
import * as errors from "../etcd-errors.ts";
import { rangeOfKey } from "../key-range.ts";
import { type Accounts, permissions, root } from "./accounts.ts";

/** The permissions of one caller. If a permission is missing, the `require` methods throw an error with etcd's text. */
export class Rights {
  readonly #accounts: Accounts;
  readonly #name: string | undefined;
  #readable: readonly KeyRange[] | undefined;
  #writable: readonly KeyRange[] | undefined;

  constructor(accounts: Accounts, name: string | undefined) {
    this.#accounts = accounts;
    this.#name = name;
  }

  get #isRoot(): boolean {
    return this.#accounts.users.get(this.#name!)?.roles.includes(root) ?? false;
  }

  requireRead(keys: KeyRange): void {
    if (!this.#needsPermission()) return;
    this.#readable ??= this.#granted(permissions.read);
    if (!covers(this.#readable, keys)) throw errors.denied();
  }

  requireWrite(keys: KeyRange): void {
    if (!this.#needsPermission()) return;
    this.#writable ??= this.#granted(permissions.write);
    if (!covers(this.#writable, keys)) throw errors.denied();
  }

  /** Whether the caller has access to all keys. If so, the keys of a lease, which may be many, need not be checked. */
  get hasFullAccess(): boolean {
    return !this.#accounts.isEnabled || this.#isRoot;
  }

  /** Requires a login, if authentication is on. */
  requireLogin(): void {
    this.#needsPermission();
  }

  /** Requires the root role. It is needed to change users and members, and for maintenance. */
  requireRoot(): void {
    if (this.#needsPermission()) throw errors.denied();
  }

  /** Requires the root role, unless users ask for their own account or for one of their own roles. */
  requireOwn(user: string, role?: string): void {
    const isOwn =
      role === undefined
        ? user === this.#name
        : this.#accounts.users.get(this.#name ?? "")?.roles.includes(role);
    if (!isOwn) this.requireRoot();
  }

  /** Whether the caller's permissions must be checked. */
  #needsPermission(): boolean {
    if (!this.#accounts.isEnabled) return false;
    if (this.#name === undefined) throw errors.userEmpty();
    return !this.#isRoot;
  }

  /** The key ranges with this permission, sorted and merged. */
  #granted(type: typeof permissions.read | typeof permissions.write): readonly KeyRange[] {
    const { users, roles } = this.#accounts;
    const granted = (users.get(this.#name!)?.roles ?? [])
      .flatMap((role) => roles.get(role) ?? [])
      .filter((one) => one.type === type || one.type === permissions.readWrite)
      .map(({ key, end }) => rangeOfKey(key, end))
      .sort((a, b) => (a.from < b.from ? -1 : a.from > b.from ? 1 : 0));
    const joined: KeyRange[] = [];
    for (const { from, to } of granted) {
      const last = joined.at(-1);
      if (last === undefined || (last.to !== null && last.to < from)) joined.push({ from, to });
      else if (last.to !== null && (to === null || to > last.to))
        joined[joined.length - 1] = { from: last.from, to };
    }
    return joined;
  }
}

function covers(granted: readonly KeyRange[], { from, to }: KeyRange): boolean {
  return granted.some((one) => one.from <= from && (one.to === null || (to !== null && to <= one.to)));
}
