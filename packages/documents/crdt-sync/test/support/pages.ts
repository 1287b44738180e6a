// Pages, one browser's storage and document servers in one process, in virtual time.
import { AsyncLocalStorage } from "node:async_hooks";
import { createText } from "@coterie/crdt";
import { seededRandom } from "@coterie/node-kit";
import { memoryDisk } from "@coterie/storage";
import { connectDocuments } from "../../src/client.ts";
import { Connection } from "../../src/server/connections/connection.ts";
import { Documents } from "../../src/server/documents/documents.ts";
import { DocumentStore } from "../../src/server/storage/document-store.ts";
import { WIRE_VERSION } from "../../src/wire/handshake.ts";

/** The page or server whose code is running. Everything that a killed one has begun stops. */
const owner = new AsyncLocalStorage();

/** Lets all promises that can settle now do so. */
export const turn = () => new Promise((resolve) => setImmediate(resolve));

export class Pages {
  now = 0;
  servers = new Map();
  browser = new Browser(this);
  /** Open sockets by page. */
  sockets = new Set();
  isOffline = false;
  /** If set, new connections begin with these bytes in place of the server's `welcome`. */
  greeting;
  /** The answer to plain HTTP requests; undefined if there is none. */
  httpStatus;
  /** The size of all messages to and from servers. */
  bytes = { up: 0, down: 0 };
  /** The listeners for being online again, with their pages. */
  #online = new Map();
  #unloading = new Map();
  #tasks = [];
  #restore;

