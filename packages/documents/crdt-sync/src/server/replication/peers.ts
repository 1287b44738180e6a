import { type AntiEntropy, type ApplyReport, createAntiEntropy, Reader, Writer } from "@coterie/crdt";
import { bytesCodec, type Host } from "@coterie/node-kit";
import type { Channel } from "@coterie/ports";
import type { Presence, SharedDocument } from "../documents/shared-document.ts";
import { PushSource } from "./push-source.ts";

const EXCHANGE = 0;
const PRESENT = 1;
/** How often a server announces which documents its clients have open, and their presence states. */
const ANNOUNCE_MS = 5_000;
const EXPIRY_MS = 3 * ANNOUNCE_MS;
const NO_PRESENCE: Presence = { state: "", user: "" };

interface SyncedDocument {
  readonly shared: SharedDocument;
  readonly exchange: AntiEntropy;
  readonly source: PushSource;
  /** The exchange goes on until then, so that a handle's last change reaches the peers after the handle is closed. */
  lingersUntilMs: number;
  receive: (from: string, message: Uint8Array) => void;
  /** Clients on other servers, and when they were last announced. An empty replica id stands for the server itself. */
  readonly remoteClients: Map<string, { readonly replica: string; readonly heardMs: number }>;
}

/**
 * Synchronizes documents between servers. While a client on any server has a document open, all servers open, store and
 * synchronize the document. Documents without clients cause no traffic.
 */
export class Peers {
  readonly #host: Host;
  readonly #servers: () => readonly string[];
  readonly #channel: Channel<Uint8Array> | undefined;
  readonly #open: (name: string, server: string) => Promise<void>;
  readonly #documents = new Map<string, SyncedDocument>();
  #cancel: (() => void) | undefined;

  /** `servers` returns the other servers; undefined if there will never be any. `open` opens a document that one has announced. */
  constructor(
    host: Host,
    servers: (() => readonly string[]) | undefined,
    open: (name: string, server: string) => Promise<void>,
  ) {
    this.#host = host;
    this.#servers = servers ?? (() => []);
    this.#open = open;
    if (servers === undefined) return;
    this.#channel = host.transport.open("crdt-sync", bytesCodec, { lane: "bulk" });
    this.#channel.receive((from, message) => this.#receive(from, message));
    this.#scheduleAnnouncement();
  }

  add(shared: SharedDocument): void {
    if (this.#channel === undefined) return;
    const source: PushSource = new PushSource(shared, () => exchange.changed());
    const synced: Omit<SyncedDocument, "exchange"> = {
      shared,
      source,
      lingersUntilMs: Number.NEGATIVE_INFINITY,
      receive: () => {},
      remoteClients: new Map(),
    };
    const exchange = createAntiEntropy(this.#host, {
      channel: {
        send: (to, message) => this.#send(to, EXCHANGE, shared.name, (writer) => writer.raw(message)),
        isTransferring: (peer) => this.#channel?.isTransferring?.(peer) ?? false,
        receive: (receiver) => {
          synced.receive = receiver;
        },
      },
      source,
      peers: [],
    });
    this.#documents.set(shared.name, Object.assign(synced, { exchange }));
  }

  remove({ name }: SharedDocument): void {
    this.#documents.get(name)?.exchange[Symbol.dispose]();
    this.#documents.delete(name);
  }

  changed(shared: SharedDocument, update: Uint8Array): void {
    const synced = this.#documents.get(shared.name);
    if (synced === undefined) return;
    if (shared.members > shared.clients) {
      synced.lingersUntilMs = this.#host.clock.now() + ANNOUNCE_MS;
      // Gossip may have found a peer since the last announcement.
      if (!synced.source.hasUnpushed) this.#updatePeers(synced);
    }
    synced.source.changed(update);
  }

  /** Applies an update that was copied from a peer or from a backup. */
  merge(shared: SharedDocument, update: Uint8Array): ApplyReport {
    const synced = this.#documents.get(shared.name);
    return synced?.shared === shared ? synced.source.receive(update, true) : shared.applyFromServer(update);
  }

