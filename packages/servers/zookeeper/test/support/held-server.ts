import { ok } from "node:assert/strict";
import { Duplex } from "node:stream";
import { seededRandom } from "@coterie/host";
import { Frames, frameOf } from "../../src/jute/frames.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { admit } from "../../src/node/connection.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";

const turn = () => new Promise(setImmediate);

/** A real server whose log, clock and sockets are in the hands of a test. */
export class HeldServer {
  now = 0;
  /** The calls that the log has not answered. */
  calls = [];
  status = { id: "1", leader: "1" };
  /** How far the wall clock is ahead of `now`. */
  wallOffset = 1_800_000_000_000;
  timers = new Set();
  #index = 0;

  /** `parts`: further methods of the log. */
  static async start(options = {}, parts = {}, hostParts = {}) {
    const held = new HeldServer();
    const wake = (at, act) => {
      const timer = { at, act };
      held.timers.add(timer);
      return () => held.timers.delete(timer);
    };
    const clock = { now: () => held.now, wall: () => held.now + held.wallOffset, wake };
    const host = { id: "1", epoch: 1, random: seededRandom(1), clock, failed: new AbortController().signal };
    held.host = Object.assign(host, { warn() {} }, hostParts);
    const log = async (_, given) => ({ ...held.#log(given), ...parts });
    held.server = new Server(host, settingsOf({ log, voters: ["1"], tickMs: 200, ...options }));
    await held.server.join();
    return held;
  }

  #log({ stateMachine, commandBytesMax, weights }) {
    Object.assign(this, { machine: stateMachine, weights });
    const call = (command, act) =>
      new Promise((resolve, reject) => this.calls.push({ command, finish: () => resolve(act()), reject }));
    const propose = (command) => {
      // The copy is decoded, as at another server.
      const bytes = Uint8Array.from(stateMachine.commands.encode(command));
      return call(command, () => {
        ok(bytes.length <= commandBytesMax, "the log accepts the entry");
        return stateMachine.apply(stateMachine.commands.decode(bytes), {
          index: ++this.#index,
          time: this.now,
        });
      });
    };
    const close = async () => (this.isClosed = true);
    return {
      propose,
      barrier: () => call({}, () => {}),
      status: () => this.status,
      [Symbol.asyncDispose]: close,
    };
  }

  /** Lets time pass while the log answers nothing. */
  async pass(ms) {
    await turn();
    this.now += ms;
    for (const timer of [...this.timers]) if (timer.at <= this.now && this.timers.delete(timer)) timer.act();
    await turn();
  }

  /** Answers calls until the server is idle. */
  async settle(ms = 0) {
    await this.pass(ms);
    for (let idle = 0; idle < 2; idle++) {
      for (const { finish } of this.calls.splice(0)) {
        finish();
        idle = -1;
      }
      await this.pass(0);
    }
  }

  /** A client whose request for a session was answered, or whose connection was closed. */
  async connect(timeoutMs, hello) {
    const client = this.client(timeoutMs, hello);
    await this.settle();
    client.replies.shift();
    /** Resolves with the reply, if there is one when the server is idle. Watch events stay in `replies`. */
    client.call = async (...request) => {
      client.send(...request);
      await this.settle();
      return client.replies.at(-1)?.xid === client.xid ? client.replies.pop() : undefined;
    };
    client.errorOf = async (...request) => (await client.call(...request))?.error;
    return client;
  }

  /** A client that has asked for a session, unless `timeoutMs` is null. While `isStalled` is set, it does not read. */
  client(
    timeoutMs = 4_000,
    { session = 0n, password = Buffer.alloc(16), zxid = 0, readOnly, address, subject } = {},
  ) {
    const frames = new Frames(2 ** 30);
    const client = { replies: [], xid: 0, isStalled: false };
    const write = (chunk, _, done) => {
      client.unread = () => {
        client.unread = undefined;
        frames.add(Buffer.from(chunk));
        for (let frame = frames.next(); frame; frame = frames.next()) {
          client.welcome ??= welcomeOf(new JuteReader(frame));
          const record = new JuteReader(frame);
          client.replies.push({ xid: record.int(), zxid: record.long(), error: record.int(), record });
        }
        done();
      };
      if (!client.isStalled) client.unread();
    };
    client.socket = Object.assign(new Duplex({ read() {}, write }), {
      setNoDelay() {},
      remoteAddress: address,
    });
    client.encode = (type, record = new JuteWriter()) =>
      Buffer.from(
        frameOf(
          new JuteWriter()
            .int(++client.xid)
            .int(type)
            .raw(record.finish())
            .finish(),
        ),
      );
    client.send = (...request) => client.socket.push(client.encode(...request));
    client.catchUp = () => {
      client.isStalled = false;
      client.unread?.();
    };
    admit(this.server, client.socket, subject);
    const hello = new JuteWriter().int(0).long(zxid).int(timeoutMs).long(session).buffer(password);
    if (readOnly !== undefined) hello.bool(readOnly);
    if (timeoutMs !== null) client.socket.push(frameOf(hello.finish()));
    return client;
  }
}

function welcomeOf(record) {
  record.int();
  const [timeoutMs, session, password] = [record.int(), record.long(), record.buffer()];
  return { timeoutMs, session, password, readOnly: record.left > 0 ? record.bool() : undefined };
}
