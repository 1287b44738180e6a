import type { ReadOptions } from "@coterie/log-engine";
import type { NodeId, Wait } from "@coterie/ports";
import { insist } from "@coterie/service-kit/internal";
import type { Content } from "../core/state.ts";
import type { Files } from "../files.ts";
import { checkOptionNames } from "../options.ts";
import { isWorthRepeating, removeLater } from "./remove-later.ts";
import { writeOwnFile } from "./write-own-file.ts";

/** Service discovery: nodes are found while they are running. */
export interface Names {
  /**
   * Registers this node's address for a service, until the result is disposed of or the node stops. If only the node's session
   * has ended, the address is registered again automatically. A later call for the same service replaces the registration.
   */
  register(service: string, address: Content, wait?: Wait): Promise<AsyncDisposable>;
  /** The nodes that offer a service, with their addresses. */
  find(service: string, options?: ReadOptions): Promise<ReadonlyMap<NodeId, Content>>;
  /** Yields the nodes of a service immediately, and again after each change. */
  watch(service: string, options?: Pick<Wait, "signal">): AsyncIterable<ReadonlyMap<NodeId, Content>>;
}

interface Registration {
  readonly path: string;
  readonly address: Content;
  readonly ended: AbortController;
}

const folder = "/services";

/** Services as ephemeral files: `/services/NAME/NODE` contains the address. */
export class ServiceNames implements Names {
  readonly #id: NodeId;
  readonly #files: Files;
  /** By path, in the order of the calls. A registration that has been written ends the earlier ones. */
  readonly #registered: Map<string, readonly Registration[]> = new Map();

  constructor(id: NodeId, files: Files) {
    this.#id = id;
    this.#files = files;
  }

  async register(service: string, address: Content, wait: Wait = {}): Promise<AsyncDisposable> {
    checkOptionNames("names.register", wait);
    const path = `${folder}/${service}/${this.#id}`;
    const registration: Registration = { path, address, ended: new AbortController() };
    this.#registered.set(path, [...this.#at(path), registration]);
    try {
      await writeOwnFile(this.#files, path, address, wait);
    } catch (error) {
      // The file may still be written after an abort or a timeout, but the caller cannot dispose of this registration.
      this.#end(registration);
      void this.#repair(path);
      throw error;
    }
    const place = this.#at(path).indexOf(registration);
    // A later call has overtaken this one.
    if (place < 0) void this.#repair(path);
    else for (const earlier of this.#at(path).slice(0, place)) this.#end(earlier);
    let removal: Promise<void> | undefined;
    return {
      [Symbol.asyncDispose]: () => {
        // Only the first caller gets the error.
        if (removal) return removal.catch(() => {});
        removal = this.#remove(registration);
        return removal;
      },
    };
  }

  #at(path: string): readonly Registration[] {
    return this.#registered.get(path) ?? [];
  }

  #end(registration: Registration): void {
    const { path, ended } = registration;
    const others = this.#at(path).filter((other) => other !== registration);
    if (others.length > 0) this.#registered.set(path, others);
    else this.#registered.delete(path);
    ended.abort();
  }

  async #remove(registration: Registration): Promise<void> {
    const { path, ended } = registration;
    if (ended.signal.aborted) return;
    this.#end(registration);
    if (this.#registered.has(path)) return;
    await insist((wait) => this.#files.remove(path, wait)).catch((error: unknown) => {
      // Otherwise the node would be found for as long as its session lasts.
      void removeLater(this.#files, path, () => this.#registered.has(path));
      throw error;
    });
  }

  /** Registers all addresses again in the next session. */
  onExpired(): void {
    for (const path of this.#registered.keys()) void this.#repair(path);
  }

  /** Writes the latest registration again, or removes the file if there is none. Both may change during a write. */
  async #repair(path: string): Promise<void> {
    for (let latest = this.#at(path).at(-1); latest; latest = this.#at(path).at(-1)) {
      const { address, ended } = latest;
      try {
        await insist((wait) => writeOwnFile(this.#files, path, address, { ...wait, signal: ended.signal }));
      } catch (error) {
        if (isWorthRepeating(error)) continue;
      }
      if (latest === this.#at(path).at(-1)) return;
    }
    await removeLater(this.#files, path, () => this.#registered.has(path));
  }

  async find(service: string, options: ReadOptions = {}): Promise<ReadonlyMap<NodeId, Content>> {
    const at = `${folder}/${service}`;
    const found = new Map<NodeId, Content>();
    let reading = options;
    for (let after: string | undefined; ;) {
      const { names, next } = await this.#files.list(at, { ...reading, after });
      // This node's copy of the state is now fresh enough for the call.
      reading = { ...options, consistency: "stale", maxStalenessMs: undefined };
      for (const id of names) {
        const file = await this.#files.read(`${at}/${id}`, reading);
        // The service `web/admin` leaves an empty folder in that of `web`.
        if (file !== null && (file.isEphemeral || file.content !== "")) found.set(id, file.content);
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
