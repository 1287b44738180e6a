import {
  type ConnectOptions,
  type Content,
  connectDocuments,
  type DocumentConnection,
} from "@coterie/crdt-sync/client";
import { Handle } from "./handle.ts";
import { Store } from "./store.ts";

/** How long a connection stays open for unsent changes after its provider was unmounted. */
const drainMs = 60_000;

/** Sessions without a provider that are still sending changes. */
const draining = new Set<Session>();

/** The connection and the documents of one provider, for one server and account. It connects only after `start`. */
export class Session {
  readonly client: Store<DocumentConnection | undefined>;
  /** The provider's latest options. Only a new `token` affects an open connection. */
  options: ConnectOptions;
  readonly #url: string;
  /** The references are weak, because React does not report the renders that it discards. */
  readonly #byName = new Map<string, WeakRef<Handle>>();
  readonly #collected = new FinalizationRegistry<string>((name) => {
    if (this.#byName.get(name)?.deref() === undefined) this.#byName.delete(name);
  });
  /** Handles that have a room or need one. */
  readonly #active = new Set<Handle>();
  #client: DocumentConnection | undefined;
  #lastToken = "";
  #drainTimer: ReturnType<typeof setTimeout> | undefined;
  #isMounted = false;
  #mayReconnect = true;
  #isScheduled = false;

  constructor(url: string, options: ConnectOptions) {
    this.#url = url;
    this.options = options;
    this.client = new Store<DocumentConnection | undefined>(undefined, () => this.#client);
  }

  /** Returns the handle that all components share for a name. */
  handleOf(name: string, create: () => Content): Handle {
    const known = this.#byName.get(name)?.deref();
    if (known !== undefined) return known;
    const hasCopy = this.options.keep !== undefined;
    const handle = new Handle(name, create(), (changed) => this.#activate(changed), hasCopy);
    this.#register(handle);
    this.#collected.register(handle, name);
    return handle;
  }

  /** Connects; returns a function that disconnects once the server has all changes. */
  start(): () => void {
    this.#client ??= connectDocuments(this.#url, { ...this.options, token: () => this.#token() });
    this.client.invalidate();
    this.#isMounted = true;
    this.#mayReconnect = true;
    this.#endDraining();
    for (const other of draining)
      if (hostOf(other.#url) === hostOf(this.#url) && other.options.account !== this.options.account) {
        // A new connection would send the earlier account's changes with the cookies of this account.
        other.#mayReconnect = false;
        other.#schedule();
      }
    this.#schedule();
    return () => {
      this.#isMounted = false;
      draining.add(this);
      this.#drainTimer = setTimeout(() => this.#disconnect(), drainMs);
      this.#schedule();
    };
  }

  async #token(): Promise<string> {
    const { token = "" } = this.options;
    if (typeof token === "string") return token;
    // Without a provider, the program's function may already return the token of the next user.
    if (this.#isMounted) this.#lastToken = await token();
    return this.#lastToken;
  }

  #register(handle: Handle): void {
    if (this.#byName.get(handle.name)?.deref() === undefined)
      this.#byName.set(handle.name, new WeakRef(handle));
  }

  #activate(handle: Handle): void {
    this.#active.add(handle);
    this.#register(handle);
    this.#schedule();
  }

  /** Waits for a microtask, so that an unmount and a mount in one commit, as in StrictMode, keep the room open. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#update();
    });
  }

  #update(): void {
    const client = this.#client;
    if (client === undefined) return;
    for (const handle of [...this.#active])
      if (this.#needsRoom(handle)) handle.open(client);
      else this.#close(handle);
    if (!this.#isMounted && this.#active.size === 0) this.#disconnect();
  }

  #needsRoom(handle: Handle): boolean {
    if (this.#isMounted) return handle.isUsed || handle.hasUnsent;
    const { isConnected, isKept } = handle.status.get();
    return handle.hasUnsent && (isConnected || (this.#mayReconnect && !isKept));
  }

  #close(handle: Handle): void {
    handle.close();
    this.#active.delete(handle);
    if (this.#byName.get(handle.name)?.deref() === handle) this.#byName.delete(handle.name);
  }

  #disconnect(): void {
    this.#endDraining();
    for (const handle of [...this.#active]) this.#close(handle);
    this.#client?.[Symbol.dispose]();
    this.#client = undefined;
    this.client.invalidate();
  }

  #endDraining(): void {
    clearTimeout(this.#drainTimer);
    draining.delete(this);
  }
}

function hostOf(url: string): string {
  return new URL(url, globalThis.location?.href).host;
}
