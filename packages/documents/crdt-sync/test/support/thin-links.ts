// Slow connections between the pages and servers of pages.ts.
import { WIRE_VERSION } from "../../src/wire/handshake.ts";

const SEGMENT_BYTES = 1_400;

/** One direction of a connection. The system and proxies hold `hiddenBytes`, which the sender no longer sees. */
class Wire {
  carriedBytes = 0;
  #world;
  #link;
  #freeMs = 0;

  constructor(world, link) {
    this.#world = world;
    this.#link = link;
  }

  get bufferedBytes() {
    const { bytesPerMs, hiddenBytes } = this.#link;
    return Math.max(0, (this.#freeMs - this.#world.now) * bytesPerMs - hiddenBytes);
  }

  carry(bytes, arrived, segmentArrived) {
    const world = this.#world;
    const step = segmentArrived ? Math.max(SEGMENT_BYTES, 1_000 * this.#link.bytesPerMs) : bytes;
    for (let left = bytes; left > 0; left -= step) {
      const size = Math.min(left, step);
      this.#freeMs = Math.max(this.#freeMs, world.now) + size / this.#link.bytesPerMs;
      world.later(this.#freeMs - world.now + 1, () => {
        this.carriedBytes += size;
        segmentArrived?.(size);
        if (left === size) arrived();
      });
    }
  }
}

/** Makes the connections to the host `thin` slow. They lead to `server`. Returns the sockets, which grow with each connection. */
export function thinLink(world, server, { bytesPerMs = 1, hiddenBytes = Number.POSITIVE_INFINITY } = {}) {
  const [sockets, Fast] = [[], globalThis.WebSocket];
  globalThis.WebSocket = class {
    static OPEN = 1;
    readyState = 1;
    up = new Wire(world, { bytesPerMs, hiddenBytes });
    down = new Wire(world, { bytesPerMs, hiddenBytes });

    constructor(url) {
      // biome-ignore lint/correctness/noConstructorReturn: other pages keep their fast sockets.
      if (new URL(url).host !== "thin") return new Fast(url);
      const { up, down } = this;
      sockets.push(this);
      world.later(1, () => {
        this.connection = server.accept({
          get bufferedBytes() {
            return down.bufferedBytes;
          },
          send: (bytes) => down.carry(bytes.length, () => this.onmessage?.({ data: bytes.slice().buffer })),
          ping: () => down.carry(2, () => up.carry(6, () => this.connection.markAlive())),
          close: () => world.later(1, () => this.onclose({ code: 1006 })),
        });
        this.connection.welcome(WIRE_VERSION);
        this.onopen();
      });
    }

    get bufferedAmount() {
      return this.up.bufferedBytes;
    }

    send(bytes) {
      const { connection } = this;
      this.up.carry(
        bytes.length,
        () => connection.receive(bytes),
        (size) => connection.noticeBytes(size),
      );
    }

    close() {
      this.readyState = 3;
      this.up.carry(6, () => server.left(this.connection));
    }
  };
  return sockets;
}
