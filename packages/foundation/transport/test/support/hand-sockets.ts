import { setImmediate as turn } from "node:timers/promises";
import { Hello } from "../../src/gen/link.ts";
import { Counters } from "../../src/metrics.ts";
import { zmqSettings } from "../../src/options.ts";
import { RefusedPeers } from "../../src/refused-peers.ts";
import { question, readLinkFrame } from "../../src/wire/link-frame.ts";
import { Assembly } from "../../src/wire/pieces.ts";
import { reversedMagic } from "../../src/wire/reversed.ts";
import { ForeignSockets } from "../../src/zmq/foreign-sockets.ts";
import { RefusalEvents } from "../../src/zmq/refusal-events.ts";
import { ZmqTransport } from "../../src/zmq/transport.ts";
import { textsIn } from "./frames.ts";
import { ManualClock } from "./manual-clock.ts";
import { text } from "./text.ts";

export const addressOf = (place: string): string => `ipc:///in-memory/${place}`;

/** The parts of a message each have their own memory, and are read from the sender's memory only on arrival. */
export const arrived = (part: Uint8Array) => Buffer.from(new Uint8Array(part).buffer);

/** One connection from a DEALER to a ROUTER. */
class Wire {
  /** Messages in transit to the ROUTER, and its replies in transit. */
  out = [];
  back = [];
  /** Every record that the socket has accepted. */
  carried = [];
  #assembly = new Assembly(Number.POSITIVE_INFINITY);
  /** Nothing moves, and neither end notices, as if a cable was pulled. */
  isHeld = false;
  hadFault = false;
  isClosed = false;
  sending = false;
  lane = "control";
  #urgent = [];
  #end = Promise.withResolvers();
  ended = this.#end.promise;

  constructor(parts) {
    Object.assign(this, parts);
  }

  sendFirst(message) {
    if (message[0] === question && message[1] && Hello.decode(message[1]).bulk) this.lane = "bulk";
    this.#urgent.push([message].flat());
    this.send();
  }

  send() {
    if (this.sending || this.isClosed) return;
    this.sending = true;
    for (;;) {
      this.out.push(...this.#urgent.splice(0));
      const frame = this.user.next();
      if (frame === undefined) break;
      this.out.push([frame.bytes, ...frame.lent]);
      if (this.keepsTexts) {
        const whole = frame.pieceOf
          ? this.#assembly.add(frame.bytes, frame.lent.map(arrived))?.[0]
          : frame.bytes;
        if (whole) this.carried.push(...textsIn(whole));
      }
      this.user.sent(frame);
    }
    this.sending = false;
    this.user.idled();
  }

  listen() {}

  close(lingerMs) {
    Object.assign(this, { isClosed: true, lingerMs });
    this.#end.resolve();
  }

  hold() {
    Object.assign(this, { isHeld: true, hadFault: true });
  }

  /** The connection is reset, and everything in transit is lost. */
  cut() {
    Object.assign(this, { out: [], back: [], isHeld: false, hadFault: true });
    if (!this.isClosed) this.user.broken();
  }

  /** Delivers one message in each direction. Returns whether anything has happened. */
  async move() {
    if (this.isHeld || (this.isClosed && this.out.length === 0)) return false;
    if (!this.router?.isOpen) {
      this.cut();
      return true;
    }
    const parts = this.out.shift()?.map(arrived);
    if (parts) await this.router.receiver(this.route, parts[0], parts.slice(1));
    const reply = this.user.listening && !this.isClosed && this.back.shift();
    if (Array.isArray(reply)) this.user.carried(arrived(reply[0]), reply.slice(1).map(arrived));
    else if (reply) this.user.received(readLinkFrame(reply));
    return Boolean(parts || reply);
  }
}

/** Sockets in memory and in virtual time, under the real transport. No socket of the system is opened. */
export class HandSockets {
  readonly clock = new ManualClock();
  /** Every connection that was ever opened. */
  readonly wires = [];
  /** While this is set, `connect` throws it. */
  shortage = undefined;
  /** Whether connections list their records in `carried`. */
  keepsTexts = true;
  /** Connections to these addresses get no reply, as behind a firewall that drops packets. */
  readonly dropping = new Set();
  /** Whether new connections of this node to this address get no reply either. */
  drops = (_node, _address) => false;
  #routers = new Map();