  /** Called when the first client has joined, or the last client has left. */
  membersChanged(shared: SharedDocument): void {
    const synced = this.#documents.get(shared.name);
    if (synced === undefined) return;
    this.#updatePeers(synced);
    if (shared.members > 0) this.#announce(shared);
  }

  presenceChanged(shared: SharedDocument, replica: string): void {
    if (this.#channel === undefined) return;
    this.#sendPresence(shared.name, replica, shared.presences.get(replica) ?? NO_PRESENCE);
  }

  /** Whether clients on another server have the document open. */
  isOpenElsewhere({ name }: SharedDocument): boolean {
    return (this.#documents.get(name)?.remoteClients.size ?? 0) > 0;
  }

  close(): void {
    this.#cancel?.();
    for (const { exchange } of this.#documents.values()) exchange[Symbol.dispose]();
    this.#documents.clear();
    this.#channel?.[Symbol.dispose]();
  }

  #updatePeers({ shared, exchange, remoteClients, lingersUntilMs }: SyncedDocument): void {
    const isInUse = shared.members > 0 || remoteClients.size > 0 || this.#host.clock.now() < lingersUntilMs;
    exchange.peers = isInUse ? this.#servers() : [];
  }

  #scheduleAnnouncement(): void {
    const { clock } = this.#host;
    this.#cancel = clock.wake(clock.now() + ANNOUNCE_MS, () => {
      for (const synced of this.#documents.values()) {
        this.#removeExpired(synced);
        if (synced.shared.members > 0) this.#announce(synced.shared);
      }
      this.#scheduleAnnouncement();
    });
  }

  /** Tells the other servers that this server's clients have the document open, and sends the clients' presence states. */
  #announce({ name, presences }: SharedDocument): void {
    this.#sendPresence(name, "", NO_PRESENCE);
    for (const [replica, presence] of presences) this.#sendPresence(name, replica, presence);
  }

  #sendPresence(name: string, replica: string, { state, user }: Presence): void {
    for (const server of this.#servers())
      this.#send(server, PRESENT, name, (writer) => {
        writer.text(replica);
        writer.text(state);
        writer.text(user);
      });
  }

  #send(to: string, kind: number, name: string, write: (writer: Writer) => void): boolean {
    const writer = new Writer();
    writer.byte(kind);
    writer.text(name);
    write(writer);
    return this.#channel!.send(to, writer.bytes());
  }

  #receive(from: string, message: Uint8Array): void {
    const reader = new Reader(message);
    const [kind, name] = [reader.byte(), reader.text()];
    const synced = this.#documents.get(name);
    if (kind === EXCHANGE && synced?.exchange.peers.includes(from) === false) this.#updatePeers(synced);
    // If the document is not open here, the other server's next announcement will open it.
    if (kind === EXCHANGE) synced?.receive(from, new Uint8Array(reader.raw(reader.left)));
    else if (kind === PRESENT) {
      const [replica, state, user] = [reader.text(), reader.text(), reader.text()];
      const update = (): void => this.#receivePresence(from, name, replica, { state, user });
      if (synced !== undefined) update();
      else
        this.#open(name, from).then(update, (error) =>
          this.#host.warn(`The document ${name} could not be opened: ${String(error)}`),
        );
    }
  }

  #receivePresence(server: string, name: string, replica: string, presence: Presence): void {
    const synced = this.#documents.get(name);
    if (synced === undefined) return;
    const { remoteClients, shared } = synced;
    remoteClients.set(`${server} ${replica}`, { replica, heardMs: this.#host.clock.now() });
    if (replica !== "" && !shared.hasMember(replica)) shared.setPresence(replica, presence);
    this.#updatePeers(synced);
  }

  #removeExpired(synced: SyncedDocument): void {
    const before = this.#host.clock.now() - EXPIRY_MS;
    for (const [key, { replica, heardMs }] of synced.remoteClients) {
      if (heardMs > before) continue;
      synced.remoteClients.delete(key);
      if (replica !== "" && !synced.shared.hasMember(replica))
        synced.shared.setPresence(replica, NO_PRESENCE);
    }
    this.#updatePeers(synced);
  }
}
