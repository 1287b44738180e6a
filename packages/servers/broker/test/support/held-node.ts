// A real node whose log, clock and sockets are in the hands of a test.
import { Duplex } from "node:stream";
import { seededRandom } from "@coterie/host";
import { generate, parser } from "mqtt-packet";
import { methodBytes, readMethod } from "../../src/amqp/methods.ts";
import { admit } from "../../src/amqp091/connection.ts";
import { Frames, frameType } from "../../src/amqp091/frames.ts";
import { protocolHeader } from "../../src/amqp091/protocol-headers.ts";
import { MqttConnection } from "../../src/mqtt/mqtt-connection.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";
import { declare, empty, memoryOverflow } from "./harness.ts";

export const turn = () => new Promise(setImmediate);

export class HeldNode {
  now = 0;
  term;
  /** The proposals that the log has not answered. Each has `entry`, `bytes`, `apply`, `resolve` and `reject`. */
  proposals = [];
  leader = "a";
  /** Whether the log accepts the entry that activates the rules. */
  acceptsRules = true;
  /** Whether the log applies each entry without a call of `settle`. */
  isQuick = false;
  /** Called when the node catches up with the log. */
  barrier = async () => {};
  timers = new Set();
  random = seededRandom(1);
  #index = 0;
  #foreign = 0;

