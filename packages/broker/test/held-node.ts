// A real node whose log, clock and sockets are in the hands of a test.
import { Duplex } from "node:stream";
import { seededRandom } from "@coterie/host";
import { generate, parser } from "mqtt-packet";
import { methodBytes, readMethod } from "../src/amqp/methods.ts";
import { MqttConnection } from "../src/mqtt/mqtt-connection.ts";
import { admit } from "../src/node/connection.ts";
import { Frames, frameType } from "../src/node/frames.ts";
import { protocolHeader } from "../src/node/protocol-headers.ts";
import { Server } from "../src/node/server.ts";
import { settingsOf } from "../src/options.ts";
import { declare, empty, memoryOverflow } from "./harness.ts";

export const turn = () => new Promise(setImmediate);

export class HeldNode {
  now = 0;
  /** The proposals that the log has not answered. Each has `entry`, `bytes`, `apply`, `resolve` and `reject`. */
  proposals = [];
  #timers = new Set();
  #index = 0;

  static async start(options = {}) {
    const node = new HeldNode();
    const wake = (at, act) => {
      const timer = { at, act };
      node.#timers.add(timer);
      return () => node.#timers.delete(timer);
    };
    const clock = { now: () => node.now, wall: () => node.now, wake };
    const host = { id: "a", epoch: 1, clock, random: seededRandom(1), failed: new AbortController().signal };
    const settings = settingsOf({ log: async (_, given) => node.#log(given), voters: ["a"], ...options });
    node.server = new Server(host, { ...settings, heartbeatSeconds: 0 }, memoryOverflow);
    await node.server.join();
    await node.settle();
    return node;
  }

  #log({ stateMachine: machine, commandBytesMax }) {
    this.commandBytesMax = commandBytesMax;
    const propose = (entry) => {
      const bytes = machine.commands.encode(entry);
      const apply = () =>
        machine.apply(machine.commands.decode(bytes), { index: ++this.#index, time: this.now });
      return new Promise((resolve, reject) => this.proposals.push({ entry, bytes, apply, resolve, reject }));
    };
    return { propose, status: () => ({ leader: "a" }), barrier: async () => {} };
  }

  /** Lets time pass while the log applies nothing. */
  async pass(ms) {
    const end = this.now + ms;
    do {
      this.now = Math.min(end, this.now + 250);
      for (const timer of [...this.#timers])
        if (timer.at <= this.now && this.#timers.delete(timer)) timer.act();
      await turn();
    } while (this.now < end);
  }

  /** Applies entries until the node is idle. No time passes. */
  async settle() {
    for (let idle = 0; idle < 3; idle++) {
      await this.pass(0);
      for (const { apply, resolve } of this.proposals.splice(0)) {
        resolve(apply());
        idle = 0;
      }
    }
  }

  queue(name = "q") {
    return this.server.queues().find((queue) => queue.name === name);
  }

  /** The node's end of a connection. While `isStalled` is set, the client does not read. */
  socket(hear) {
    const write = (chunk, _, done) => {
      const read = () => {
        hear(chunk);
        done();
      };
      if (socket.isStalled) socket.unread = read;
      else read();
    };
    const socket = Object.assign(new Duplex({ read() {}, write }), {
      remoteAddress: "127.0.0.1",
      remotePort: 1,
      setNoDelay() {},
      catchUp() {
        const { unread } = socket;
        Object.assign(socket, { isStalled: false, unread: undefined });
        unread?.();
      },
    });
    return socket;
  }

  /** Connects a client of AMQP 0-9-1, opens channel 1 and declares the queue q. */
  async amqp({ frameMax = 131_072, heartbeat = 0 } = {}) {
    const frames = new Frames(frameMax - 8);
    const heard = [];
    const socket = this.socket((chunk) => {
      frames.add(chunk);
      for (let frame = frames.next(); frame; frame = frames.next()) {
        const { type, channel, payload } = frame;
        if (type === frameType.method) heard.push({ ...readMethod(payload), channel, parts: [] });
        if (type === frameType.body) heard.at(-1).parts.push(payload);
      }
    });
    const encode = (channel, name, args, body) => {
      const all = [frameOf(frameType.method, channel, methodBytes(name, args))];
      if (body === undefined) return all[0];
      const header = Buffer.alloc(14);
      header.writeUInt16BE(60);
      header.writeUInt32BE(body.length, 8);
      all.push(frameOf(frameType.header, channel, header));
      for (let at = 0; at < body.length; at += frameMax - 8)
        all.push(frameOf(frameType.body, channel, body.subarray(at, at + frameMax - 8)));
      return Buffer.concat(all);
    };
    const send = (...request) => socket.push(encode(...request));
    admit(this.server, socket);
    socket.push(protocolHeader);
    const response = Buffer.from("\0guest\0guest");
    send(0, "connection.start-ok", { clientProperties: empty, mechanism: "PLAIN", response, locale: "" });
    send(0, "connection.tune-ok", { channelMax: 0, frameMax, heartbeat });
    send(0, "connection.open", { vhost: "/" });
    await this.settle();
    send(1, "channel.open", {});
    send(1, "queue.declare", { ...declare, queue: "q" });
    await this.settle();
    heard.length = 0;
    return { socket, heard, encode, send };
  }

  /** Connects a client of MQTT 5. */
  async mqtt(clientId, more = {}) {
    const heard = [];
    const packets = parser({ protocolVersion: 5 }).on("packet", (packet) => heard.push(packet));
    const socket = this.socket((chunk) => packets.parse(chunk));
    const send = (packet) => socket.push(generate(packet, { protocolVersion: 5 }));
    this.server.add(new MqttConnection(this.server, socket, 100));
    send({ cmd: "connect", clientId, protocolVersion: 5, keepalive: 0, ...more });
    await this.settle();
    heard.length = 0;
    return { socket, heard, send };
  }

  /** Connects a client of AMQP 1.0. */
  async amqp1(rhea) {
    const far = this.socket((chunk) => queueMicrotask(() => near.push(chunk)));
    const near = this.socket((chunk) => queueMicrotask(() => far.push(chunk)));
    admit(this.server, far);
    const connect = (_port, _host, _options, onConnected) => setImmediate(onConnected) && near;
    const details = { connection_details: () => ({ connect, options: {} }), reconnect: false };
    const client = rhea.create_container().connect(details);
    await this.settle();
    return { socket: far, client };
  }
}

function frameOf(type, channel, payload) {
  const head = Buffer.alloc(7, type);
  head.writeUInt16BE(channel, 1);
  head.writeUInt32BE(payload.length, 3);
  return Buffer.concat([head, payload, Buffer.of(0xce)]);
}
