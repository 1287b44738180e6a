import { mkdtemp, rm } from "node:fs/promises";
import type { Server } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { servePage } from "@coterie/browser/page";
import type { Document, EditableRichText } from "@coterie/crdt";
import { append, documentOf, textIn } from "@coterie/crdt-prosemirror";
import { type DocumentServer, serveDocuments } from "@coterie/crdt-sync";
import { createHost, type Host } from "@coterie/host";
import type { Node } from "prosemirror-model";
import { content, schema } from "./words.ts";

/** Serves the page and the document on loopback. Each person's connections can be stalled or cut. */
export class FaultyServer implements AsyncDisposable {
  readonly address: string;
  readonly #http: Server;
  readonly #directory: string;
  readonly #sockets = new Map<Duplex, string>();
  readonly #offline = new Set<string>();
  #running: { readonly host: Host; readonly documents: DocumentServer } | undefined;

  static async start(initial: Node): Promise<FaultyServer> {
    const { address, server } = await servePage(new URL("./page/", import.meta.url), 0);
    const started = new FaultyServer(address, server, await mkdtemp(join(tmpdir(), "typing-")));
    await started.restart();
    await started.#use((text) => append(text, initial));
    return started;
  }

  private constructor(address: string, http: Server, directory: string) {
    this.address = address;
    this.#http = http;
    this.#directory = directory;
    http.on("upgrade", (request, socket, head) => {
      const person = new URL(request.url!, address).pathname.slice(1);
      if (this.#running === undefined || this.#offline.has(person)) return void socket.destroy();
      this.#sockets.set(socket, person);
      socket.on("close", () => this.#sockets.delete(socket));
      this.#running.documents.upgrade(request, socket, head);
    });
  }

  read(): Promise<Node> {
    return this.#use((text) => documentOf(schema, text));
  }

  /** Stops reading a person's messages. They arrive after `heal`, and are lost after `cut`. */
  stall(person: string): void {
    for (const socket of this.#socketsOf(person)) socket.pause();
  }

  cut(person: string): void {
    this.#offline.add(person);
    for (const socket of this.#socketsOf(person)) socket.destroy();
  }

  heal(person: string): void {
    this.#offline.delete(person);
    for (const socket of this.#socketsOf(person)) socket.resume();
  }

  /** Breaks all connections, and opens the document again from the disk. */
  async restart(): Promise<void> {
    await this.#stop();
    const host = await createHost({ id: "s", listen: "tcp://127.0.0.1:*", directory: this.#directory });
    this.#running = { host, documents: await serveDocuments(host, { content }) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop();
    this.#http.close();
    this.#http.closeAllConnections();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    for (const socket of this.#sockets.keys()) socket.destroy();
    await running?.documents[Symbol.asyncDispose]();
    await running?.host[Symbol.asyncDispose]();
  }

  #socketsOf(person: string): Duplex[] {
    return [...this.#sockets].filter(([, owner]) => owner === person).map(([socket]) => socket);
  }

  #use<T>(act: (text: EditableRichText) => T): Promise<T> {
    return this.#running!.documents.use("story", (opened) => {
      const shared = opened as unknown as Document<typeof content>;
      return act(textIn(shared, shared.root.body));
    });
  }
}