  static async start(options = {}, about = {}) {
    const node = Object.assign(new HeldNode(), about);
    const wake = (at, act) => {
      const timer = { at, act };
      node.timers.add(timer);
      return () => node.timers.delete(timer);
    };
    const clock = { now: () => node.now, wall: () => node.now, wake };
    node.host = {
      id: "a",
      epoch: 1,
      clock,
      random: node.random,
      failed: new AbortController().signal,
      warn() {},
      measure: () => () => {},
    };
    const settings = settingsOf({ log: async (_, given) => node.#log(given), voters: ["a"], ...options });
    const overflow = { ...memoryOverflow, async [Symbol.asyncDispose]() {} };
    node.server = new Server(
      node.host,
      { ...settings, heartbeatSeconds: options.heartbeatSeconds ?? 0 },
      overflow,
    );
    await node.server.join();
    await node.settle();
    return node;
  }

  #log({ stateMachine: machine, commandBytesMax }) {
    this.commandBytesMax = commandBytesMax;
    const propose = async (entry) => {
      if (entry.rules !== undefined && !this.acceptsRules) throw new Error("no majority");
      const bytes = machine.commands.encode(entry);
      const apply = () => machine.apply(machine.commands.decode(bytes), this.#nextPosition());
      if (this.isQuick) return Promise.resolve().then(apply);
      return new Promise((resolve, reject) => this.proposals.push({ entry, bytes, apply, resolve, reject }));
    };
    const status = () => ({ leader: this.leader });
    return { propose, status, barrier: () => this.barrier(), async [Symbol.asyncDispose]() {} };
  }

  #nextPosition() {
    return { index: ++this.#index, time: this.now, term: this.term };
  }

  get state() {
    return this.server.machine.state;
  }

  /** Applies an entry of node b. */
  applyForeign(...operations) {
    const entry = { node: "b", life: 1, number: ++this.#foreign, wall: this.host.clock.wall(), operations };
    this.server.machine.apply(entry, this.#nextPosition());
  }

  /** Replaces the state by its own snapshot. */
  async restore() {
    const { machine } = this.server;
    await machine.restore(ReadableStream.from([...machine.snapshot()]));
    await this.settle();
  }

  /** The result of a call that needs the log. */
  async run(promise) {
    await Promise.allSettled([promise, this.settle()]);
    return promise;
  }

  /** Lets time pass, and then lets the log catch up. */
  async wait(ms) {
    await this.pass(ms);
    await this.settle();
  }

  /** Makes the node wait when it catches up with the log, until the returned function is called. */
  holdBarrier() {
    const { promise, resolve } = Promise.withResolvers();
    this.barrier = () => promise;
    return () => this.run(resolve());
  }

  /** Lets time pass while the log applies nothing. */
  async pass(ms) {
    const end = this.now + ms;
    do {
      this.now = Math.min(end, this.now + 250);
      for (const timer of [...this.timers])
        if (timer.at <= this.now && this.timers.delete(timer)) timer.act();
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
      setKeepAlive: (isOn) => Object.assign(socket, { hasKeepAlive: isOn }),
      catchUp() {
        const { unread } = socket;
        Object.assign(socket, { isStalled: false, unread: undefined });
        unread?.();
      },
    });
    return socket;
  }

  /** A client of AMQP 0-9-1 that has sent only the protocol header. */
  greeted({ frameMax = 131_072, remoteAddress = "127.0.0.1", remotePort = 1, header = protocolHeader } = {}) {
    const frames = new Frames(frameMax - 8);
    const heard = [];
    const socket = this.socket((chunk) => {
      frames.add(chunk);
      for (let frame = frames.next(); frame; frame = frames.next()) {
        const { type, channel, payload } = frame;
        if (type === frameType.method) heard.push({ ...readMethod(payload), channel, parts: [] });
        if (type === frameType.header) heard.at(-1).properties = payload.subarray(12);
        if (type === frameType.body) heard.at(-1).parts.push(payload);
        if (type === frameType.heartbeat) socket.heartbeats++;
      }
    });
    const encode = (channel, name, args = {}, body = undefined, properties = undefined) => {
      const all = [frameOf(frameType.method, channel, methodBytes(name, args))];
      if (body === undefined) return all[0];
      all.push(headerOf(channel, body.length, properties));
      for (let at = 0; at < body.length; at += frameMax - 8)
        all.push(frameOf(frameType.body, channel, body.subarray(at, at + frameMax - 8)));
      return Buffer.concat(all);
    };
    const send = (...request) => socket.push(encode(...request));
    /** Sends requests or bytes in one chunk. Returns the names of the methods that have arrived, with their codes. */
    const ask = async (...requests) => {
      const chunks = requests.map((one) => (Array.isArray(one) ? encode(...one) : one));
      if (chunks.length > 0) socket.push(Buffer.concat(chunks));
      await this.settle();
      return heard
        .splice(0)
        .map(({ name, args }) => (args.code ? `${name} ${args.code}` : name))
        .join();
    };
    admit(this.server, Object.assign(socket, { remoteAddress, remotePort, heartbeats: 0 }));
    socket.push(header);
    return { socket, heard, encode, send, ask };
  }

  /** Connects a client of AMQP 0-9-1, opens channel 1 and declares the queue q. */
  async amqp(options = {}) {
    const client = this.greeted(options);
    await client.ask(...handshake(options));
    await client.ask([1, "channel.open"], [1, "queue.declare", { ...declare, queue: "q" }]);
    return client;
  }

  /** A client of MQTT that has sent nothing. */
  mqttSocket(protocolVersion = 5) {
    const heard = [];
    const packets = parser({ protocolVersion }).on("packet", (packet) => heard.push(packet));
    const socket = this.socket((chunk) => packets.parse(chunk));
    const encode = (packet) => (Buffer.isBuffer(packet) ? packet : generate(packet, { protocolVersion }));
    /** Sends packets or bytes in one chunk. */
    const send = (...all) => socket.push(Buffer.concat(all.map(encode)));
    /** Also returns the packets that have arrived. */
    const ask = async (...all) => {
      if (all.length > 0) send(...all);
      await this.settle();
      return heard.splice(0);
    };
    this.server.add(new MqttConnection(this.server, socket, 100));
    return { socket, heard, send, ask };
  }

  /** Connects a client of MQTT. Default: version 5. */
  async mqtt(clientId, more = {}) {
    const client = this.mqttSocket(more.protocolVersion);
    const [connack, ...others] = await client.ask(mqttConnect(clientId, more));
    client.heard.push(...others);
    return { ...client, connack };
  }

  /** Connects a client of AMQP 1.0. */
  async amqp1(rhea, { remoteAddress = "127.0.0.1", ...options } = {}) {
    const far = this.socket((chunk) => queueMicrotask(() => near.push(chunk)));
    const near = this.socket((chunk) => queueMicrotask(() => far.push(chunk)));
    admit(this.server, Object.assign(far, { remoteAddress }));
    const connect = (_port, _host, _options, onConnected) => setImmediate(onConnected) && near;
    const details = { connection_details: () => ({ connect, options: {} }), reconnect: false };
    const client = rhea.create_container().connect({ ...details, ...options });
    for (const name of ["disconnected", "connection_error", "error"]) client.on(name, () => {});
    await this.settle();
    return { socket: far, near, client };
  }
}

/** What a client of AMQP 0-9-1 sends after the protocol header. */
export function handshake({
  login = "guest:guest",
  vhost = "/",
  frameMax = 131_072,
  heartbeat = 0,
  ...more
} = {}) {
  const response = Buffer.from(`\0${login.replace(":", "\0")}`);
  const start = { clientProperties: empty, mechanism: "PLAIN", response, locale: "", ...more };
  return [
    [0, "connection.start-ok", start],
    [0, "connection.tune-ok", { channelMax: 0, frameMax, heartbeat }],
    [0, "connection.open", { vhost }],
  ];
}

export const mqttConnect = (clientId, more) => ({
  cmd: "connect",
  clientId,
  protocolVersion: 5,
  keepalive: 0,
  ...more,
});

export function headerOf(channel, size, properties = Buffer.alloc(2)) {
  const header = Buffer.alloc(12);
  header.writeUInt16BE(60);
  header.writeBigUInt64BE(BigInt(size), 4);
  return frameOf(frameType.header, channel, Buffer.concat([header, properties]));
}

export function frameOf(type, channel, payload) {
  const head = Buffer.alloc(7, type);
  head.writeUInt16BE(channel, 1);
  head.writeUInt32BE(payload.length, 3);
  return Buffer.concat([head, payload, Buffer.of(0xce)]);
}
