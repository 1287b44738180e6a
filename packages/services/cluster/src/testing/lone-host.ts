import { type Host, MetricsRegistry, seededRandom } from "@coterie/node-kit";
import type { Channel, Clock, Codec, Disk, Transport } from "@coterie/ports";
import { memoryDisk } from "@coterie/storage";
import { NobodyAnsweredError } from "@coterie/transport";

/** Connects the hosts of one test: what receives a message, by host and channel. */
export type Receivers = Map<string, (from: string, bytes: Uint8Array) => void>;

export interface LoneHostParts {
  readonly clock: Clock;
  readonly receivers: Receivers;
  warn(text: string): void;
  onWrite(): void;
}

/** A host without sockets, files or real timers. */
export function loneHost(id: string, { clock, receivers, warn, onWrite }: LoneHostParts): Host {
  const failure = new AbortController();
  const metrics = new MetricsRegistry();
  return {
    id,
    epoch: 1,
    clock,
    warn: (text) => warn(text),
    // biome-ignore lint/plugin: two test clusters must not draw the same idempotency keys.
    random: seededRandom(crypto.randomUUID()),
    transport: loopback(id, clock, receivers),
    disk: watchedDisk(onWrite),
    failed: failure.signal,
    fail(error) {
      if (!failure.signal.aborted) warn(`The test cluster has stopped: ${error?.message}`);
      failure.abort(error);
    },
    reach: () => {},
    metrics: () => metrics.read(),
    measure: (name, source, description) => metrics.add(name, source, description),
    measured: () => metrics.parts(),
    [Symbol.asyncDispose]: async () => {},
  };
}

function watchedDisk(onWrite: () => void): Disk {
  const disk = memoryDisk();
  const open = disk.open.bind(disk);
  disk.open = async (...args) => {
    const file = await open(...args);
    const write = file.write.bind(file);
    file.write = (...args) => {
      onWrite();
      return write(...args);
    };
    return file;
  };
  return disk;
}

/** Delivers messages on the test's clock. `memoryNetwork` would use `setImmediate`, which a test runner may have replaced. */
function loopback(id: string, clock: Clock, receivers: Receivers): Transport {
  return {
    id,
    address: `memory://${id}`,
    connect: () => {},
    disconnect: () => {},
    discover: (address) => Promise.reject(new NobodyAnsweredError(address, 0)),
    metrics: () => ({}),
    open<Message>(name: string, codec: Codec<Message>): Channel<Message> {
      return {
        name,
        send(to, message) {
          if (to !== id && !receivers.has(`${to} ${name}`)) return false;
          const bytes = codec.encode(message).finish();
          clock.wake(clock.now(), () => receivers.get(`${to} ${name}`)?.(id, bytes));
          return true;
        },
        receive(next) {
          receivers.set(`${id} ${name}`, (from, bytes) => next(from, codec.decode(bytes)));
        },
        drained: async () => {},
        [Symbol.dispose]() {
          receivers.delete(`${id} ${name}`);
        },
      };
    },
    [Symbol.asyncDispose]: async () => {},
  };
}
