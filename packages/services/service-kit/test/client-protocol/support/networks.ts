import { seededRandom, sleep } from "@coterie/host";
import { ManualClock } from "@coterie/test-support";
import { Access, Gateway } from "../../../src/client-protocol/gateway/index.ts";
import { Link } from "../../../src/client-protocol/index.ts";
import { echo, never } from "./gateways.ts";

/** Two carriers with unlimited buffers between them. The bytes of a frame arrive bit by bit, at the current speed of `path`. */
function slowPair(clock, path, node) {
  const ends = [0, 1].map((i) => {
    const queue = [];
    const transmit = () => {
      const [first] = queue;
      const bytes = Math.min(first.left, 125 * path.mbits * 200);
      clock.wake(clock.now() + bytes / (125 * path.mbits), () => {
        first.left -= bytes;
        const event = first.left > 0 ? (listener) => listener.bytes?.() : queue.shift().event;
        clock.wake(clock.now() + path.tripMs / 2, () => ends[1 - i].receive(event));
        if (queue.length > 0) transmit();
      });
    };
    const put = (left, event) => end.isClosed || (queue.push({ left, event }) === 1 && transmit());
    const inbox = [];
    const end = {
      bufferedBytes: 0,
      listen: (listener) => (end.listener = listener),
      send: (frame) => put(frame.length, (listener) => listener.frame(frame)),
      receive(...events) {
        inbox.push(...events);
        while (inbox.length > 0 && !end.isPaused && !end.isClosed && !node.isFrozen)
          inbox.shift()(end.listener);
      },
      pause(isPaused) {
        end.isPaused = isPaused;
        end.receive();
      },
      close() {
        put(0, (listener) => listener.closed("closed"));
        end.isClosed = true;
      },
    };
    return end;
  });
  node.ends.push(...ends);
  return ends;
}

/** Gateways behind a load balancer that takes them in turn. Tests may change `path` at any time. */
export function networkOf({ count = 1, limits, ...given } = {}) {
  const clock = new ManualClock();
  const path = { mbits: 1_000, tripMs: 2, handshakeMs: 0, ...given };
  const written = [];
  const methods = {
    echo,
    read: { run: (length) => new Uint8Array(length) },
    write: { run: ([id]) => void written.push(id) },
    wait: { run: (ms) => sleep(clock, ms) },
    poll: { isPoll: true, run: never },
  };
  const nodes = Array.from({ length: count }, (_, i) => ({
    gateway: new Gateway(
      { id: `g${i}`, clock, measure: () => () => {} },
      { services: { test: async () => methods }, limits },
    ),
    ends: [],
    thaw() {
      this.isFrozen = false;
      for (const end of this.ends) end.receive();
    },
  }));
  let [turn, clients] = [0, 0];
  const network = {
    ...{ clock, path, nodes, written, dials: 0 },
    /** `pick` returns the number of the next node. */
    client({ pick = () => turn++, ...options } = {}) {
      const dial = async (signal) => {
        network.dials++;
        const node = nodes[pick() % count];
        await sleep(clock, 2 * path.tripMs + path.handshakeMs, signal);
        if (node.isDown) throw new Error("refused");
        const ends = slowPair(clock, path, node);
        node.gateway.accept(ends[1], new Access("token", "all"));
        return ends[0];
      };
      return new Link({ clock, random: seededRandom(clients++), dial, ...options });
    },
    /** Returns an object that gets the call's outcome and duration. */
    track(call) {
      const outcome = { at: clock.now() };
      const end = (fields) => Object.assign(outcome, fields, { ms: clock.now() - outcome.at });
      call.then(
        (value) => end({ name: "done", value }),
        ({ name, mayCommit }) => end({ name, mayCommit }),
      );
      return outcome;
    },
    async connected(options) {
      const link = network.client(options);
      const first = network.track(link.call("test.echo", 1, { timeoutMs: 200_000 }));
      while (!first.name) await clock.pass(100);
      return link;
    },
  };
  return network;
}
