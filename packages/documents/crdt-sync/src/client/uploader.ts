import { Writer } from "@coterie/crdt";
import { later } from "@coterie/node-kit/web-client";
import type { SharedCopies } from "../legacy/shared-copies.ts";
import type { ToClient } from "../wire/messages.ts";
import type { BrowserStore } from "./browser-store.ts";
import type { Link } from "./link.ts";

/** The pause after a temporary failure, and the time that a token may take. */
const RETRY_MS = 10_000;

export interface UploaderParts {
  readonly link: Link;
  readonly store: BrowserStore | undefined;
  readonly old: SharedCopies | undefined;
  /** Returns a room number that this client has not used. */
  nextNumber(): number;
  tokenOf(document: string): string | Promise<string>;
  /** An open room uploads its copy itself. */
  isOpen(document: string): boolean;
}

/** The unsent changes of a closed room that the browser has not stored. */
interface HeldUpdate {
  readonly document: string;
  readonly update: Uint8Array;
  /** What the room has shared. */
  readonly content: object;
}

type Reply = ToClient & { readonly kind: "stored" | "refused" };

/** Uploads the unsent changes of closed documents, one at a time. It passes on their bytes, so it needs no schema. */
export class Uploader {
  readonly held: Set<HeldUpdate> = new Set();
  readonly #parts: UploaderParts;
  readonly #waiting = new Set<string>();
  readonly #failed = new Set<string>();
  /** The documents with unsent changes in a copy of 1.x. */
  readonly #old = new Set<string>();
  #call: { readonly room: number; user?: string; end(reply?: Reply): void } | undefined;
  #cancelRetry: (() => void) | undefined;
  #isRunning = false;
  #isClosed = false;

  constructor(parts: UploaderParts) {
    this.#parts = parts;
  }

  /** Looks for unsent changes, also those of earlier pages and other tabs. */
  async connected(): Promise<void> {
    const { store, old } = this.#parts;
    for (const { document } of this.held) this.add(document);
    for (const { name, hasUnsent } of (await old?.listClaimable()) ?? []) if (hasUnsent) this.#old.add(name);
    for (const name of this.#old) this.add(name);
    if (this.#isClosed) return;
    for (const { name, hasUnsent } of (await store?.list().catch(() => [])) ?? [])
      if (hasUnsent) this.add(name);
  }

  disconnected(): void {
    this.#call?.end();
  }

  add(document: string): void {
    this.#waiting.add(document);
    if (!this.#isRunning) void this.#run();
  }

  /** Called when the program has deleted its copy of a document, or all copies. */
  discard(document?: string): void {
    for (const one of this.held) if (one.document === (document ?? one.document)) this.held.delete(one);
  }

  /** Called when a later room has stored all changes of this content. */
  stored(document: string, content: object): void {
    for (const one of this.held)
      if (one.document === document && one.content === content) this.held.delete(one);
  }

  receive(message: ToClient & { readonly room: number }): void {
    if (message.room !== this.#call?.room) return;
    if (message.kind === "present") this.#call.user = message.user;
    else if (message.kind === "stored" || message.kind === "refused") this.#call.end(message);
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelRetry?.();
    this.#call?.end();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    for (const document of this.#waiting) {
      if (this.#isClosed || !this.#parts.link.isOpen) break;
      this.#waiting.delete(document);
      await this.#upload(document).catch(() => this.#retryLater(document));
    }
    this.#isRunning = false;
  }

  #retryLater(document: string): void {
    if (this.#isClosed) return;
    this.#failed.add(document);
    this.#cancelRetry ??= later(RETRY_MS, () => {
      this.#cancelRetry = undefined;
      for (const failed of this.#failed) this.add(failed);
      this.#failed.clear();
    });
  }

  /** After a final refusal, the changes wait for the next connection or opening. */
  async #upload(document: string): Promise<void> {
    const { store, old, isOpen } = this.#parts;
    const read = async () => {
      const entries = isOpen(document) ? [] : ((await store?.load(document).catch(() => [])) ?? []);
      const confirmed = new Set(entries.flatMap((entry) => entry.confirmed ?? []));
      const held = [...this.held].filter((one) => one.document === document);
      return { entries, held, unsent: entries.filter(({ key }) => !confirmed.has(key)) };
    };
    const hasOld = this.#old.has(document) && !isOpen(document);
    const before = await read();
    if (!hasOld && before.unsent.length + before.held.length === 0) return;
    // Asks first, so that a reader does not send its copy in vain.
    const access = await this.#send(document, []);
    if (hasOld && access.user !== undefined) await old?.claim(document, access.user);
    this.#old.delete(document);
    if (access.code !== "") return;
    const { entries, held, unsent } = await read();
    const confirm = store?.confirmerOf(unsent.map(({ key }) => key));
    if (unsent.length + held.length === 0) return;
    let { code } = await this.#send(document, [...unsent, ...held]);
    // A server that was restored from a backup may lack changes that it had confirmed.
    if (code === "not-stored") ({ code } = await this.#send(document, [...entries, ...held]));
    if (this.#isClosed || (code !== "" && code !== "deleted")) return;
    for (const one of held) this.held.delete(one);
    await (code === "" ? confirm?.() : store?.delete(document));
  }

  /** Resolves with the code of a final refusal, or an empty one. Rejects after a temporary failure. */
  async #send(
    document: string,
    updates: readonly { readonly update: Uint8Array }[],
  ): Promise<{ readonly code: string; readonly user: string | undefined }> {
    const { link, nextNumber, tokenOf } = this.#parts;
    const { promise, resolve } = Promise.withResolvers<Reply | undefined>();
    this.#call = { room: nextNumber(), end: resolve };
    const call = this.#call;
    const cancel = later(RETRY_MS, () => call.end());
    try {
      if (this.#isClosed || !link.isOpen) call.end();
      else {
        const token = await Promise.race([
          promise.then(() => null),
          Promise.resolve(tokenOf(document)).then((text) => ({ text })),
        ]);
        cancel();
        const writer = new Writer();
        for (const { update } of updates) writer.block(update);
        if (token)
          link.send({
            kind: "upload",
            room: call.room,
            document,
            token: token.text ?? "",
            updates: writer.bytes(),
          });
      }
      const reply = await promise;
      if (reply === undefined || (reply.kind === "refused" && !reply.isFinal))
        throw new Error("Try again later.");
      return { code: reply.kind === "refused" ? reply.code : "", user: call.user };
    } finally {
      cancel();
      this.#call = undefined;
    }
  }
}
