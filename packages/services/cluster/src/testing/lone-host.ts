import { type Clock, type Host, MetricsRegistry, seededRandom } from "@coterie/host";
import { type Disk, memoryDisk } from "@coterie/storage";
import { type Channel, type Codec, NobodyAnsweredError, type Transport } from "@coterie/transport";

const id = "test";

/** A host without sockets, files or real timers. */
export function loneHost(clock: Clock, warn: (text: string) => void, onWrite: () => void): Host {
  const failure = new AbortController();
  const metrics = new MetricsRegistry();
  return {
    id,
    epoch: 1,
    clock,
    warn: (text) => warn(text),
    // biome-ignore lint/plugin: two test clusters must not draw the same idempotency keys.
    random: seededRandom(crypto.randomUUID()),
    transport: loopback(clock),
    disk: watchedDisk(onWrite),
    failed: failure.signal,
    fail(error) {
      if (!failure.signal.aborted) warn(`The test cluster has stopped: ${error?.message}`);
      failure.abort(error);
    },
    reach: () => {},
    metrics: () => metrics.read(),
    measure: (name, source) => metrics.add(name, source),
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

/** Delivers a node's messages to itself. `memoryNetwork` would use `setImmediate`, which a test runner may have replaced. */
function loopback(clock: Clock): Transport {
  return {
    id,
    address: `memory://${id}`,
    connect: () => {},
    disconnect: () => {},
    discover: (address) => Promise.reject(new NobodyAnsweredError(address, 0)),
    metrics: () => ({}),
    open<Message>(name: string, codec: Codec<Message>): Channel<Message> {
      let receiver: ((from: string, message: Message) => void) | undefined;
      return {
        name,
        send(to, message) {
          if (to !== id) return false;
          const bytes = codec.encode(message).finish();
          clock.wake(clock.now(), () => receiver?.(id, codec.decode(bytes)));
          return true;
        },
        receive(next) {
          receiver = next;
        },
        drained: async () => {},
        [Symbol.dispose]() {
          receiver = undefined;
        },
      };
    },
    [Symbol.asyncDispose]: async () => {},
  };
}