  /** Opens an address. `receiver` gets the messages that arrive there. */
  listen(address, receiver) {
    const router = { isOpen: true, receiver };
    this.#routers.set(address, router);
    router.reply = async (route, frame, rest) => {
      const wire = this.wires.findLast((one) => one.router === router && one.route === route);
      if (wire === undefined) return false;
      wire.back.push(frame[0] === reversedMagic ? [frame, ...rest] : frame);
      return wire.isHeld || !wire.isClosed;
    };
    return router;
  }

  #connect(owner, address, { routingId, serverKey, stalledMs }, user) {
    if (this.shortage) throw this.shortage;
    const route = routingId ?? `\0${this.wires.length}`;
    const router = this.#routers.get(address);
    this.wires.push(
      new Wire({
        owner,
        address,
        route,
        serverKey,
        stalledMs,
        user,
        router,
        keepsTexts: this.keepsTexts,
        at: this.clock.now(),
      }),
    );
    if (this.dropping.has(address) || this.drops(owner, address)) this.wires.at(-1).hold();
    return this.wires.at(-1);
  }

  /** A transport with one channel on each lane. `place` names its address. */
  node(id, { place = id, ...options } = {}) {
    const address = addressOf(place);
    const node = { id, address, heard: [], refused: [] };
    const router = this.listen(address);
    const sockets = {
      address,
      read: (receiver, arriving) => Object.assign(router, { receiver, arriving }),
      reply: router.reply,
      connect: (...parts) => this.#connect(node, ...parts),
      close: async () => Object.assign(router, { isOpen: false }),
    };
    const refused = new RefusedPeers((one) => node.refused.push(one));
    const reports = {
      counters: new Counters(),
      refusals: new RefusalEvents(id),
      refused,
      foreign: new ForeignSockets(id),
    };
    const settings = zmqSettings({ id, listen: address, lingerMs: 0, ...options });
    const transport = new ZmqTransport(settings, sockets, reports, this.clock);
    for (const lane of ["control", "bulk"]) {
      node[lane] = transport.open(lane, text, { lane });
      node[lane].receive((from, message) => node.heard.push(`${from} ${message}`));
    }
    return Object.assign(node, {
      transport,
      router,
      wires: () => this.wires.filter(({ owner }) => owner === node),
      metrics: () => transport.metrics(),
      close: () => transport[Symbol.asyncDispose](),
    });
  }

  /** Two nodes, of which the first has a working control link to the second. */
  async pair(ofA = {}, ofB = {}) {
    const [a, b] = [this.node("a", ofA), this.node("b", ofB)];
    a.transport.connect("b", b.address);
    a.control.send("b", "first");
    await this.calm();
    b.heard.length = 0;
    return [a, b];
  }

  /** A connection without a transport. `say` sends one message and returns the replies. */
  dial(address, routingId) {
    const replies = [];
    const user = {
      next() {},
      idled() {},
      broken() {},
      listening: true,
      received: (one) => replies.push(one),
    };
    const wire = this.#connect(undefined, address, { routingId }, user);
    const say = async (...parts) => {
      wire.sendFirst(parts);
      await this.calm();
      return replies.splice(0);
    };
    return Object.assign(wire, { say });
  }

  /** Delivers messages until none can move. */
  async calm() {
    for (let hasMoved = true; hasMoved;) {
      hasMoved = false;
      await turn();
      for (const wire of this.wires) while (await wire.move()) hasMoved = true;
    }
  }

  /** Lets time pass while messages travel. */
  async pass(ms) {
    for (let left = ms; left > 0; left -= 500) {
      await this.calm();
      this.clock.pass(Math.min(left, 500));
    }
    await this.calm();
  }
}
