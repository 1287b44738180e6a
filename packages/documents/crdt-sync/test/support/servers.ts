// Document servers in virtual time, and ways to stop their work halfway.
import { createText } from "@coterie/crdt";
import { withHost } from "@coterie/node-kit";
import { World } from "@coterie/simulation";
import { sleep, started } from "@coterie/simulation/test/waiting";
import { sourceOf } from "../../src/content.ts";
import { Histories } from "../../src/history/server.ts";
import { chooseServeOptions } from "../../src/options.ts";
import { Connection } from "../../src/server/connections/connection.ts";
import { Documents } from "../../src/server/documents/documents.ts";
import { Copier } from "../../src/server/replication/copier.ts";
import { DocumentStore } from "../../src/server/storage/document-store.ts";
import { clientMessages, serverMessages } from "../../src/wire/messages.ts";
import { Inbox } from "../../src/wire/outbox.ts";

export const upTo = (count, first = 0) => Array.from({ length: count }, (_, i) => first + i);
export const seedOf = (name) => `${process.env.FC_SEED ?? 1}/${name}`;
export const append = (text, words) => text.insert(text.length, words);

export function drawsOf(host) {
  const random = host.random.fork("test");
  const below = (bound) => Math.floor(random.float() * bound);
  return { below, pick: (...choices) => choices[below(choices.length)], pause: (ms) => sleep(host, ms) };
}

/** Returns a host that collects its warnings and its running timers. */
export function watched(plain) {
  const [warnings, timers, { clock }] = [[], new Set(), plain];
  const wake = (ms, run) => {
    const cancel = clock.wake(ms, () => timers.delete(cancel) && run());
    timers.add(cancel);
    return () => void (timers.delete(cancel) && cancel());
  };
  const host = withHost(plain, {
    clock: { now: () => clock.now(), wall: () => clock.wall(), wake },
    warn: (text) => void warnings.push(text),
  });
  return { host, warnings, timers, ...drawsOf(plain) };
}

/** Runs `act` in virtual time. */
export function inWorld(name, act) {
  return new World({ seed: seedOf(name), nodes: 1, start: async (host) => watched(host) }).call(
    "n1",
    act,
    1e7,
  );
}

/** Gives a new disk a small first journal segment, because each start reads all of it. */
export async function shortenJournal(host, segmentBytes = 1 << 18) {
  if (host.epoch === 1) await (await DocumentStore.open(host, false, segmentBytes))[Symbol.asyncDispose]();
}

export async function startServers(nodes, start, network) {
  const world = new World({
    seed: "servers",
    nodes,
    network,
    async start(host) {
      await shortenJournal(host);
      return start(host);
    },
  });
  await started(world);
  const restart = async (id, isWiped = false) => {
    world.crash(id);
    if (isWiped) world.wipe(id);
    world.start(id);
    await world.call(id, () => {});
  };
  return { world, restart, ask: (id, act) => world.call(id, act, 1e7) };
}

/** Puts a server together as `serveDocuments` does, but returns its parts. */
export async function assemble(plain, { reauthorize, polls = true, ...options } = {}) {
  const node = watched(plain);
  const { host, pause } = node;
  const chosen = chooseServeOptions({ idleMs: 100, ...options });
  const store = await DocumentStore.open(host, false, 1 << 19);
  const documents = new Documents(host, store, chosen, options.onChange && chosen);
  const handlers = {};
  const histories = new Histories(host, documents, handlers, chosen.history);
  const copier = documents.servers && new Copier(host, documents, documents.servers, reauthorize);
  if (polls) copier?.startPolling();
  const later = (ms, run) => host.clock.wake(host.clock.now() + ms, run);
  const settings = { ...chosen, later, documents, handlers, timeoutMs: 1e9 };
  const authorize = async (_, user) => ({ mayWrite: true, user });
  return Object.assign(node, {
    ...{ store, documents, handlers, histories, copier },
    read: (name) => documents.use(name, ({ content }) => String(content)),
    write: (name, words) =>
      documents.use(name, (shared) => {
        append(shared.content, words);
        return shared.whenStored();
      }),
    connect: (more) => connect({ ...settings, authorize, ...more }, pause),
    /** Resolves with a page of the user `replica` that has joined. */
    async page(replica, name = "d", content = createText({ unsafeReplicaId: replica })) {
      const page = node.connect();
      await page.join(name, content);
      return page;
    },
    async close() {
      await histories.close();
      copier?.close();
      await documents.close();
    },
  });
}

/** Runs `act` with the parts of one server. */
export function withServer(options, act) {
  return inWorld("server", async ({ host }) => act(await assemble(host, options)));
}

/** A page whose messages are written by the test. It has one room. */
function connect(settings, pause) {
  const [messages, inbox] = [[], new Inbox(1 << 26)];
  const send = (bytes) => {
    const whole = inbox.receive(bytes);
    if (whole === undefined) return;
    const message = serverMessages.decode(whole);
    messages.push(message);
    if (message.update?.length > 0) page.content.apply(message.update);
  };
  const socket = { bufferedBytes: 0, send, close: (code = "closed") => (socket.closed = code) };
  let number = 0;
  const page = {
    ...{ messages, socket, connection: new Connection(socket, settings) },
    /** Returns the kinds or codes of the messages since the last call. */
    heard: () => messages.splice(0).map(({ kind, code }) => code || kind),
    say(message) {
      page.connection.receive(clientMessages.encode({ room: 0, ...message }));
      return pause(30);
    },
    join(document = "d", content = page.content ?? createText({ unsafeReplicaId: "page" })) {
      const { replica } = Object.assign(page, { content }).content;
      return page.say({
        kind: "join",
        document,
        replica,
        token: replica,
        version: sourceOf(content).version(),
      });
    },
    write(words) {
      append(page.content.root ?? page.content, words);
      return page.say({ kind: "update", number: ++number, update: page.content.takeUpdate() });
    },
    leave: () => page.connection.close(),
  };
  return page;
}

/** Holds back the selected calls of a method. Each waits until the test lets it `go` or `fail`, or ends the hold. */
export function hold(object, method, isHeld = () => true) {
  const [real, calls] = [object[method], []];
  object[method] = (...values) => {
    const call = () => real.apply(object, values);
    if (!isHeld(...values)) return call();
    return new Promise((resolve, reject) => {
      calls.push({
        go: () => resolve(call()),
        fail: (error = new Error("The disk is full.")) => reject(error),
      });
    });
  };
  return Object.assign(calls, {
    end() {
      object[method] = real;
      for (const { go } of calls.splice(0)) go();
    },
  });
}

/** Returns an object whose `end` becomes the result of a promise, or the code or message of its error. */
export function follow(promise) {
  const followed = { end: "pending" };
  promise.then(
    (end) => Object.assign(followed, { end }),
    (error) => Object.assign(followed, { end: error.code ?? error.message }),
  );
  return followed;
}
