import { asRunningWork } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { Page, Store } from "@coterie/store";
import { nodesPrefix } from "../../core/keys.ts";
import { encodeMember, type Member } from "../../core/placement.ts";
import { shares } from "../../core/storage/reserve-shares.ts";
import type { Listed, Listing, Roster } from "../wiring.ts";

/** The list of the processes that run objects, in a node's store. */
export class StoredRoster implements Roster {
  readonly #store: Store;
  readonly #prefix: string;

  constructor(store: Store, prefix: string) {
    this.#store = store;
    this.#prefix = nodesPrefix(prefix);
  }

  async read(_known: number, wait: Wait): Promise<Listing> {
    const entries: Listed[] = [];
    let page: Page = await this.#store.range({ prefix: this.#prefix }, wait);
    for (const { revision } = page; ; page = await this.#store.range(page.rest, { ...wait, revision })) {
      for (const entry of page.entries) entries.push(this.#listed(entry.key, entry.value, entry.revision));
      if (page.rest === null) return { isWhole: true, revision, entries };
    }
  }

  async *follow(known: number, signal: AbortSignal): AsyncIterable<Listing> {
    const changes = this.#store.watch({ prefix: this.#prefix }, { from: known + 1, signal });
    const entries: Listed[] = [];
    for await (const { key, entry, revision, more } of changes) {
      entries.push(this.#listed(key, entry?.value ?? "", revision));
      if (!more) yield { isWhole: false, revision, entries: entries.splice(0) };
    }
  }

  async register(member: Member, lease: number, wait: Wait): Promise<number> {
    const put = { put: this.#prefix + member.id, value: encodeMember(member), lease: { id: lease } };
    return (await asRunningWork(() => this.#store.txn({ do: [put] }, wait), shares.whole)).revision;
  }

  #listed(key: string, value: string, revision: number): Listed {
    return { id: key.slice(this.#prefix.length), value, revision };
  }
}
