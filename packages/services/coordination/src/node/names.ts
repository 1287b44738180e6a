import type { NodeId, Wait } from "@coterie/host";
import type { ReadOptions } from "@coterie/log-engine";
import { insist } from "@coterie/service-blocks/internal";
import type { Content } from "../core/state.ts";
import { EphemeralError } from "../errors.ts";
import type { Files } from "../files.ts";
import { isWorthRepeating, removeLater } from "./remove-later.ts";

/** Service discovery: nodes are found while they are running. */
export interface Names {
  /**
   * Registers this node's address for a service, until the result is disposed of or the node stops. If only the node's session
   * has ended, the address is registered again automatically.
   */
  register(service: string, address: Content, wait?: Wait): Promise<AsyncDisposable>;
  /** The nodes that offer a service, with their addresses. */
  find(service: string, options?: ReadOptions): Promise<ReadonlyMap<NodeId, Content>>;
  /** Yields the nodes of a service immediately, and again after each change. */
  watch(service: string, options?: Pick<Wait, "signal">): AsyncIterable<ReadonlyMap<NodeId, Content>>;
}

const folder = "/services";

/** Services as ephemeral files: `/services/NAME/NODE` contains the address. */
export class ServiceNames implements Names {
  readonly #id: NodeId;
  readonly #files: Files;
  readonly #registered: Map<string, Content> = new Map();

  constructor(id: NodeId, files: Files) {
    this.#id = id;
    this.#files = files;
  }

  async register(service: string, address: Content, wait: Wait = {}): Promise<AsyncDisposable> {
    const path = `${folder}/${service}/${this.#id}`;
    const before = this.#registered.get(path);
    this.#registered.set(path, address);
    try {
      await this.#write(path, address, wait);
    } catch (error) {
      // The file may still be written after an abort or a timeout, but the caller cannot dispose of this registration.
      if (before === undefined) {
        this.#registered.delete(path);
        void removeLater(this.#files, path, () => this.#registered.has(path));
      } else {
        this.#registered.set(path, before);
        void this.#registerAgain(path, before);
      }
      throw error;
    }
    let removal: Promise<void> | undefined;
    return {
      [Symbol.asyncDispose]: () => {
        // Only the first caller gets the error.
        if (removal) return removal.catch(() => {});
        removal = this.#remove(path);
        return removal;
      },
    };
  }

  async #remove(path: string): Promise<void> {
    if (!this.#registered.delete(path)) return;
    await insist((wait) => this.#files.remove(path, wait)).catch((error: unknown) => {
      // Otherwise the node would be found for as long as its session lasts.
      void removeLater(this.#files, path, () => this.#registered.has(path));
      throw error;
    });
  }

  async #write(path: string, content: Content, wait: Wait = {}): Promise<void> {
    try {
      await this.#files.write(path, content, { ...wait, ephemeral: true });
    } catch (error) {
      if (!(error instanceof EphemeralError)) throw error;
      // An earlier session of this node has the file until its lease expires, and would then take the file with it.
      const replacement = [
        { path, content: null },
        { path, content, ephemeral: true },
      ];
      await this.#files.transaction(replacement, wait);
    }
  }

  /** Registers all addresses again in the next session. */
  onExpired(): void {
    for (const [path, address] of this.#registered) void this.#registerAgain(path, address);
  }

  async #registerAgain(path: string, address: Content): Promise<void> {
    while (this.#registered.get(path) === address)
      try {
        await insist((wait) => this.#write(path, address, wait));
        return;
      } catch (error) {
        if (!isWorthRepeating(error)) return;
      }
  }

  async find(service: string, options: ReadOptions = {}): Promise<ReadonlyMap<NodeId, Content>> {
    const at = `${folder}/${service}`;
    const found = new Map<NodeId, Content>();
    let reading = options;
    for (let after: string | undefined; ; ) {
      const { names, next } = await this.#files.list(at, { ...reading, after });
      // This node's copy of the state is now fresh enough for the call.
      reading = { ...options, consistency: "stale", maxStalenessMs: undefined };
      for (const id of names) {
        const file = await this.#files.read(`${at}/${id}`, reading);
        if (file !== null) found.set(id, file.content);
      }
      if (next === undefined) return found;
      after = next;
    }
  }

  async *watch(
    service: string,
    options: Pick<Wait, "signal"> = {},
  ): AsyncGenerator<ReadonlyMap<NodeId, Content>, void> {
    const changes = this.#files.watch(`${folder}/${service}`, options);
    yield await this.find(service, options);
    for await (const _ of changes) yield await this.find(service, { ...options, consistency: "stale" });
  }
}
