import { seededRandom } from "@coterie/host";
import { FileNotFoundError } from "@coterie/storage";
import { idle, ManualClock } from "@coterie/test-support";
import { areZeros, SparseBytes } from "../../../../testing/simulation/src/disk/bytes.ts";

/** A disk in memory that does not store zeros, because a journal begins with 16 MiB of them. */
function sparseDisk() {
  const files = new Map();
  const nothing = async () => {};
  return {
    async open(path, { create = false } = {}) {
      if (create && !files.has(path)) files.set(path, new SparseBytes());
      const bytes = files.get(path);
      if (bytes === undefined) throw new FileNotFoundError(`${path} does not exist`);
      return {
        path,
        size: async () => bytes.length,
        read: async (position, length) => bytes.read(position, length),
        async write(position, chunks) {
          let at = position;
          for (const chunk of chunks) {
            if (areZeros(chunk)) bytes.clear(at, chunk.length);
            else bytes.write(at, chunk);
            at += chunk.length;
          }
        },
        truncate: async (length) => bytes.truncate(length),
        sync: nothing,
        close: nothing,
        [Symbol.asyncDispose]: nothing,
      };
    },
    list: async (folder) =>
      [...files.keys()]
        .filter((path) => path.startsWith(`${folder}/`))
        .map((path) => path.slice(folder.length + 1))
        .sort(),
    async rename(from, to) {
      files.set(to, files.get(from));
      files.delete(from);
    },
    remove: async (path) => void files.delete(path),
    createFolder: nothing,
    syncFolder: nothing,
  };
}

/** A disk in memory that awaits `before(step)` before each step, so that a test can delay it or let it fail. */
function steeredDisk() {
  const disk = { inner: sparseDisk(), before() {} };
  const steered = (object) =>
    new Proxy(object, {
      get: (_, step) =>
        typeof object[step] !== "function"
          ? object[step]
          : async (...args) => {
              await disk.before(step);
              const result = await object[step](...args);
              return step === "open" ? steered(result) : result;
            },
    });
  const { open, list, createFolder, rename, remove, syncFolder } = steered(disk.inner);
  return Object.assign(disk, { open, list, createFolder, rename, remove, syncFolder });
}

const errorWith = (code) => Object.assign(new Error(code), { code });

/** Hosts in virtual time that record what a node asks of them. Messages are encoded, and arrive without delay. */
export class HandHosts {
  clock = new ManualClock(1_000_000);
  /** Every message that was sent. */
  sent = [];
  /** Decides which messages are lost. */
  loses = () => false;
  #hosts = new Map();

  /** Starts a host, or starts it again with its disk. `changes` replace members of the host. */
  host(id, changes = {}) {
    const { epoch = 0, disk = steeredDisk() } = this.#hosts.get(id) ?? {};
    const failure = new AbortController();
    const host = {
      id,
      epoch: epoch + 1,
      disk,
      clock: this.clock,
      random: seededRandom(`${id} ${epoch}`),
      failed: failure.signal,
      fail: (error) => failure.abort(error),
      reach() {},
      warnings: [],
      warn: (text) => host.warnings.push(text),
      /** The open channels by name, and the calls of the transport. */
      channels: new Map(),
      calls: [],
      ...changes,
    };
    host.transport = {
      address: `hand://${id}`,
      open: (name, codec, options) => this.#open(host, name, codec, options),
      connect(peer, address) {
        if (!address.startsWith("hand://")) throw errorWith("ERR_INVALID_ADDRESS");
        host.calls.push(`connect ${peer} ${address}`);
      },
      disconnect: (peer) => host.calls.push(`disconnect ${peer}`),
      discover: async (address) => {
        host.calls.push(`discover ${address}`);
        if (!address.startsWith("hand://")) throw errorWith("ERR_INVALID_ADDRESS");
        const found = this.#hosts.get(address.slice("hand://".length));
        if (found === undefined || found.channels.size === 0) throw errorWith("ERR_NOBODY_ANSWERED");
        return found.id;
      },
    };
    this.#hosts.set(id, host);
    return host;
  }

  #open(host, name, codec, options) {
    if (host.channels.has(name)) throw errorWith("ERR_CHANNEL_IN_USE");
    const channel = {
      name,
      malformed: 0,
      send: (to, message) => {
        const packet = { from: host.id, to, name, lane: options?.lane, message };
        const bytes = codec.encode(message).finish();
        this.sent.push(packet);
        const arrive = () => this.#hosts.get(to)?.channels.get(name)?.arrive(host.id, bytes);
        if (!this.loses(packet)) void Promise.resolve().then(arrive);
        return true;
      },
      arrive(from, bytes) {
        let message: unknown;
        try {
          message = codec.decode(bytes);
        } catch {
          return channel.malformed++;
        }
        channel.receiver?.(from, message);
      },
      receive: (receiver) => Object.assign(channel, { receiver }),
      [Symbol.dispose]: () => host.channels.get(name) === channel && host.channels.delete(name),
    };
    host.channels.set(name, channel);
    return channel;
  }

  /** Lets time pass until the promise has settled, and returns it. */
  async finish(promise) {
    let isPending = true;
    const end = () => (isPending = false);
    promise.then(end, end);
    await idle();
    for (let ms = 1; isPending && ms < 200_000; ms *= 2) await this.clock.pass(ms);
    if (isPending) throw new Error("the call does not end");
    return promise;
  }
}
