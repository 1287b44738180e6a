import { once } from "node:events";
import {
  type AntiEntropy,
  createAntiEntropy,
  createDocument,
  decodeDocument,
  documentSource,
  type SyncSource,
} from "@coterie/crdt";
import { bytesCodec, type Channel, type Host, sleep } from "@coterie/host";
import { openSnapshots, type SnapshotStore } from "@coterie/storage";
import { type Exchanged, limits, type SharedTexts, texts } from "../page/documents/shared-texts.ts";

/** The replicated group whose members store the documents. */
type Group = { status(): { readonly voters: readonly string[]; readonly learners: readonly string[] } };

const folder = "documents";
/** Changes made within this time are written to disk together. */
const batchMs = 50;
/** How often the list of peers is updated. */
const peersMs = 1_000;

/** Shared texts, replicated on every node. They can be edited through any node, even while nodes are disconnected. */
export interface Documents extends AsyncDisposable {
  /**
   * Applies a client's changes, and returns the changes that the client lacks. If there are none, waits for changes until
   * `over` is aborted. Resolves when the client's changes are on this node's disk. Throws a `CrdtError` for an invalid update.
   */
  exchange(given: Exchanged, over: AbortSignal): Promise<Exchanged>;
}

async function restore(snapshots: SnapshotStore): Promise<SharedTexts> {
  const stored = await snapshots.latest();
  if (stored === undefined) return createDocument(texts, limits);
  const pieces: Uint8Array[] = [];
  for await (const piece of snapshots.read(stored)) pieces.push(piece.slice());
  return decodeDocument(texts, Buffer.concat(pieces), limits);
}

/**
 * Opens a node's replica of the documents, and synchronises it with all members of a group by anti-entropy. The texts are
 * CRDTs, so edits need no coordination and all replicas converge.
 */
export async function openDocuments(host: Host, group: Group): Promise<Documents> {
  const snapshots = await openSnapshots(host.disk, { folder });
  return new SharedDocuments(host, snapshots, await restore(snapshots), group);
}

class SharedDocuments implements Documents {
  readonly #host: Host;
  readonly #snapshots: SnapshotStore;
  readonly #document: SharedTexts;
  readonly #source: SyncSource;
  readonly #channel: Channel<Uint8Array>;
  readonly #exchange: AntiEntropy;
  readonly #changed = new EventTarget();
  #saving: Promise<void> | undefined;
  #next: Promise<void> | undefined;
  #stopFollowing: () => void = () => {};

  constructor(host: Host, snapshots: SnapshotStore, document: SharedTexts, group: Group) {
    this.#host = host;
    this.#snapshots = snapshots;
    this.#document = document;
    const source = documentSource(document);
    this.#source = source;
    let sent = source.version();
    this.#channel = host.transport.open("documents", bytesCodec, { lane: "bulk" });
    this.#exchange = createAntiEntropy(host, {
      channel: this.#channel,
      peers: [],
      source: {
        ...source,
        // Sends edits from browsers to the other nodes, like edits by this process.
        take() {
          const update = source.since(sent);
          sent = source.version();
          return update;
        },
        get pendingBytes() {
          return source.pendingBytes;
        },
      },
    });
    document.onChange(() => {
      this.#changed.dispatchEvent(new Event("change"));
      void this.#save();
    });
    this.#follow(group);
  }

  async exchange({ version, update }: Exchanged, over: AbortSignal): Promise<Exchanged> {
    if (update !== undefined && this.#source.apply(update) > 0) {
      this.#exchange.changed();
      await this.#save();
    }
    let lacking = this.#source.since(version);
    while (lacking === undefined && !over.aborted) {
      await once(this.#changed, "change", { signal: over }).catch(() => {});
      lacking = this.#source.since(version);
    }
    return { version: this.#source.version(), update: lacking };
  }

  /** Resolves once the current state is on disk. Changes during a write are part of the next write. */
  #save(): Promise<void> {
    this.#next ??= (async () => {
      await this.#saving;
      await sleep(this.#host.clock, batchMs);
      this.#saving = this.#next;
      this.#next = undefined;
      const writer = await this.#snapshots.begin(new Uint8Array(0));
      await writer.write(this.#document.encode());
      await writer.commit();
    })();
    this.#next.catch((error: Error) => this.#host.fail(error));
    return this.#next;
  }

  #follow(group: Group): void {
    const { clock, id } = this.#host;
    const { voters, learners } = group.status();
    this.#exchange.peers = [...voters, ...learners].filter((peer) => peer !== id);
    this.#stopFollowing = clock.wake(clock.now() + peersMs, () => this.#follow(group));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopFollowing();
    this.#exchange[Symbol.dispose]();
    this.#channel[Symbol.dispose]();
    await (this.#next ?? this.#saving)?.catch(() => {});
  }
}