  /** Replaces the globals that the client uses, until this object is disposed. So such tests must be serial. */
  constructor() {
    const world = this;
    let seed = 7;
    const globals = {
      setTimeout: (run, ms) => this.later(ms, run),
      clearTimeout: (cancel) => cancel?.(),
      WebSocket: class extends PageSocket {
        constructor(url) {
          super(world, url);
        }
      },
      BroadcastChannel: class extends TabChannel {
        constructor(name) {
          super(world, name);
        }
      },
      indexedDB: this.browser,
      fetch: async () => {
        if (this.httpStatus === undefined) throw new TypeError("Failed to fetch");
        return { status: this.httpStatus };
      },
      addEventListener: (type, listener) => this.#listenersOf(type).set(listener, owner.getStore()),
      removeEventListener: (type, listener) => this.#listenersOf(type).delete(listener),
    };
    const before = Object.keys(globals).map((name) => [
      name,
      Object.getOwnPropertyDescriptor(globalThis, name),
    ]);
    for (const [name, value] of Object.entries(globals))
      Object.defineProperty(globalThis, name, { value, configurable: true, writable: true });
    const { random } = Math;
    Math.random = () => {
      seed = (seed * 48_271) % 2_147_483_647;
      return seed / 2_147_483_647;
    };
    this.#restore = () => {
      Math.random = random;
      for (const [name, descriptor] of before)
        if (descriptor === undefined) delete globalThis[name];
        else Object.defineProperty(globalThis, name, descriptor);
    };
  }

  [Symbol.dispose]() {
    this.#restore();
  }

  /** Everything that is left of closed pages: sockets, listeners, timers and messages on their way. */
  get left() {
    const timers = this.#tasks.filter(({ run, by }) => run !== undefined && !by?.isKilled).length;
    const listeners = [...this.#online.values(), ...this.#unloading.values()].filter(
      ({ isKilled }) => !isKilled,
    ).length;
    return { sockets: this.sockets.size, listeners, timers };
  }

  #listenersOf(type) {
    return type === "beforeunload" ? this.#unloading : this.#online;
  }

  /** Tells all pages that the browser is online again. */
  online() {
    this.isOffline = false;
    for (const [listener, by] of this.#online) if (!by.isKilled) owner.run(by, listener);
  }

  /** Sends an event of the page lifecycle to all pages. */
  dispatch(type) {
    for (const [listener, by] of this.#online) if (!by.isKilled) owner.run(by, listener, { type });
  }

  later(ms, run, by = owner.getStore()) {
    const task = { at: this.now + (ms ?? 0), run, by };
    const after = this.#tasks.findIndex(({ at }) => at > task.at);
    this.#tasks.splice(after < 0 ? this.#tasks.length : after, 0, task);
    return () => {
      task.run = undefined;
    };
  }

  async until(condition, withinMs = 120_000) {
    const end = this.now + withinMs;
    for (;;) {
      await turn();
      if (condition()) return true;
      while (
        this.#tasks[0] !== undefined &&
        (this.#tasks[0].run === undefined || this.#tasks[0].by?.isKilled)
      )
        this.#tasks.shift();
      const next = this.#tasks[0];
      if (next === undefined || next.at > end) break;
      this.#tasks.shift();
      this.now = Math.max(this.now, next.at);
      owner.run(next.by, next.run);
    }
    this.now = end;
    return false;
  }

  runFor(ms) {
    return this.until(() => false, ms);
  }

  /** Runs until a promise has settled. */
  async settle(promise, withinMs) {
    const endings = [];
    promise.then(
      (value) => endings.push({ value }),
      (error) => endings.push({ error }),
    );
    if (!(await this.until(() => endings.length > 0, withinMs))) throw new Error("This never ended.");
    const [ended] = endings;
    if ("error" in ended) throw ended.error;
    return ended.value;
  }

  /** Opens a page with one document. With `keep`, it is a tab of the browser. */
  open(
    replica,
    { server = "s", name = "notes", content = createText({ unsafeReplicaId: replica }), ...options } = {},
  ) {
    const process = { isKilled: false };
    return owner.run(process, () => {
      const client = connectDocuments(`ws://${server}/`, options);
      const room = client.open(name, content);
      return {
        content,
        client,
        room,
        /** Runs code of this page. */
        do: (act) => owner.run(process, () => act(content)),
        /** Cuts only this page off, or lets it connect again. */
        setOffline: (isOffline) => {
          process.isOffline = isOffline;
          for (const socket of this.sockets) if (isOffline && socket.by === process) socket.cut();
        },
        /** Whether the browser would ask before it closes this page. */
        asksToStay: () => {
          const event = new Event("beforeunload", { cancelable: true });
          for (const [listener, by] of this.#unloading) if (by === process) listener(event);
          return event.defaultPrevented;
        },
        /** Ends the page without running any more of its code. */
        kill: () => {
          process.isKilled = true;
          for (const socket of this.sockets) if (socket.by === process) socket.cut();
        },
        close: () => owner.run(process, () => client[Symbol.dispose]()),
      };
    });
  }

  /** Cuts all connections. Pages notice it at once. */
  cut() {
    for (const socket of [...this.sockets]) socket.cut();
  }
}

/** A page's end of a connection. Messages take a millisecond each way, and stay in order. */
class PageSocket {
  static OPEN = 1;
  protocol = "coterie.2";
  readyState = 0;
  bufferedAmount = 0;
  by = owner.getStore();
  #world;
  #server;
  /** The process of the server that has accepted the connection. */
  #process;
  #connection;

  constructor(world, url) {
    this.#world = world;
    this.#server = world.servers.get(new URL(url).host);
    world.later(1, () => {
      if (this.readyState !== 0) return;
      this.#process = this.#server?.process;
      if (this.#process === undefined || world.isOffline || this.by?.isOffline) return this.#end(1006, "");
      this.readyState = 1;
      world.sockets.add(this);
      const socket = {
        bufferedBytes: 0,
        send: (bytes) => {
          world.bytes.down += bytes.length;
          const data = bytes.slice().buffer;
          world.later(1, () => this.readyState === 1 && this.onmessage?.({ data }), this.by);
        },
        close: (code = 1005, reason = "") => world.later(1, () => this.#end(code, reason), this.by),
      };
      this.#connection = this.#server.accept(socket);
      if (world.greeting) socket.send(world.greeting);
      else this.#connection.welcome(WIRE_VERSION);
      this.onopen?.();
    });
  }

  send(bytes) {
    this.#world.bytes.up += bytes.length;
    const sent = bytes.slice();
    this.#world.later(1, () => this.#connection.receive(sent), this.#process);
  }

  close() {
    this.#end(1005, "");
  }

  isAt(server) {
    return this.#server === server;
  }

  /** Ends the connection on both sides, as when a cable is cut. */
  cut() {
    this.#end(1006, "");
  }

  #end(code, reason) {
    if (this.readyState === 3) return;
    this.readyState = 3;
    this.#world.sockets.delete(this);
    if (this.#connection) this.#world.later(1, () => this.#server.left(this.#connection), this.#process);
    this.#world.later(0, () => this.onclose?.({ code, reason }), this.by);
  }
}

class TabChannel {
  static #all = new Set();
  #world;
  #by = owner.getStore();

  constructor(world, name) {
    this.#world = world;
    this.name = name;
    TabChannel.#all.add(this);
  }

  postMessage(data) {
    for (const other of TabChannel.#all)
      if (other !== this && other.name === this.name && other.#world === this.#world)
        this.#world.later(
          1,
          () => TabChannel.#all.has(other) && other.onmessage?.({ data: structuredClone(data) }),
          other.#by,
        );
  }

  close() {
    TabChannel.#all.delete(this);
  }
}

/** The part of IndexedDB that the client uses. A transaction takes effect when it completes. */
class Browser {
  stores = new Map();
  isFull = false;
  /** How long it takes to open a database. */
  openMs = 0.1;
  #world;

  constructor(world) {
    this.#world = world;
  }

  /** All stored updates. */
  get kept() {
    return [...this.stores.values()].flatMap(({ entries }) => [...entries.values()]);
  }

  async databases() {
    return [...this.stores.keys()].map((name) => ({ name }));
  }

  open(name) {
    const request = {};
    this.#world.later(this.openMs, () => {
      const isNew = !this.stores.has(name);
      if (isNew) this.stores.set(name, { entries: new Map(), next: 1, open: new Set() });
      const database = this.stores.get(name);
      request.result = this.#connect(database);
      if (isNew) request.onupgradeneeded?.();
      request.onsuccess();
    });
    return request;
  }

  /** Closes all databases without telling the pages, as phones do. */
  closeAll() {
    for (const { open } of this.stores.values()) for (const { connection } of [...open]) connection.close();
  }

  /** Deletes everything, as a browser does when the disk is full. */
  clear() {
    for (const { open } of this.stores.values())
      for (const { connection, by } of open) this.#world.later(0, () => connection.onclose?.(), by);
    this.stores.clear();
  }

  /** Deletes the databases, as the program itself can do. */
  deleteAll() {
    for (const { open } of this.stores.values())
      for (const { connection, by } of open)
        this.#world.later(0, () => connection.onversionchange?.({ newVersion: null }), by);
    this.stores.clear();
  }

  #connect(database) {
    let isOpen = true;
    const connection = {
      createObjectStore: () => ({ createIndex() {} }),
      transaction: () => {
        if (!isOpen || ![...this.stores.values()].includes(database))
          throw new Error("The database is closed.");
        return this.#transaction(database);
      },
      close: () => {
        isOpen = false;
        database.open.delete(held);
      },
    };
    const held = { connection, by: owner.getStore() };
    database.open.add(held);
    return connection;
  }

  #transaction(database) {
    const world = this.#world;
    const entries = new Map(database.entries);
    const writes = [];
    const transaction = { error: null };
    let [asked, isOver] = [0, false];
    const complete = () => {
      if (asked > 0 || isOver) return;
      isOver = true;
      if (this.isFull && writes.length > 0) return transaction.onabort?.();
      for (const write of writes) write(database.entries);
      transaction.oncomplete?.();
    };
    const ask = (act) => {
      const request = {};
      asked++;
      world.later(0.1, () => {
        request.result = act();
        asked--;
        request.onsuccess?.();
        world.later(0, complete);
      });
      return request;
    };
    const change = (write) => {
      writes.push(write);
      write(entries);
    };
    const remove = (key) => change((all) => all.delete(key));
    const of = (document) => [...entries].filter(([, entry]) => entry.document === document);
    const store = {
      add: (entry) =>
        ask(() => {
          const [key, copy] = [database.next++, structuredClone(entry)];
          change((all) => all.set(key, copy));
          return key;
        }),
      get: (key) => ask(() => structuredClone(entries.get(key))),
      put: (entry, key) => ask(() => change((all) => all.has(key) && all.set(key, structuredClone(entry)))),
      delete: (key) => ask(() => remove(key)),
      index: () => ({
        getAllKeys: (document) => ask(() => of(document).map(([key]) => key)),
        getAll: (document) => ask(() => of(document).map(([, entry]) => structuredClone(entry))),
      }),
      openCursor: () => {
        const all = [...entries];
        const next = () => {
          const found = all.shift();
          if (found === undefined) return null;
          return {
            key: found[0],
            value: found[1],
            delete: () => remove(found[0]),
            continue: () => {
              const more = ask(next);
              more.onsuccess = () => {
                request.result = more.result;
                request.onsuccess();
              };
            },
          };
        };
        const request = ask(next);
        return request;
      },
    };
    world.later(0, complete);
    return Object.assign(transaction, { objectStore: () => store });
  }
}

/** As many zeros as journals write at a time. */
const zeros = Buffer.alloc(1 << 19);

const defaults = {
  content: "text",
  idleMs: 1_000,
  openMax: 100,
  forgetAfter: 0,
  peers: [],
  messageBytesMax: 1 << 26,
  outboxBytesMax: 1 << 20,
  presenceBytesMax: 1_000,
  roomsMax: 10,
  timeoutMs: 60_000,
  authorize: async () => ({ mayWrite: true, user: "" }),
};

/** A document server with its disk. */
export class Server {
  id;
  /** How long a sync of the disk takes. */
  syncMs = 0.5;
  /** How long a sync takes when a whole document is saved. */
  saveMs = 0.5;
  /** Whether writes fail. */
  isFull = false;
  /** Whether reads fail. */
  isUnreadable = false;
  warnings = [];
  connections = new Set();
  process;
  documents;
  store;
  host;
  #world;
  #options;
  #files = memoryDisk();
  #epoch = 0;

  constructor(world, id = "s", options = {}) {
    this.id = id;
    this.#world = world;
    this.#options = { ...defaults, ...options };
    world.servers.set(id, this);
  }

  async start(options = {}) {
    this.isFull = false;
    Object.assign(this.#options, options);
    const process = { isKilled: false };
    await this.#world.settle(
      owner.run(process, async () => {
        this.host = this.#createHost(process);
        this.store = await DocumentStore.open(this.host);
        this.documents = new Documents(this.host, this.store, this.#options);
      }),
    );
    this.process = process;
    return this;
  }

  /** Runs code of the server. */
  do(act) {
    return this.#world.settle(owner.run(this.process, act));
  }

  /** The text of a document. */
  read(name = "notes") {
    return this.do(() => this.documents.use(name, ({ content }) => content.toString()));
  }

  async stop() {
    for (const connection of [...this.connections]) connection.restart();
    const { documents } = this;
    await this.do(() => documents.close());
    this.kill();
  }

  /** Ends the process without running any more of its code. */
  kill() {
    if (this.process === undefined) return;
    this.process.isKilled = true;
    this.process = undefined;
    this.connections.clear();
    for (const socket of [...this.#world.sockets]) if (socket.isAt(this)) socket.cut();
  }

  accept(socket) {
    return owner.run(this.process, () => {
      const connection = new Connection(socket, {
        ...this.#options,
        later: (ms, run) => this.#world.later(ms, run),
        documents: this.documents,
      });
      this.connections.add(connection);
      return connection;
    });
  }

  left(connection) {
    this.connections.delete(connection);
    connection.close();
  }

  #createHost(process) {
    const world = this.#world;
    return {
      id: this.id,
      epoch: ++this.#epoch,
      clock: {
        now: () => world.now,
        wake: (at, run) => world.later(Math.max(0, at - world.now), run, process),
      },
      random: seededRandom(String(Math.random())),
      disk: this.#createDisk(),
      transport: { open: () => this.#createChannel() },
      fail: () => this.kill(),
      warn: (text) => this.warnings.push(text),
    };
  }

  #createDisk() {
    const write = async (path, act) => {
      const ms = path.startsWith("crdt-sync/documents/") ? this.saveMs : this.syncMs;
      await new Promise((resolve) => this.#world.later(ms, resolve));
      if (this.isFull) throw new Error("The disk is full.");
      return act();
    };
    const files = this.#files;
    const disk = {};
    for (const name of ["list", "createFolder", "rename", "remove", "syncFolder"])
      disk[name] = async (...values) => {
        if (this.isUnreadable) throw new Error("The disk cannot be read.");
        return files[name](...values);
      };
    disk.open = async (path, options) => {
      if (this.isUnreadable) throw new Error("The disk cannot be read.");
      const file = await files.open(path, options);
      const opened = { path };
      for (const name of ["size", "read", "truncate", "close"])
        opened[name] = (...values) => file[name](...values);
      // Journals fill new files with zeros, which memory already contains.
      let isNew = (await file.size()) === 0;
      opened.write = async (at, chunks) => {
        isNew &&= zeros.equals(chunks[0]);
        if (!isNew) await file.write(at, chunks);
        else if (at === 0) await file.truncate(1 << 24);
      };
      opened.sync = () => write(path, () => file.sync());
      opened[Symbol.asyncDispose] = () => file.close();
      return opened;
    };
    return disk;
  }

  #createChannel() {
    const channel = {
      send: (to, message) => {
        const [other, sent] = [this.#world.servers.get(to), message.slice()];
        if (!other?.process || other.isCut || this.isCut) return false;
        const { process: there } = other;
        this.#world.later(1, () => other.process === there && other.receive?.(this.id, sent), there);
        return true;
      },
      receive: (receiver) => {
        this.receive = receiver;
      },
      [Symbol.dispose]: () => {
        this.receive = undefined;
      },
    };
    return channel;
  }
}
